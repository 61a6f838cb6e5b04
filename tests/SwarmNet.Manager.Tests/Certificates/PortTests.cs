using System.Net;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Who may do what on the managers' port: attackers without a certificate, with a worker's, and with one that does not count any more.</summary>
[CancelAfter(60_000)]
public sealed class PortTests
{
    /// <summary>The Engine API's path as it is, and in ways that become it when somebody on the way decodes or tidies it once too often.</summary>
    private static readonly string[] _apiPaths =
    [
        "/swarmnet.api/v1.47/swarm", "/%73warmnet.api/v1.47/swarm", "/%2573warmnet.api/v1.47/swarm", "/%252573warmnet.api/v1.47/swarm",
        "/SWARMNET.API/v1.47/swarm", "//swarmnet.api/v1.47/swarm", "/x/../swarmnet.api/v1.47/swarm", "/x/%2e%2e/swarmnet.api/v1.47/swarm",
        "/x/%252e%252e/swarmnet.api/v1.47/swarm", "/x%2F..%2Fswarmnet.api/v1.47/swarm", "/x/..%5Cswarmnet.api/v1.47/swarm", "/%5Cswarmnet.api/v1.47/swarm",
        "/docker.swarmkit.v1.CA/..%252Fswarmnet.api/v1.47/swarm", "/docker.swarmkit.v1.CA/%2e%2e/swarmnet.api/v1.47/swarm",
    ];

    [Test]
    public async Task A_follower_forwards_a_request_with_a_long_query()
    {
        await using var managers = await TestManagers.StartAsync(2);
        var http = new Microsoft.AspNetCore.Http.DefaultHttpContext
        {
            Request = { Method = "GET", Path = "/v1.47/tasks", QueryString = new("?filters=" + new string('~', 120_000)) },
        };

        Assert.That(await managers.Followers.Single().TryForwardApiAsync(http));

        Assert.That((http.Response.StatusCode, managers.ApiRequests.Count), Is.EqualTo((200, 1)));
    }

    [Test]
    public async Task The_api_is_closed_to_strangers_and_workers_whichever_manager_they_ask(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(2);
        var worker = await managers.EnterAsync(NodeRole.Worker, managers.Address(1));
        foreach (var manager in managers.Running.Values)
        {
            foreach (var caller in new[] { null, worker })
            {
                foreach (var path in _apiPaths)
                {
                    foreach (var method in new[] { HttpMethod.Get, HttpMethod.Post })
                    {
                        using var response = await SendAsync(manager, caller, method, path, cancellationToken);
                        Assert.That(await response.Content.ReadAsStringAsync(cancellationToken), Is.Empty, path);
                    }
                }
            }

            using var plain = await SendAsync(manager, worker, HttpMethod.Get, _apiPaths[0], cancellationToken);
            Assert.That(plain.StatusCode, Is.EqualTo(HttpStatusCode.Forbidden));
        }

        Assert.That(managers.ApiRequests, Is.Empty);
    }

