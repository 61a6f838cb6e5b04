using System.Net;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>Whatever would refuse a single heartbeat also ends a stream that is open already.</summary>
[CancelAfter(60_000)]
public sealed class HeartbeatStreamTests
{
    [Test]
    public async Task A_removed_node_is_refused_at_its_next_heartbeat()
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var beats = await Beats.OpenAsync(node);

        // The session lives on, so only the certificate can be the reason.
        await manager.UpdateAsync(manager.Store.View.Cluster!, cluster => cluster.BlacklistedCertificates["node1"] = new());
        var refusal = await beats.RefusalAsync();
        Assert.That(refusal.StatusCode, Is.EqualTo(StatusCode.PermissionDenied));
        Assert.That(refusal.Detail, Does.EndWith("node node1 was removed from swarm"));
    }

    [Test]
    public async Task A_session_that_was_replaced_is_refused()
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var old = await Beats.OpenAsync(node);
        using var next = await Beats.OpenAsync(node);
        Assert.That(await old.RefusalAsync(), Is.EqualTo(new Status(StatusCode.InvalidArgument, "session invalid")));
        await next.BeatAsync();
    }

    [Test]
    public async Task A_manager_whose_term_is_over_answers_no_more(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var beats = await Beats.OpenAsync(node);
        await manager.Endpoint.FollowAsync(cancellationToken);
        Assert.That(await beats.RefusalAsync(), Is.EqualTo(new Status(StatusCode.Aborted, "node must disconnect")));
    }

    [Test]
    public async Task A_manager_that_is_demoted_passes_no_more_heartbeats_on()
    {
        await using var manager = await TestManager.StartAsync();
        await manager.CreateAsync(TestManager.Node("follower", NodeRole.Manager), TestManager.Node("node1"));
        using var follower = manager.Channel(manager.Issue(SwarmRoles.Manager, "follower"));
        var caller = new ForwardedCall(new(TestManager.ClusterId, SwarmRoles.Worker, "node1"), new(IPAddress.Loopback, 1));
        using var beats = await Beats.OpenAsync(follower, new() { { ForwardedCall.Header, caller.ToHeader() } });
        await manager.UpdateAsync(manager.Store.View.Nodes.Get("follower")!, node => node.Role = NodeRole.Worker);
        Assert.That((await beats.RefusalAsync()).Detail, Does.Contain("is not one any more"));
    }

    [Test]
    public async Task A_certificate_of_a_root_that_is_no_longer_trusted_loses_its_stream()
    {
        await using var manager = await TestManager.StartAsync();
        await using var other = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var beats = await Beats.OpenAsync(node);
        manager.Certificate = other.Certificate;
        manager.Endpoint.ReviewConnections();
        await beats.RefusalAsync();
    }

    [Test]
    public async Task A_follower_passes_the_stream_on_and_its_refusal_back()
    {
        await using var managers = await TestManagers.StartAsync(2);
        var address = managers.Followers.Single().LocalEndPoint!.ToString();
        var worker = await managers.EnterAsync(NodeRole.Worker, address);
        using var node = SwarmTls.Channel(address, SwarmRoles.Manager, worker.Root, worker);
        using var beats = await Beats.OpenAsync(node);
        using var next = await Beats.OpenAsync(node);
        Assert.That((await beats.RefusalAsync()).Detail, Is.EqualTo("session invalid"));
    }

    private sealed class Beats(ChannelBase channel, Metadata? headers) : IDisposable
    {
        private readonly AsyncServerStreamingCall<SessionMessage> _session =
            new DispatcherClient(channel).Session(new() { Description = new() { Hostname = "host1" } }, headers);

        private readonly AsyncDuplexStreamingCall<HeartbeatRequest, HeartbeatResponse> _stream =
            new Heartbeats.HeartbeatsClient(channel).StreamHeartbeats(headers);

        private string _sessionId = "";

        private static CancellationToken Token => TestContext.CurrentContext.CancellationToken;

        /// <summary>A new session, and a stream on which two heartbeats were answered.</summary>
        public static async Task<Beats> OpenAsync(ChannelBase channel, Metadata? headers = null)
        {
            var beats = new Beats(channel, headers);
            beats._sessionId = (await beats._session.ReadAsync(Token))!.SessionId;
            await beats.BeatAsync();
            await beats.BeatAsync();
            return beats;
        }

        public async Task BeatAsync()
        {
            await _stream.RequestStream.WriteAsync(new() { SessionId = _sessionId }, Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.That(await _stream.ResponseStream.MoveNext(Token));
            Assert.That(_stream.ResponseStream.Current.Period.ToTimeSpan(), Is.GreaterThan(TimeSpan.Zero));
        }

        public async Task<Status> RefusalAsync() => (await Assert.ThrowsAsync<RpcException>(BeatAsync))!.Status;

        public void Dispose()
        {
            _stream.Dispose();
            _session.Dispose();
        }
    }
}
