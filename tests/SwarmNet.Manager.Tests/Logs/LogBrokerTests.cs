using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Logs;

[CancelAfter(20_000)]
public sealed class LogBrokerTests
{
    [Test]
    public async Task Lines_come_from_every_node_that_runs_the_service(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var one = await Publisher.StartAsync(manager, "node1", cancellationToken);
        await using var two = await Publisher.StartAsync(manager, "node2", cancellationToken);
        await using var idle = await Publisher.StartAsync(manager, "node3", cancellationToken);
        await manager.CreateAsync(Task("t1", "node1"), Task("t2", "node2"), Task("t3", "node3", service: "other"));
        var reading = ReadAsync(manager, new LogSubscriptionOptions { Tail = -11 }, cancellationToken);
        foreach (var node in new[] { one, two })
        {
            var told = (await node.Subscriptions.ReadAsync(cancellationToken))!;
            Assert.That(told.Selector.ServiceIds, Is.EqualTo(new[] { "svc" }));
            Assert.That(told.Options.Tail, Is.EqualTo(-11));
            await node.PublishAsync(told.Id, ["a", "b"], close: true, cancellationToken);
        }

        var lines = await reading;
        Assert.That(lines, Is.EquivalentTo(new[] { "node1 a", "node1 b", "node2 a", "node2 b" }));
        Assert.That(lines.Where(line => line.StartsWith("node1", StringComparison.Ordinal)), Is.EqualTo(new[] { "node1 a", "node1 b" }));
        var closed = (await one.Subscriptions.ReadAsync(cancellationToken))!;
        Assert.That(closed.Close);
    }

    /// <summary>As <c>service logs | less</c>. The node's heartbeats share the connection, and so its window (RFC 9113 §5.2).</summary>
    [Test]
    public async Task Readers_that_do_not_read_hold_up_no_other_call_of_the_node(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var node = await Publisher.StartAsync(manager, "node1", cancellationToken);
        await manager.CreateAsync(Task("t1", "node1"));
        for (var i = 0; i < 20; i++)
        {
            var first = manager.Endpoint.Logs!.SubscribeAsync(new LogSelector { ServiceIds = { "svc" } }, new LogSubscriptionOptions(), cancellationToken)
                .GetAsyncEnumerator(cancellationToken).MoveNextAsync().AsTask();
            await node.FloodAsync((await node.Subscriptions.ReadAsync(cancellationToken))!.Id, cancellationToken);
            Assert.That(await first, Is.True);
        }

        var reading = ReadAsync(manager, new LogSubscriptionOptions(), cancellationToken);
        await node.PublishAsync((await node.Subscriptions.ReadAsync(cancellationToken))!.Id, ["a"], close: true, cancellationToken);
        Assert.That(await reading, Is.EqualTo(new[] { "node1 a" }));
    }

    [Test]
    public async Task A_node_listens_and_publishes_through_another_manager_in_its_own_name(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var one = await Publisher.StartAsync(manager, "node1", cancellationToken, isForwarded: true);
        await manager.CreateAsync(Task("t1", "node1"));
        var reading = ReadAsync(manager, new LogSubscriptionOptions(), cancellationToken);
        var told = (await one.Subscriptions.ReadAsync(cancellationToken))!;
        await one.PublishAsync(told.Id, ["a"], close: true, cancellationToken);
        Assert.That(await reading, Is.EqualTo(new[] { "node1 a" }));
    }

    [Test]
    public async Task Missing_nodes_and_tasks_are_told_at_the_end(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var one = await Publisher.StartAsync(manager, "node1", cancellationToken);
        var withdrawn = Task("t4", "");
        withdrawn.DesiredState = TaskState.Shutdown;
        await manager.CreateAsync(Task("t1", "node1"), Task("t2", "gone"), Task("t3", ""), withdrawn);
        await manager.CreateAsync(TestManager.Node("gone"), Task("t5", "removed"));
        var lines = new List<string>();
        var reading = ReadAsync(manager, new LogSubscriptionOptions(), cancellationToken, lines);
        var told = (await one.Subscriptions.ReadAsync(cancellationToken))!;
        await one.PublishAsync(told.Id, ["a"], close: true, cancellationToken);
        var warning = await Assert.ThrowsAsync<ControlException>(() => reading);
        Assert.That(
            warning!.Message,
            Is.EqualTo("warning: incomplete log stream. some logs could not be retrieved for the following reasons: node gone is not available, task t3 has not been scheduled"));
        Assert.That(lines, Is.EqualTo(new[] { "node1 a" }));
    }

