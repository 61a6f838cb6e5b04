using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

/// <summary>
/// The node's side of the certificate authority: joining (root by digest, certificate by token) and renewing. Docker's counts, pauses and
/// texts. Every refusal is a <see cref="CaException"/>.
/// </summary>
/// <param name="time">The clock of pauses.</param>
/// <param name="random">Chooses managers and jitters pauses; the caller seeds it.</param>
public sealed class CaClient(TimeProvider time, Random random)
{
    private const int Attempts = 5;
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pollBase = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pollMax = TimeSpan.FromSeconds(30);

    /// <summary>Where other nodes would send a joining host's overlay traffic; null lets the managers judge by its connection.</summary>
    public System.Net.IPAddress? DataPathAddress { get; init; }

    /// <summary>
    /// Joins: downloads the root, checks it against the token's digest, sends a request with the token, waits for the certificate.
    /// Nothing is written to disk.
    /// </summary>
    /// <param name="managers">Addresses to ask, <c>host:port</c>; at least one.</param>
    /// <param name="token">The join token.</param>
    /// <param name="availability">The new node's availability.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<NodeCertificate> JoinAsync(
        IReadOnlyList<string> managers, JoinToken token, NodeAvailability availability, CancellationToken cancellationToken)
    {
        var (root, contact) = await ContactAsync(managers, token, cancellationToken);
        using var first = contact;
        var request = CertificateSigningRequest.Create();
        var message = new IssueNodeCertificateRequest
        {
            Csr = UnsafeByteOperations.UnsafeWrap(request.Pem),
            Token = token.ToString(),
            Availability = availability,
            FeatureLevel = FeatureLevel.Current,
            DataPathAddr = DataPathAddress?.ToString() ?? "",
        };

        // Where the check fails, a new connection says why, or reaches a better manager.
        var verified = first.TryTrust(root) ? first : null;
        return await RequestAsync(managers, SwarmRoles.CA, root, own: null, request, message, verified, cancellationToken);
    }

    /// <summary>
    /// Renews: a new key and certificate for the same node. No token; the present certificate is the proof, outside its period as an
    /// <see cref="ExpiredProof"/>.
    /// </summary>
    public async Task<NodeCertificate> RenewAsync(
        NodeCertificate current, IReadOnlyList<string> managers, CancellationToken cancellationToken)
    {
        var request = CertificateSigningRequest.Create();
        var message = new IssueNodeCertificateRequest { Csr = UnsafeByteOperations.UnsafeWrap(request.Pem) };
        var (root, now) = (current.Root, time.GetUtcNow());
        var isExpired = current.NotAfter < now || current.NotBefore > now;

        // A root that was made while the clock was ahead may have been backdated since. Anybody may answer, but only with the same key.
        if (root.NotBefore > now && await DownloadRootAsync(managers, token: null, cancellationToken) is var backdated
            && backdated.HasOnlyKeysOf(root))
        {
            root = backdated;
        }

        if (isExpired)
        {
            message.ExpiredCertificate = ByteString.CopyFrom(current.Pem.Span);
            message.ExpiredSignature = ByteString.CopyFrom(ExpiredProof.Sign(current, request.Pem.Span));
        }

        var own = isExpired ? null : current;
        return await RequestAsync(managers, SwarmRoles.Manager, root, own, request, message, verified: null, cancellationToken);
    }

    /// <summary>The root of whatever swarm answers; with a token only the root that the token is for.</summary>
    public async Task<TrustRoot> DownloadRootAsync(IReadOnlyList<string> managers, JoinToken? token, CancellationToken cancellationToken)
    {
        var (root, contact) = await ContactAsync(managers, token, cancellationToken);
        contact.Dispose();
        return root;
    }

    private Task<(TrustRoot Root, FirstContact Contact)> ContactAsync(
        IReadOnlyList<string> managers, JoinToken? token, CancellationToken cancellationToken) => RetryAsync(
            managers,
            async address =>
            {
                // Anybody may answer: the digest tells whether it was the right one.
                var contact = new FirstContact(address);
                try
                {
                    var response = await new CA.CAClient(contact.Channel).GetRootCACertificateAsync(new(), Options(cancellationToken));
                    return token?.Matches(response.Certificate.Span) == false
                        ? throw new CaException($"remote CA does not match fingerprint. Expected: {token.DigestHex}")
                        : (TrustRoot.Parse(response.Certificate.Span), contact);
                }
                catch
                {
                    contact.Dispose();
                    throw;
                }
            },
            cancellationToken);

    private async Task<NodeCertificate> RequestAsync(
        IReadOnlyList<string> managers,
        string serverName,
        TrustRoot root,
        NodeCertificate? own,
        CertificateSigningRequest request,
        IssueNodeCertificateRequest message,
        FirstContact? verified,
        CancellationToken cancellationToken)
    {
        var (address, nodeId, connected) = await RetryAsync(
            managers,
            async address =>
            {
                address = verified?.Address ?? address;
                var channel = verified?.Channel ?? SwarmTls.Channel(address, serverName, root, own);
                verified = null;
                try
                {
                    var issued = await new NodeCA.NodeCAClient(channel).IssueNodeCertificateAsync(message, Options(cancellationToken));
                    return (address, issued.NodeId, channel);
                }
                catch
                {
                    channel.Dispose();
                    throw;
                }
            },
            cancellationToken);
        return await PollAsync(managers, address, connected, nodeId, serverName, root, own, request, cancellationToken);
    }

    /// <summary>
    /// Asks until the certificate for our very request is there. The first question uses <paramref name="connected"/> and disposes it,
    /// which saves the manager a TLS handshake.
    /// </summary>
    private async Task<NodeCertificate> PollAsync(
        IReadOnlyList<string> managers,
        string address,
        GrpcChannel? connected,
        string nodeId,
        string serverName,
        TrustRoot root,
        NodeCertificate? own,
        CertificateSigningRequest request,
        CancellationToken cancellationToken)
    {
        var pause = s_pollBase;
        while (true)
        {
            using (var channel = connected ?? SwarmTls.Channel(address, serverName, root, own))
            {
                connected = null;
                try
                {
                    var answer = await new NodeCA.NodeCAClient(channel).NodeCertificateStatusAsync(
                        new NodeCertificateStatusRequest { NodeId = nodeId }, Options(cancellationToken));
                    if (answer.Status?.State is IssuanceStatus.Types.State.IssuanceFailed)
                    {
                        throw new CaException(answer.Status.Err.Length > 0 ? answer.Status.Err : "certificate issuance failed");
                    }

                    // ROTATE is an issued certificate that is to be renewed soon. Another request's certificate is not ours.
                    if (answer.Status?.State is IssuanceStatus.Types.State.IssuanceIssued or IssuanceStatus.Types.State.IssuanceRotate
                        && answer.Certificate?.Csr.Span.SequenceEqual(request.Pem.Span) == true)
                    {
                        return NodeCertificate.Create(answer.Certificate.Certificate_.Span, request.KeyPem.Span, root);
                    }
                }
                catch (RpcException failure) when (failure.StatusCode is not (StatusCode.NotFound or StatusCode.PermissionDenied))
                {
                    // A deadline may be an ordinary "not yet", or come from a manager that was demoted and will never find a leader.
                    address = Pick(managers);
                }
                catch (RpcException refusal)
                {
                    throw CaException.From(refusal);
                }
            }

            await Task.Delay(pause * (0.5 + (random.NextDouble() / 2)), time, cancellationToken);
            pause = pause * 2 < s_pollMax ? pause * 2 : s_pollMax;
        }
    }

    /// <summary>
    /// Up to five attempts, two seconds apart, each with a manager picked anew; the last failure is the one reported. What would be answered the same again
    /// is not asked again: a request that the swarm calls invalid, and the only manager's root that is not the token's.
    /// </summary>
    private async Task<T> RetryAsync<T>(IReadOnlyList<string> managers, Func<string, Task<T>> attempt, CancellationToken cancellationToken)
    {
        for (var count = 1; ; count++)
        {
            try
            {
                return await attempt(Pick(managers));
            }
            catch (RpcException refusal) when (count == Attempts || refusal.StatusCode == StatusCode.InvalidArgument)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw CaException.From(refusal);
            }
            catch (Exception failure) when (failure is RpcException || (failure is CaException && count < Attempts && managers.Count > 1))
            {
                await Task.Delay(s_retryPause, time, cancellationToken);
            }
        }
    }

    private static CallOptions Options(CancellationToken cancellationToken) => new(deadline: DateTime.UtcNow + s_callTimeout, cancellationToken: cancellationToken);

    private string Pick(IReadOnlyList<string> managers)
    {
        lock (random)
        {
            return managers[random.Next(managers.Count)];
        }
    }
}
