using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Net.Client;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

/// <summary>
/// The channel on which a node downloads the root, before it can verify anybody. It keeps the certificates that the server showed, so
/// that the same connection can be verified afterwards and carry the join token, which saves the manager a handshake.
/// </summary>
internal sealed class FirstContact : IDisposable
{
    private int _connections;
    private volatile byte[][] _shown = [];
    private volatile TrustRoot? _root;

    public FirstContact(string address)
    {
        Address = address;
        var handler = SwarmTls.Handler(address, SwarmRoles.CA, root: null, own: null);
        handler.ConnectCallback = (_, cancellationToken) => ConnectAsync(cancellationToken);
        Channel = SwarmTls.Channel(SwarmRoles.CA, handler);
    }

    public string Address { get; }

    /// <summary>Nothing secret may be sent on it before <see cref="TryTrust"/> has returned true.</summary>
    public GrpcChannel Channel { get; }

    /// <summary>Makes the checks of a handshake: chain, validity, usage and name. Later connections are verified as usual.</summary>
    public bool TryTrust(TrustRoot root)
    {
        if (_shown is not [var leaf, .. var intermediates])
        {
            return false;
        }

        using var certificate = X509CertificateLoader.LoadCertificate(leaf);
        using var chain = new X509Chain { ChainPolicy = root.CreatePolicy() };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(RootCa.ServerAuth));
        chain.ChainPolicy.ExtraStore.AddRange(Array.ConvertAll(intermediates, X509CertificateLoader.LoadCertificate));
        try
        {
            _root = chain.Build(certificate) && certificate.MatchesHostname(SwarmRoles.CA, allowWildcards: false, allowCommonName: false)
                ? root
                : null;
        }
        catch (CryptographicException)
        {
            _root = null;
        }

        return _root is not null;
    }

    public void Dispose() => Channel.Dispose();

    private async ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_root is { } root)
        {
            return await SwarmTls.ConnectAsync(Address, SwarmRoles.CA, root, own: null, cancellationToken);
        }

        // The certificates of one connection say nothing about who answers the next.
        return Interlocked.Increment(ref _connections) == 1
            ? await SwarmTls.ConnectUnverifiedAsync(Address, shown => _shown = shown, cancellationToken)
            : throw new IOException($"The manager at {Address} closed the connection.");
    }
}