    [Test]
    public async Task Following_takes_in_tasks_that_come_later(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var one = await Publisher.StartAsync(manager, "node1", cancellationToken);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var lines = new List<string>();
        var reading = ReadAsync(manager, new LogSubscriptionOptions { Follow = true }, stop.Token, lines);
        await manager.CreateAsync(Task("t1", "node1"));
        var told = (await one.Subscriptions.ReadAsync(cancellationToken))!;
        var publishing = one.PublishAsync(told.Id, ["a"], close: true, cancellationToken);
        await Eventually.UntilAsync(() => lines.Count == 1, cancellationToken);
        await publishing;
        await stop.CancelAsync();
        await Assert.ThrowsAsync(Is.InstanceOf<OperationCanceledException>(), () => reading);
        Assert.That((await one.Subscriptions.ReadAsync(cancellationToken))!.Close, "the node is told that the reader left");
    }

    /// <summary>A line is its time and a letter. Lines that were read together have the same time.</summary>
    [TestCase(0, "1a 2b 2c", "1a 2b 2c 2d 3e", "2d 3e")]
    [TestCase(0, "2a 2a", "2a 2a 2a", "2a")]
    [TestCase(-3, "2c 2d", "1a 2b 2c 2d 3e 4f 5g", "3e 4f 5g")]
    [TestCase(0, "1a 2b", "3c", "3c")]
    [TestCase(-1, "", "1a 9999999999b", "9999999999b")]
    public async Task A_node_that_connects_again_repeats_and_loses_no_line(
        long tail, string before, string log, string after, CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var node = await Publisher.StartAsync(manager, "node1", cancellationToken);
        await manager.CreateAsync(Task("t1", "node1"));
        var lines = new List<string>();
        var reading = ReadAsync(manager, new LogSubscriptionOptions { Follow = true, Tail = tail }, cancellationToken, lines);
        var told = (await node.Subscriptions.ReadAsync(cancellationToken))!;
        await node.PublishAsync(told.Id, before.Split(' ', StringSplitOptions.RemoveEmptyEntries), close: false, cancellationToken);
        for (var restarts = 0; restarts < 2; restarts++)
        {
            using var again = node.Listen(cancellationToken);
            Assert.That((await again.ReadAsync(cancellationToken))!.Options.Tail, Is.Zero);
            await node.PublishAsync(told.Id, log.Split(' '), close: false, cancellationToken);
        }

        await manager.Endpoint.FollowAsync(cancellationToken);
        await Assert.ThrowsAsync<ControlException>(() => reading);
        Assert.That(string.Join(' ', lines.Select(line => line.Split(' ')[1])), Is.EqualTo($"{before} {after}".Trim()));
    }

    [Test]
    public async Task A_follower_hears_that_another_manager_leads(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var one = await Publisher.StartAsync(manager, "node1", cancellationToken);
        await manager.CreateAsync(Task("t1", "node1"));
        var broker = manager.Endpoint.Logs!;
        var reading = ReadAsync(manager, new LogSubscriptionOptions { Follow = true }, cancellationToken);
        await one.Subscriptions.ReadAsync(cancellationToken);
        await manager.Endpoint.FollowAsync(cancellationToken);
        const string Reason = "another manager leads the swarm now: ask again for what comes next";
        Assert.That((await Assert.ThrowsAsync<ControlException>(() => reading))!.Message, Does.EndWith(Reason));

        // As does one who had the broker in hand already.
        var late = broker.SubscribeAsync(new LogSelector { ServiceIds = { "svc" } }, new LogSubscriptionOptions { Follow = true }, cancellationToken);
        Assert.That((await Assert.ThrowsAsync<ControlException>(async () => await late.AnyAsync(cancellationToken)))!.Message, Does.Contain(Reason));
    }

    [Test]
    public async Task A_node_that_goes_away_ends_the_wait(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var one = await Publisher.StartAsync(manager, "node1", cancellationToken);
        await manager.CreateAsync(Task("t1", "node1"));
        var reading = ReadAsync(manager, new LogSubscriptionOptions(), cancellationToken);
        await one.Subscriptions.ReadAsync(cancellationToken);
        await one.DisposeAsync();
        var warning = await Assert.ThrowsAsync<ControlException>(() => reading);
        Assert.That(warning!.Message, Does.EndWith("node node1 is not available"));
    }

    [Test]
    public async Task Lines_in_anothers_name_are_refused(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await using var one = await Publisher.StartAsync(manager, "node1", cancellationToken);
        await manager.CreateAsync(Task("t1", "node1"));
        var reading = ReadAsync(manager, new LogSubscriptionOptions(), cancellationToken);
        var told = (await one.Subscriptions.ReadAsync(cancellationToken))!;
        var forged = await Assert.ThrowsAsync<RpcException>(() => one.SendLineAsync(told.Id, "node2", cancellationToken));
        Assert.That(forged!.StatusCode, Is.EqualTo(StatusCode.PermissionDenied));
        await Assert.ThrowsAsync<ControlException>(() => reading);
        var unknown = await Assert.ThrowsAsync<RpcException>(() => one.SendLineAsync("nothing", "node1", cancellationToken));
        Assert.That(unknown!.StatusCode, Is.EqualTo(StatusCode.NotFound));
        var missing = await Assert.ThrowsAsync<RpcException>(() => one.SendLineAsync("", "node1", cancellationToken));
        Assert.That(missing!.StatusCode, Is.EqualTo(StatusCode.InvalidArgument));
    }

