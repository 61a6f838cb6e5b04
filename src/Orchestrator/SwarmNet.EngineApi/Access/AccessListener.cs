using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using SwarmNet.Ca;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.EngineApi.Access;

/// <summary>The address at which only grants count. It needs no files: the root that the swarm trusts signs the manager's certificate. A feature of its connections.</summary>
internal sealed class AccessListener(EngineApiOptions options, Func<ClusterAccess?> cluster)
{
    public const int MaxConnectionsPerAddress = 128;

    private const int MaxConnections = 2048;
    private const int MaxCertificates = 16;

    private readonly Lock _lock = new();
    private readonly List<IPAddress> _clients = [];
    private readonly Dictionary<(IPAddress Local, Google.Protobuf.ByteString Root, DateTime Day), Task<SslStreamCertificateContext>> _certificates = [];

    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    public void Configure(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1;
        listen.Use(next => connection => ServeAsync(connection, next));
        HalfClose.Use(listen);
        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = context => TlsAsync(Plain(((IPEndPoint)context.Connection.LocalEndPoint!).Address)) });
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var client = ((IPEndPoint)connection.RemoteEndPoint!).Address;
        lock (_lock)
        {
            if (_clients.Count >= MaxConnections || _clients.Count(client.Equals) >= MaxConnectionsPerAddress)
            {
                return;
            }

            _clients.Add(client);
        }

        try
        {
            connection.Features.Set(this);
            await next(connection);
        }
        finally
        {
            lock (_lock)
            {
                _clients.Remove(client);
            }
        }
    }

    private async ValueTask<SslServerAuthenticationOptions> TlsAsync(IPAddress local) => new()
    {
        ServerCertificateContext = await CertificateAsync(local),
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        AllowTlsResume = false,
        ClientCertificateRequired = true,
        CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true },

        // The handshake shows that the client has the key. Whose certificate it is, each request finds out by its digest.
#pragma warning disable CA5359
        RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
    };

    /// <summary>One for each day. Strangers can make it ask an external CA, but only while that fails, and one request at a time.</summary>
    private Task<SslStreamCertificateContext> CertificateAsync(IPAddress local)
    {
        if (cluster() is not { View.Cluster: { RootCa: { } root } swarm } manager)
        {
            throw new AuthenticationException("Only a manager answers at access-addr.");
        }

        var now = options.Time.GetUtcNow();
        lock (_lock)
        {
            if (_certificates.TryGetValue((local, root.CaCert, now.Date), out var known) && !known.IsFaulted)
            {
                return known;
            }

            if (_certificates.Count >= MaxCertificates)
            {
                _certificates.Clear();
            }

            return _certificates[(local, root.CaCert, now.Date)] = IssueAsync();
        }

        async Task<SslStreamCertificateContext> IssueAsync()
        {
            string[] names = [$"{local}", "localhost", options.Engine.Hostname, .. options.AccessNames];
            List<string> hosts = [.. names.Where(name => IPAddress.TryParse(name, out _) || Uri.CheckHostName(name) == UriHostNameType.Dns).Distinct()];
            var certificate = await Issuer.Trusted(root, swarm.Spec.CaConfig).IssueForServerAsync(hosts, manager.Control.Certificate(), now, CancellationToken.None);
            return SslStreamCertificateContext.Create(certificate, null, offline: true);
        }
    }
}
