using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using SwarmNet.Ca;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Access;

/// <summary>The address at which only grants count.</summary>
[TestFixture]
internal sealed class AccessListenerTests
{
    private RootCa _root = null!;
    private TestEngine _engine = null!;
    private Socket _reservation = null!;
    private IPEndPoint _address = null!;

    [SetUp]
    public async Task StartAsync()
    {
        // A socket that is bound and does not listen keeps the kernel from giving the port away before the engine listens on it.
        _reservation = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _reservation.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _address = (IPEndPoint)_reservation.LocalEndPoint!;

        _root = RootCa.Create(DateTimeOffset.UtcNow);
        _engine = await OperateRoleTests.StartAsync(options => options with { AccessAddr = _address, AccessNames = ["swarm.example"] });
        var root = new RootCA { CaCert = ByteString.CopyFrom(_root.CertificatePem.Span), CaKey = ByteString.CopyFrom(_root.KeyPem.Span) };
        await _engine.Store.UpdateAsync(transaction => transaction.Update(new Cluster(transaction.View.Cluster) { RootCa = root }), CancellationToken.None);
    }

    [TearDown]
    public async Task StopAsync()
    {
        await _engine.DisposeAsync();
        _root.Dispose();
        _reservation.Dispose();
    }

    [Test]
    public async Task A_certificate_counts_by_its_digest_and_a_token_needs_none()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var granted = await GrantAsync(key);
        using var ofTheSameKey = SelfSigned(key);
        var request = CertificateSigningRequest.Create();
        var pem = _root.Sign(request.Pem.Span, new PeerIdentity("cluster", SwarmRoles.Manager, "ana"), RootCa.DefaultNodeValidity, DateTimeOffset.UtcNow);
        using var ofAManager = X509Certificate2.CreateFromPem(Encoding.ASCII.GetString(pem), Encoding.ASCII.GetString(request.KeyPem.Span));

        Assert.That(await WhoAsync(granted), Does.Contain("\"Name\":\"ana\",\"Role\":\"operate\""));
        Assert.That(await WhoAsync(null, "Bearer " + (await Holder.OfAsync(_engine, "read-only")).Token), Does.Contain("\"Role\":\"read-only\""));
        Assert.That(new[] { await WhoAsync(null), await WhoAsync(ofTheSameKey), await WhoAsync(ofAManager), await WhoAsync(granted, "Bearer wrong") }, Has.All.StartWith("HTTP/1.1 401"));
    }

    [Test]
    [Category("Peers")]
    public async Task The_stock_client_enters_a_task_with_its_certificate()
    {
        Assume.That(DockerCommand.IsThere, "needs the docker command");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var granted = await GrantAsync(key);
        var folder = Path.GetDirectoryName(_engine.Socket)!;
        await File.WriteAllBytesAsync(Path.Combine(folder, "ca.pem"), _root.CertificatePem);
        await File.WriteAllTextAsync(Path.Combine(folder, "cert.pem"), granted.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(folder, "key.pem"), key.ExportPkcs8PrivateKeyPem());
        Assert.That(await DockerCommand.TryAsync(_engine, "hi\n", "--tlsverify", "-H", $"tcp://{_address}", "exec", "-i", "web.1.x", "cat"), Is.EqualTo((3, "HI\nbye\n")));
    }

    [Test]
    public async Task One_address_has_a_bounded_number_of_connections()
    {
        List<SslStream> open = [];
        while (open.Count < AccessListener.MaxConnectionsPerAddress)
        {
            open.Add(await ConnectAsync(null));
        }

        await Assert.ThatAsync(() => WhoAsync(null), Throws.InstanceOf<IOException>());
        open.ForEach(stream => stream.Dispose());
    }

    [Test]
    public async Task A_token_that_has_crossed_a_network_in_clear_text_is_refused()
    {
        var http = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse("10.0.0.1") }, Request = { Headers = { Authorization = "Bearer x" } } };
        await Assert.ThatAsync(() => new Authenticator(_engine.Node, () => null, TimeProvider.System).IdentifyAsync(http, ""), Throws.Exception.Message.Contain("clear text"));
    }

    private static X509Certificate2 SelfSigned(ECDsa key) =>
        new CertificateRequest("CN=ana", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));

    private async Task<X509Certificate2> GrantAsync(ECDsa key)
    {
        var certificate = SelfSigned(key);
        await new Holder(_engine).OkAsync("POST /swarmnet/access/create", new JsonObject { ["Name"] = "ana", ["Role"] = "operate", ["Certificate"] = certificate.ExportCertificatePem() }.ToJsonString());
        return certificate;
    }

    private async Task<SslStream> ConnectAsync(X509Certificate2? certificate)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem(Encoding.ASCII.GetString(_root.CertificatePem.Span));
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_address);
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "swarm.example",
            CertificateChainPolicy = trust,
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
        });
        return tls;
    }

    private async Task<string> WhoAsync(X509Certificate2? certificate, string authorization = "Basic eA==")
    {
        await using var tls = await ConnectAsync(certificate);
        await tls.WriteAsync(Encoding.ASCII.GetBytes($"GET /swarmnet/whoami HTTP/1.1\r\nHost: x\r\nAuthorization: {authorization}\r\nConnection: close\r\n\r\n"));
        using var reader = new StreamReader(tls);
        return await reader.ReadToEndAsync();
    }
}
