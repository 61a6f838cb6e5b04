using SwarmNet.Agent.Session;
using SwarmNet.Agent.Tasks;

namespace SwarmNet.Features.Fencing;

/// <summary>The node's half of <c>swarmnet.fence-after</c>: it stops such tasks when no manager has answered for too long.</summary>
internal sealed class TaskFence : INodePart
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    public IAsyncDisposable Attach(RunningNode node) => Start(node.Worker, node.Session.Contact, TimeProvider.System);

    /// <summary>Watches until the result is disposed.</summary>
    public static ITimer Start(Worker worker, ManagerContact contact, TimeProvider time) => time.CreateTimer(
        _ => worker.Fail(task => Fence.Of(task, contact.HeartbeatPeriod) is { } fence && contact.Silence >= fence
            ? $"stopped by swarmnet.fence-after: its node reached no manager for {(long)fence.TotalSeconds} s"
            : null),
        null,
        Polling.Delay(s_period, time),
        s_period);
}