    [Test]
    public async Task The_api_is_for_managers_that_the_leader_knows_and_not_for_whom_they_speak(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(2);
        var (leader, follower) = (managers.Leader, managers.Followers.Single());
        var manager = follower.Security.Certificate;
        using (var response = await SendAsync(leader, manager, HttpMethod.Get, _apiPaths[0], cancellationToken))
        {
            Assert.That((response.StatusCode, managers.ApiRequests.Single()), Is.EqualTo((HttpStatusCode.OK, "/v1.47/swarm")));
        }

        // One that does not lead does not say that all is well.
        using (var response = await SendAsync(follower, leader.Security.Certificate, HttpMethod.Get, _apiPaths[0], cancellationToken))
        {
            Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
        }

        // A manager that does not check what it passes on, as older ones did not.
        var stranger = new ForwardedCall(null, IPEndPoint.Parse("192.0.2.1:1")).ToHeader();
        using (var response = await SendAsync(leader, manager, HttpMethod.Get, _apiPaths[0], cancellationToken, stranger))
        {
            Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.Forbidden));
        }

        // The old certificate of a node that is a worker now.
        var former = await managers.EnterAsync(NodeRole.Worker, leader.LocalEndPoint!.ToString());
        var demoted = Sign(leader, new PeerIdentity(manager.Identity.ClusterId, SwarmRoles.Manager, former.Identity.NodeId));
        using (var response = await SendAsync(leader, demoted, HttpMethod.Get, _apiPaths[0], cancellationToken))
        {
            Assert.That((response.StatusCode, managers.ApiRequests.Count), Is.EqualTo((HttpStatusCode.ServiceUnavailable, 1)));
            Assert.That(await response.Content.ReadAsStringAsync(cancellationToken), Does.Contain("has been demoted"));
        }

        // A certificate of this swarm, for a node that a restore has forgotten.
        var forgotten = Sign(leader, new PeerIdentity(manager.Identity.ClusterId, SwarmRoles.Manager, "forgotten"));
        using (var response = await SendAsync(leader, forgotten, HttpMethod.Get, _apiPaths[0], cancellationToken))
        {
            Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.Forbidden));
        }

        using var channel = SwarmTls.Channel(leader.LocalEndPoint!.ToString(), SwarmRoles.Manager, manager.Root, forgotten);
        var options = new Metadata { { ForwardedCall.Header, new ForwardedCall(manager.Identity, IPEndPoint.Parse("192.0.2.1:1")).ToHeader() } };
        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await new NodeCAClient(channel).IssueNodeCertificateAsync(new IssueNodeCertificateRequest { Csr = Csr() }, options, cancellationToken: cancellationToken));
        Assert.That(refusal!.Status.Detail, Does.Contain("is not one any more"));
        Assert.That(managers.ApiRequests, Has.Count.EqualTo(1));
    }

    [Test]
    public async Task Only_managers_speak_for_others(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(2);
        var worker = await managers.EnterAsync(NodeRole.Worker, managers.Address(1));
        var manager = new ForwardedCall(managers.Leader.Security.Certificate.Identity, IPEndPoint.Parse("192.0.2.1:1"));
        foreach (var address in managers.Running.Keys.Select(managers.Address))
        {
            using var channel = SwarmTls.Channel(address, SwarmRoles.Manager, worker.Root, worker);
            var options = new Metadata { { ForwardedCall.Header, manager.ToHeader() } };
            var refusal = await Assert.ThrowsAsync<RpcException>(
                async () => await new RaftMembershipClient(channel).JoinAsync(new RaftJoinRequest { Addr = address, RaftId = 7 }, options, cancellationToken: cancellationToken));
            Assert.That((refusal!.StatusCode, refusal.Status.Detail), Is.EqualTo((StatusCode.PermissionDenied, "Permission denied: only managers of this swarm pass calls on")));
        }
    }

    [Test]
    public async Task A_follower_refuses_what_the_leader_would(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(2);
        var follower = managers.Followers.Single().LocalEndPoint!.ToString();
        var worker = await managers.EnterAsync(NodeRole.Worker, follower);
        using var channel = SwarmTls.Channel(follower, SwarmRoles.Manager, worker.Root, worker);
        var join = await Assert.ThrowsAsync<RpcException>(
            async () => await new RaftMembershipClient(channel).JoinAsync(new RaftJoinRequest { Addr = follower, RaftId = 7 }, cancellationToken: cancellationToken));
        Assert.That((join!.StatusCode, join.Status.Detail), Is.EqualTo((StatusCode.PermissionDenied,
            "Permission denied: unauthorized peer role: rpc error: code = PermissionDenied desc = Permission denied: remote certificate not part of OUs: [swarm-manager]")));
        var bytes = Marshallers.Create<byte[]>(value => value, value => value);
        var unknown = new Method<byte[], byte[]>(MethodType.Unary, "docker.swarmkit.v1.Control", "ListNodes", bytes, bytes);
        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await channel.CreateCallInvoker().AsyncUnaryCall(unknown, null, new CallOptions(cancellationToken: cancellationToken), []));
        Assert.That((refusal!.StatusCode, refusal.Status.Detail), Is.EqualTo((StatusCode.Unimplemented, "Service is unimplemented.")));
    }

    /// <summary>A follower has one way to the leader for all: a stranger who never ends its requests must not fill it.</summary>
    [Test]
    public async Task Requests_that_strangers_never_end_hold_nobody_else_up(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(2);
        var follower = managers.Followers.Single();
        var address = follower.LocalEndPoint!.ToString();
        var worker = await managers.EnterAsync(NodeRole.Worker, address);
        using var attack = new CancellationTokenSource();
        using var http = Client(follower, null);
        var bodies = Enumerable.Range(0, 1100).Select(_ => new EndlessContent("application/grpc")).ToList();
        var requests = bodies.ConvertAll(body => SendAsync(http, body, attack.Token));
        await Task.WhenAll(bodies.Zip(requests, (body, request) => Task.WhenAny(body.Begun, request))).WaitAsync(cancellationToken);
        var renewed = await new CaClient(TimeProvider.System, new Random(1)).RenewAsync(worker, [address], cancellationToken);
        Assert.That(renewed.Identity, Is.EqualTo(worker.Identity));
        using var channel = SwarmTls.Channel(address, SwarmRoles.Manager, worker.Root, worker);
        using var session = new DispatcherClient(channel).Session(new SessionRequest(), cancellationToken: cancellationToken);
        Assert.That(await session.ReadAsync(cancellationToken), Is.Not.Null);
        await attack.CancelAsync();
        Assert.That(await Task.WhenAll(requests), Has.Some.EqualTo("8"), "ResourceExhausted");
    }

    [Test]
    public async Task A_strangers_call_has_a_deadline(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var http = Client(manager.Endpoint.LocalEndPoint, manager.Root, null);
        var answers = Task.WhenAll(Enumerable.Range(0, CallerLimits.StrangerCalls + 1).Select(_ => SendAsync(http, new EndlessContent("application/grpc"), cancellationToken)));
        while (!answers.IsCompleted)
        {
            // Each has its own ten seconds from when it arrives, which only the manager knows.
            time.Advance(TimeSpan.FromSeconds(1));
            await Task.WhenAny(answers, Task.Delay(10, cancellationToken));
        }

        Assert.That(await answers, Has.All.AnyOf("1", "4"), "Cancelled where it was served, DeadlineExceeded where it waited");
    }

    [Test]
    public async Task Strangers_have_few_connections(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var open = new List<Stream>();
        try
        {
            for (var i = 0; i < CallerLimits.StrangerConnections; i++)
            {
                open.Add(await SwarmTls.ConnectAsync(manager.Address, SwarmRoles.CA, manager.Root, null, cancellationToken));
                Assert.That(await IsTakenAsync(open[^1]), Is.True);
            }

            await using var refused = await SwarmTls.ConnectAsync(manager.Address, SwarmRoles.CA, manager.Root, null, cancellationToken);
            Assert.That(await IsTakenAsync(refused), Is.False, "one too many");
            using var node = await manager.AddNodeAsync("node");
            await new CAClient(node).GetRootCACertificateAsync(new GetRootCACertificateRequest(), cancellationToken: cancellationToken);
        }
        finally
        {
            foreach (var connection in open)
            {
                await connection.DisposeAsync();
            }
        }

        // Both sides begin with their settings (RFC 9113 §3.4).
        async Task<bool> IsTakenAsync(Stream connection)
        {
            try
            {
                await connection.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray(), cancellationToken);
                return await connection.ReadAsync(new byte[1], cancellationToken) == 1;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    /// <summary>Asks for a certificate. The status as gRPC says it, or "" when the caller gave up.</summary>
    private static async Task<string> SendAsync(HttpMessageInvoker http, HttpContent body, CancellationToken cancellationToken)
    {
        using var request = Request(HttpMethod.Post, "/docker.swarmkit.v1.NodeCA/IssueNodeCertificate");
        request.Content = body;
        try
        {
            using var response = await http.SendAsync(request, cancellationToken);
            return response.Headers.TryGetValues("grpc-status", out var status) ? status.Single() : "";
        }
        catch (Exception gone) when (gone is OperationCanceledException or HttpRequestException)
        {
            return "";
        }
    }

    private static async Task<HttpResponseMessage> SendAsync(
        SwarmManager manager, NodeCertificate? certificate, HttpMethod method, string path, CancellationToken cancellationToken, string? speaksFor = null)
    {
        using var http = Client(manager, certificate);
        using var request = Request(method, path);
        if (speaksFor is not null)
        {
            request.Headers.Add(ForwardedCall.Header, speaksFor);
        }

        return await http.SendAsync(request, cancellationToken);
    }

    private static HttpRequestMessage Request(HttpMethod method, string path) =>
        new(method, new Uri("http://swarm-manager" + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

    private static HttpMessageInvoker Client(SwarmManager manager, NodeCertificate? certificate) =>
        Client(manager.LocalEndPoint!, manager.Security.Certificate.Root, certificate);

    private static HttpMessageInvoker Client(IPEndPoint manager, TrustRoot root, NodeCertificate? certificate) => new(new SocketsHttpHandler
    {
        EnableMultipleHttp2Connections = true,
        ConnectCallback = (_, token) => SwarmTls.ConnectAsync(manager.ToString(), SwarmRoles.Manager, root, certificate, token),
    });

    private static NodeCertificate Sign(SwarmManager leader, PeerIdentity identity)
    {
        var stored = leader.Store.View.Cluster!.RootCa;
        using var root = RootCa.Load(stored.CaCert.Span, stored.CaKey.Span);
        var request = CertificateSigningRequest.Create();
        var pem = root.Sign(request.Pem.Span, identity, RootCa.DefaultNodeValidity, TimeProvider.System.GetUtcNow());
        return NodeCertificate.Create(pem, request.KeyPem.Span, leader.Security.Certificate.Root);
    }

    private static Google.Protobuf.ByteString Csr() => Google.Protobuf.ByteString.CopyFrom(CertificateSigningRequest.Create().Pem.Span);
}
