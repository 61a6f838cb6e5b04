using Grpc.Core;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Reach;

/// <summary>Who gets a tunnel at a manager's port, with nodes that say what they like.</summary>
[TestFixture]
[CancelAfter(120_000)]
internal sealed class TunnelTests
{
    [TestCase(SwarmRoles.Worker)]
    [TestCase(SwarmRoles.Manager)]
    public async Task A_worker_asks_for_none_though_it_was_a_manager(string certificate, CancellationToken cancellationToken)
    {
        await using var manager = await StartAsync(new ManualTime());
        using var channel = manager.Channel(manager.Issue(certificate, "b"));
        using var call = new TunnelBroker.TunnelBrokerClient(channel).RequestTunnelAsync(new RequestTunnelRequest { Id = "x", NodeId = "a" }, cancellationToken: cancellationToken);
        await RefusedAsync(call.ResponseAsync, StatusCode.PermissionDenied);
    }

    [Test]
    public async Task Only_the_node_that_was_asked_answers_and_only_once(CancellationToken cancellationToken)
    {
        await using var manager = await StartAsync(new ManualTime());
        using var a = manager.Channel(manager.Issue(SwarmRoles.Worker, "a"));
        using var b = manager.Channel(manager.Issue(SwarmRoles.Worker, "b"));
        var opening = manager.Endpoint.Items.Get<NodeTunnels>()!.OpenAsync("a", ReachLevel.All, cancellationToken);
        using var requests = new TunnelBroker.TunnelBrokerClient(a).ListenTunnelRequests(new ListenTunnelRequestsRequest(), cancellationToken: cancellationToken);
        await requests.ResponseStream.MoveNext(cancellationToken);

        await RefusedAsync(CarryAsync(b), StatusCode.NotFound);
        var carried = CarryAsync(a);
        await using var tunnel = await opening;
        await RefusedAsync(CarryAsync(a), StatusCode.NotFound);
        await tunnel.WriteAsync("x"u8.ToArray(), cancellationToken);
        Assert.That(await carried, Is.True);

        async Task<bool> CarryAsync(ChannelBase channel)
        {
            using var call = new Tunnel.TunnelClient(channel).Carry(cancellationToken: cancellationToken);
            await call.RequestStream.WriteAsync(new TunnelChunk { Id = requests.ResponseStream.Current.Id }, cancellationToken);
            return await call.ResponseStream.MoveNext(cancellationToken);
        }
    }

    [Test]
    public async Task A_request_is_repeated_until_the_node_calls_back(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await StartAsync(time);
        using var node = manager.Channel(manager.Issue(SwarmRoles.Worker, "a"));
        var opening = manager.Endpoint.Items.Get<NodeTunnels>()!.OpenAsync("a", ReachLevel.All, cancellationToken);
        using var requests = new TunnelBroker.TunnelBrokerClient(node).ListenTunnelRequests(new(), cancellationToken: cancellationToken);
        await requests.ResponseStream.MoveNext(cancellationToken);
        var lost = requests.ResponseStream.Current.Id;

        time.Advance(TimeSpan.FromSeconds(2));
        await requests.ResponseStream.MoveNext(cancellationToken);
        Assert.That(requests.ResponseStream.Current.Id, Is.EqualTo(lost));

        using var call = new Tunnel.TunnelClient(node).Carry(cancellationToken: cancellationToken);
        await call.RequestStream.WriteAsync(new TunnelChunk { Id = lost }, cancellationToken);
        await using var tunnel = await opening;
    }

    [Test]
    public async Task A_node_that_never_calls_back_takes_its_share_for_ten_seconds(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await StartAsync(time);
        for (var round = 0; round < 2; round++)
        {
            var waiting = Enumerable.Repeat("a", NodeTunnels.MaxPerNode).Append("b").Select(node => manager.Endpoint.Items.Get<NodeTunnels>()!.OpenAsync(node, ReachLevel.All, cancellationToken)).ToList();
            await RefusedAsync(manager.Endpoint.Items.Get<NodeTunnels>()!.OpenAsync("a", ReachLevel.All, cancellationToken), StatusCode.ResourceExhausted);
            time.Advance(TimeSpan.FromSeconds(10));
            foreach (var opening in waiting)
            {
                await RefusedAsync(opening, StatusCode.DeadlineExceeded);
            }
        }
    }

    private static async Task<TestManager> StartAsync(TimeProvider time)
    {
        var manager = await TestManager.StartAsync(time);
        var (a, b) = (TestManager.Node("a"), TestManager.Node("b"));
        a.Description = b.Description = new NodeDescription { OpensTunnels = true };
        await manager.CreateAsync(a, b);
        return manager;
    }

    private static Task RefusedAsync(Task call, StatusCode code) => Assert.ThatAsync(() => call, Throws.TypeOf<RpcException>().With.Property(nameof(RpcException.StatusCode)).EqualTo(code));
}
