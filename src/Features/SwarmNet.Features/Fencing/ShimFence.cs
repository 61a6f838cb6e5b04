using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Volumes;

namespace SwarmNet.Features.Fencing;

/// <summary>
/// The last resort of <c>swarmnet.fence-after</c>, for a daemon that is frozen or dead. Each answered heartbeat puts off the time at which
/// a task's shim kills it. The shim keeps that time through a restart of the daemon.
/// </summary>
internal sealed class ShimFence(LeaseTable deadlines, TimeProvider time) : INodePart
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    private Task _renewal = Task.CompletedTask;

    public IAsyncDisposable Attach(RunningNode node)
    {
        deadlines.TaskDeadline = taskId => DeadlineOf(node, taskId);
        return time.CreateTimer(_ => Renew(node), null, Polling.Delay(s_period, time), s_period);
    }

    public async ValueTask DisposeAsync() => await _renewal;

    private static long DeadlineOf(RunningNode node, string taskId)
    {
        // Without one of two managers there is no quorum, so no replacement can start while this daemon is away.
        var session = node.Session;
        if (session.Node?.ManagerStatus is not null && session.Managers.Count <= 2)
        {
            return ShimDeadlines.Never;
        }

        if (node.Database.Tasks.GetValueOrDefault(taskId)?.Task is not { } task
            || Fence.KilledAfter(task, session.Contact.HeartbeatPeriod) is not { } limit)
        {
            return ShimDeadlines.Never;
        }

        return Environment.TickCount64 + (long)(limit - session.Contact.Silence).TotalMilliseconds;
    }

    private void Renew(RunningNode node)
    {
        // Until a leader has answered this daemon, the deadlines of the one before it hold.
        var period = node.Session.Contact.HeartbeatPeriod;
        if (period == TimeSpan.Zero || !_renewal.IsCompleted)
        {
            return;
        }

        var fenced = node.Database.Tasks.Values.Where(stored => stored.Task is { } task && Fence.Of(task, period) is not null)
            .Select(stored => stored.Id).ToHashSet();
        if (fenced.Count > 0)
        {
            _renewal = deadlines.RenewTasksAsync(fenced);
        }
    }
}
