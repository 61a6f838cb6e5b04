using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.Ca;

namespace SwarmNet.Manager.Certificates;

/// <summary>The connections of a port that were opened with a certificate. TLS looks at that once; when the root changes, those end that the new one has not signed.</summary>
/// <param name="own">This manager's certificate of the moment, with the root that it trusts.</param>
internal sealed class OpenConnections(Func<NodeCertificate> own)
{
    // With the root that has last vouched for each.
    private readonly ConcurrentDictionary<ConnectionContext, (byte[] Certificate, TrustRoot Root)> _open = [];

    /// <summary>Connection middleware, behind TLS.</summary>
    public ConnectionDelegate Connect(ConnectionDelegate next) => async connection =>
    {
        if (connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate)
        {
            // The root may have changed during the handshake.
            _open[connection] = (certificate.RawData, connection.Features.GetRequiredFeature<TrustRoot>());
            Review(connection);
        }

        try
        {
            await next(connection);
        }
        finally
        {
            _open.TryRemove(connection, out _);
        }
    };

    /// <summary>To be called when this manager's certificate or root has changed.</summary>
    public void Review()
    {
        foreach (var (connection, _) in _open)
        {
            Review(connection);
        }
    }

    private void Review(ConnectionContext connection)
    {
        var root = own().Root;
        if (!_open.TryGetValue(connection, out var known) || known.Root.Pem.Span.SequenceEqual(root.Pem.Span))
        {
            return;
        }

        using var certificate = X509CertificateLoader.LoadCertificate(known.Certificate);
        if (root.Check(certificate, [], requireValidNow: false) is null)
        {
            _open.TryUpdate(connection, (known.Certificate, root), known);
        }
        else
        {
            connection.Abort(new ConnectionAbortedException("The client's certificate is of a root that is no longer trusted."));
        }
    }
}