    private static SwarmTask Task(string id, string node, string service = "svc") => new() { Id = id, NodeId = node, ServiceId = service, Spec = new TaskSpec() };

    private static async Task<List<string>> ReadAsync(
        TestManager manager, LogSubscriptionOptions options, CancellationToken cancellationToken, List<string>? lines = null)
    {
        lines ??= [];
        await foreach (var message in manager.Endpoint.Logs!.SubscribeAsync(new LogSelector { ServiceIds = { "svc" } }, options, cancellationToken))
        {
            lines.Add($"{message.Context.NodeId} {message.Data.ToStringUtf8()}");
        }

        return lines;
    }

    /// <summary>A node that listens, and publishes what the test says.</summary>
    private sealed class Publisher : IAsyncDisposable
    {
        private readonly GrpcChannel _channel;
        private readonly string _nodeId;
        private readonly Metadata? _headers;

        private Publisher(GrpcChannel channel, string nodeId, Metadata? headers, CancellationToken cancellationToken)
        {
            (_channel, _nodeId, _headers) = (channel, nodeId, headers);
            Subscriptions = Listen(cancellationToken);
        }

        public AsyncServerStreamingCall<SubscriptionMessage> Subscriptions { get; }

        public static async Task<Publisher> StartAsync(TestManager manager, string nodeId, CancellationToken cancellationToken, bool isForwarded = false)
        {
            var own = await manager.AddNodeAsync(nodeId);
            var caller = new Metadata { { ForwardedCall.Header, $"{TestManager.ClusterId};{SwarmRoles.Worker};{nodeId};192.0.2.1:4711" } };
            var publisher = isForwarded
                ? new Publisher(manager.Channel(manager.Certificate), nodeId, caller, cancellationToken)
                : new Publisher(own, nodeId, null, cancellationToken);
            await Eventually.UntilAsync(() => manager.Endpoint.Logs!.IsListening(nodeId), cancellationToken);
            return publisher;
        }

        public AsyncServerStreamingCall<SubscriptionMessage> Listen(CancellationToken cancellationToken) =>
            new LogBrokerClient(_channel).ListenSubscriptions(new(), _headers, cancellationToken: cancellationToken);

        public async Task PublishAsync(string id, string[] lines, bool close, CancellationToken cancellationToken)
        {
            using var call = new LogBrokerClient(_channel).PublishLogs(_headers, cancellationToken: cancellationToken);
            foreach (var line in lines)
            {
                var message = new LogMessage { Context = new LogContext { NodeId = _nodeId }, Data = ByteString.CopyFromUtf8(line) };
                message.Timestamp = long.TryParse(line[..^1], out var seconds) ? new() { Seconds = seconds } : null;
                await call.RequestStream.WriteAsync(new PublishLogsMessage { SubscriptionId = id, Messages = { message } }, cancellationToken);
            }

            await call.RequestStream.WriteAsync(new PublishLogsMessage { SubscriptionId = id, Close = close }, cancellationToken);
            await call.RequestStream.CompleteAsync();
            await call;
        }

        /// <summary>Sends one line and waits for its refusal. A second write could meet the refusal and report a cancellation.</summary>
        public async Task SendLineAsync(string id, string node, CancellationToken cancellationToken)
        {
            using var call = new LogBrokerClient(_channel).PublishLogs(_headers, cancellationToken: cancellationToken);
            var line = new LogMessage { Context = new LogContext { NodeId = node } };
            var writing = call.RequestStream.WriteAsync(new() { SubscriptionId = id, Messages = { line } }, cancellationToken);
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await call;
        }

        /// <summary>More lines than a subscription holds, and 100 kB behind them. The call ends with the channel.</summary>
        public async Task FloodAsync(string id, CancellationToken cancellationToken)
        {
            var call = new LogBrokerClient(_channel).PublishLogs(_headers, cancellationToken: cancellationToken);
            foreach (var (count, bytes) in new[] { (2000, 1), (1, 100_000) })
            {
                var line = new LogMessage { Context = new LogContext { NodeId = _nodeId }, Data = ByteString.CopyFrom(new byte[bytes]) };
                await call.RequestStream.WriteAsync(new PublishLogsMessage { SubscriptionId = id, Messages = { Enumerable.Repeat(line, count) } }, cancellationToken);
            }
        }

        public ValueTask DisposeAsync()
        {
            Subscriptions.Dispose();
            _channel.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
