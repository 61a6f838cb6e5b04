using Google.Protobuf;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>The certificates that a manager gets without a leader: its first, and one when its own has expired.</summary>
internal static partial class OwnCertificate
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    /// <summary>A new key and certificate, and what the store keeps of them. Throws <see cref="CaException"/>.</summary>
    public static async Task<(NodeCertificate Certificate, Certificate Stored)> IssueAsync(
        RootCA root, CAConfig? config, PeerIdentity identity, DateTimeOffset now, CancellationToken cancellationToken)
    {
        // A key before an external CA, to which this manager has nothing to show.
        var (signing, trusted) = (Issuer.Signing(root, config), Issuer.Trusted(root, config));
        var issuer = new[] { signing, trusted }.FirstOrDefault(candidate => !candidate.Key.IsEmpty) is { } keyed
            ? keyed with { Config = new CAConfig { NodeCertExpiry = config?.NodeCertExpiry } }
            : signing;
        var request = CertificateSigningRequest.Create();
        var pem = await issuer.SignAsync(request.Pem, identity, own: null, now, cancellationToken);
        var certificate = NodeCertificate.Create(pem, request.KeyPem.Span, TrustRoot.Parse(root.CaCert.Span), requireValidNow: false);
        return (certificate, NodeCaService.Issued(ByteString.CopyFrom(request.Pem.Span), identity, pem));
    }

    /// <summary>Sees to a <see cref="CertificateGrace.Stopgap"/> at once, and then until cancelled: a host may have been suspended, and others may take long to come.</summary>
    public static async Task KeepAsync(NodeSecurity security, ClusterStore store, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                if (security.Update(own => CertificateGrace.Stopgap(own, store.View, time.GetUtcNow())))
                {
                    LogProlonged(logger, security.Certificate.NotAfter);
                }
            }
            catch (Exception failure) when (failure is CaException or IOException or UnauthorizedAccessException or FormatException)
            {
                LogNotProlonged(logger, failure.Message);
            }

            await Task.Delay(s_period, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(2120, LogLevel.Warning, "This manager's certificate had expired. It has signed itself one until {NotAfter:u}, and asks the leader for the next.")]
    private static partial void LogProlonged(ILogger logger, DateTimeOffset notAfter);

    [LoggerMessage(2121, LogLevel.Error, "This manager's certificate has expired, and it could not sign itself one: {Reason}")]
    private static partial void LogNotProlonged(ILogger logger, string reason);
}
