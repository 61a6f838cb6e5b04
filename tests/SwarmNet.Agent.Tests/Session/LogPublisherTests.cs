using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Ca;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

[CancelAfter(40_000)]
public sealed class LogPublisherTests
{
    [Test]
    public async Task A_failure_is_reported_again_until_the_broker_hears_of_it(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var broker = new UnreliableBroker(await manager.AddNodeAsync("node1"), failures: 3);
        await manager.CreateAsync(new SwarmTask
        {
            Id = "t1",
            NodeId = "node1",
            ServiceId = "svc",
            Status = new TaskStatus { State = TaskState.Assigned },
            DesiredState = TaskState.Running,
            Spec = new TaskSpec(),
        });
        using var session = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var publishing = new LogPublisher(broker, "node1", new TestHost(), new EagerTime(), NullLogger.Instance).RunAsync(session.Token);

        var warning = await ReadWarningAsync(manager, cancellationToken);
        await session.CancelAsync();
        await publishing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Assert.That(warning, Does.EndWith("node node1 disconnected unexpectedly"));
        Assert.That(broker.Calls, Is.GreaterThan(3));
    }

    /// <summary>Reads the logs of the service "svc" once its node listens, and returns the warning with which they end.</summary>
    internal static async Task<string> ReadWarningAsync(TestManager manager, CancellationToken cancellationToken)
    {
        string warning;
        do
        {
            await Task.Delay(10, cancellationToken);
            var logs = manager.Endpoint.Logs!.SubscribeAsync(new LogSelector { ServiceIds = { "svc" } }, new(), cancellationToken);
            var reading = logs.CountAsync(cancellationToken).AsTask();
            warning = (await Assert.ThrowsAsync<ControlException>(() => reading))!.Message;
        }
        while (warning.EndsWith("is not available", StringComparison.Ordinal));

        return warning;
    }

    private sealed class UnreliableBroker(ChannelBase channel, int failures) : LogBroker.LogBrokerClient(channel)
    {
        private int _calls;

        public int Calls => _calls;

        public override AsyncClientStreamingCall<PublishLogsMessage, PublishLogsResponse> PublishLogs(CallOptions options) =>
            Interlocked.Increment(ref _calls) <= failures
                ? throw new RpcException(new Status(StatusCode.Unavailable, "The stream was refused."))
                : base.PublishLogs(options);
    }
}
