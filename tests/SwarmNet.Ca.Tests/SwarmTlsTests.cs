using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using Grpc.Net.Client;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

[CancelAfter(20_000)]
public sealed class SwarmTlsTests
{
    [Test]
    public async Task The_server_sees_who_calls(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var worker = swarm.Issue(SwarmRoles.Worker, "worker1");
        using var known = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, swarm.Root, worker);
        using var unknown = SwarmTls.Channel(swarm.Address, SwarmRoles.CA, swarm.Root, own: null);
        Assert.That(await WhoAsync(known, cancellationToken), Is.EqualTo($"{TestSwarm.ClusterId}/swarm-worker/worker1"));
        Assert.That(await WhoAsync(unknown, cancellationToken), Is.EqualTo("nobody"));
    }

    [Test]
    public async Task A_certificate_of_another_swarm_is_no_certificate_at_all(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        using var other = RootCa.Create(DateTimeOffset.UtcNow);
        using var channel = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, swarm.Root, swarm.Issue(SwarmRoles.Manager, "intruder", by: other));
        var failure = await Assert.ThrowsAsync<RpcException>(() => WhoAsync(channel, cancellationToken));
        Assert.That(failure!.StatusCode, Is.EqualTo(StatusCode.Unavailable));
    }

    [Test]
    public async Task An_expired_certificate_fails_the_handshake(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var expired = swarm.Issue(SwarmRoles.Worker, "worker1", DateTimeOffset.UtcNow.AddDays(-91));
        using var channel = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, swarm.Root, expired);
        await Assert.ThrowsAsync<RpcException>(() => WhoAsync(channel, cancellationToken));
    }

    [Test]
    public async Task Clients_check_the_role_name_and_the_root(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        using var other = RootCa.Create(DateTimeOffset.UtcNow);
        using var wrongRoot = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, TrustRoot.Parse(other.CertificatePem.Span), own: null);
        var failure = await Assert.ThrowsAsync<RpcException>(() => WhoAsync(wrongRoot, cancellationToken));
        Assert.That(failure!.Reason(), Is.EqualTo("x509: certificate signed by unknown authority"));

        // A worker that listens on 2377 is no manager.
        swarm.Manager = swarm.Issue(SwarmRoles.Worker, "worker1");
        using var channel = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, swarm.Root, own: null);
        failure = await Assert.ThrowsAsync<RpcException>(() => WhoAsync(channel, cancellationToken));
        Assert.That(failure!.Reason(), Is.EqualTo("x509: certificate is valid for swarm-worker, worker1, not swarm-manager"));
    }

    [TestCase("System.Net.Security.SslStream")]
    [TestCase("SslStream")]
    [TestCase("System.Net.Sockets.NetworkStream")]
    [TestCase("System.Net.Sockets.Socket")]
    public void A_connection_that_ends_under_a_request_is_not_reported_as_a_disposed_object(string layer)
    {
        var cause = new HttpRequestException("", new IOException("", new ObjectDisposedException(layer)));
        Assert.That(new RpcException(new Status(StatusCode.Unavailable, "", cause)).Reason(), Is.EqualTo("the connection was closed"));
    }

    /// <summary>Some rounds close the connection under the client's first write.</summary>
    [Test]
    [CancelAfter(120_000)]
    public async Task A_manager_that_closes_the_connection_after_the_handshake_is_unavailable(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var options = new SslServerAuthenticationOptions { ServerCertificateContext = swarm.Manager.Context };
        using var listener = new TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        for (var round = 0; round < 100; round++)
        {
            using var channel = SwarmTls.Channel($"{listener.LocalEndpoint}", SwarmRoles.Manager, swarm.Root, own: null);
            var call = WhoAsync(channel, cancellationToken);
            await using (var tls = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(cancellationToken), ownsSocket: true)))
            {
                await tls.AuthenticateAsServerAsync(options, cancellationToken);
            }

            var failure = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.That(failure!.StatusCode, Is.EqualTo(StatusCode.Unavailable));
            Assert.That(failure.Reason(), Does.Not.Contain("disposed"));
        }
    }

    [Test]
    public async Task The_servers_certificate_changes_without_a_restart(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        Assert.That(await PresentedAsync(), Is.EqualTo(swarm.Manager.Certificate.Thumbprint));
        swarm.Manager = swarm.Issue(SwarmRoles.Manager, "manager0");
        Assert.That(await PresentedAsync(), Is.EqualTo(swarm.Manager.Certificate.Thumbprint));

        async Task<string> PresentedAsync()
        {
            await using var stream = (SslStream)await SwarmTls.ConnectAsync(swarm.Address, SwarmRoles.Manager, swarm.Root, null, cancellationToken);
            return ((System.Security.Cryptography.X509Certificates.X509Certificate2)stream.RemoteCertificate!).Thumbprint;
        }
    }

    // grpc-go drops ALPN when it reloads its credentials, which is weeks after a join.
    [Test]
    public async Task A_client_without_ALPN_is_served(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var worker = swarm.Issue(SwarmRoles.Worker, "worker1");
        var negotiated = "";
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, dialled) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(swarm.EndPoint, dialled);
                var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
                await tls.AuthenticateAsClientAsync(
                    new SslClientAuthenticationOptions
                    {
                        TargetHost = SwarmRoles.Manager,
                        ClientCertificateContext = worker.Context,
                        CertificateChainPolicy = swarm.Root.CreatePolicy(),
                    },
                    dialled);
                negotiated = tls.NegotiatedApplicationProtocol.ToString();
                return tls;
            },
        };
        using var channel = GrpcChannel.ForAddress("http://swarm-manager", new GrpcChannelOptions { HttpHandler = handler });
        Assert.That(await WhoAsync(channel, cancellationToken), Does.EndWith("/worker1"));
        Assert.That(negotiated, Is.Empty);
    }

    /// <summary>A server takes a hundred streams on a connection: the next one must not wait for one of them to end.</summary>
    [Test]
    public async Task More_calls_than_one_connection_takes(CancellationToken cancellationToken)
    {
        var patient = new Patient(calls: 150);
        await using var swarm = await TestSwarm.StartAsync(_ => CA.BindService(patient));
        using var channel = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, swarm.Root, own: null);
        await Task.WhenAll(Enumerable.Range(0, 150).Select(_ => WhoAsync(channel, cancellationToken)));
    }

    /// <summary>Assignments carry secrets and configs; everything else is small.</summary>
    [Test]
    public async Task A_response_is_as_large_as_the_caller_takes(CancellationToken cancellationToken)
    {
        await using var swarm = await TestSwarm.StartAsync(_ => CA.BindService(new Large()));
        using var small = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, swarm.Root, own: null);
        var failure = await Assert.ThrowsAsync<RpcException>(() => WhoAsync(small, cancellationToken));
        Assert.That(failure!.StatusCode, Is.EqualTo(StatusCode.ResourceExhausted));
        using var large = SwarmTls.Channel(swarm.Address, SwarmRoles.Manager, swarm.Root, own: null, maxResponseBytes: int.MaxValue);
        Assert.That(await WhoAsync(large, cancellationToken), Has.Length.EqualTo(Large.Bytes));
    }

    [Test]
    public async Task TLS_1_1_is_refused(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(swarm.EndPoint, cancellationToken);
        await using var tls = new SslStream(new NetworkStream(socket));
#pragma warning disable SYSLIB0039, CA5397 // the old version is the point
        var options = new SslClientAuthenticationOptions { TargetHost = SwarmRoles.Manager, EnabledSslProtocols = SslProtocols.Tls11 };
#pragma warning restore SYSLIB0039, CA5397
        await Assert.ThrowsAsync(Is.InstanceOf<AuthenticationException>().Or.InstanceOf<IOException>(), () => tls.AuthenticateAsClientAsync(options, cancellationToken));
    }

    [TestCase("10.0.0.1:2377", "10.0.0.1", 2377)]
    [TestCase("10.0.0.1", "10.0.0.1", 2377)]
    [TestCase("manager.example:4000", "manager.example", 4000)]
    [TestCase("[fd00::1]:4000", "fd00::1", 4000)]
    [TestCase("[fd00::1]", "fd00::1", 2377)]
    [TestCase("fd00::1", "fd00::1", 2377)]
    public void Addresses_of_managers(string text, string host, int port) => Assert.That(ManagerAddress.Split(text), Is.EqualTo((host, port)));

    private static Task<TestSwarm> StartAsync() => TestSwarm.StartAsync(_ => CA.BindService(new Who()));

    private static async Task<string> WhoAsync(GrpcChannel channel, CancellationToken cancellationToken) =>
        (await new CA.CAClient(channel).GetUnlockKeyAsync(new GetUnlockKeyRequest(), cancellationToken: cancellationToken)).UnlockKey.ToStringUtf8();

    /// <summary>Answers nobody before all are there.</summary>
    private sealed class Patient(int calls) : CA.CABase
    {
        private readonly TaskCompletionSource _all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _missing = calls;

        public override async Task<GetUnlockKeyResponse> GetUnlockKey(GetUnlockKeyRequest request, ServerCallContext context)
        {
            if (Interlocked.Decrement(ref _missing) == 0)
            {
                _all.SetResult();
            }

            await _all.Task.WaitAsync(context.CancellationToken);
            return new GetUnlockKeyResponse();
        }
    }

    private sealed class Large : CA.CABase
    {
        public const int Bytes = 20 << 20;

        public override Task<GetUnlockKeyResponse> GetUnlockKey(GetUnlockKeyRequest request, ServerCallContext context) =>
            Task.FromResult(new GetUnlockKeyResponse { UnlockKey = Google.Protobuf.ByteString.CopyFrom(new byte[Bytes]) });
    }

    /// <summary>Tells callers who they are.</summary>
    private sealed class Who : CA.CABase
    {
        public override Task<GetUnlockKeyResponse> GetUnlockKey(GetUnlockKeyRequest request, ServerCallContext context)
        {
            var peer = TestSwarm.Caller(context);
            var who = peer is null ? "nobody" : $"{peer.ClusterId}/{peer.Role}/{peer.NodeId}";
            return Task.FromResult(new GetUnlockKeyResponse { UnlockKey = Google.Protobuf.ByteString.CopyFromUtf8(who) });
        }
    }
}
