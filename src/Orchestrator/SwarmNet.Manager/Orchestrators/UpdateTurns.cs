using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// The turns that slots have had in the rolling update (or rollback) of one service. A turn stands on the update's own task, and is handed on to those that
/// replace it: it must not be lost with the history of tasks.
/// </summary>
internal sealed class UpdateTurns(Service service)
{
    private static readonly UpdateConfig Default = new() { Parallelism = 1 };
    private static readonly TimeSpan DefaultMonitor = TimeSpan.FromSeconds(5);

    public bool IsRollback { get; } = service.UpdateStatus?.State == State.UpdateRollbackStarted;

    public bool IsUnderWay { get; } = service.UpdateStatus?.State is State.UpdateUpdating or State.UpdateRollbackStarted;

    public UpdateConfig Config => (IsRollback ? service.Spec.Rollback : service.Spec.Update) ?? Default;

    /// <summary>A task that ends so soon after it came up counts as failed.</summary>
    public TimeSpan Monitor => Config.Monitor?.ToTimeSpan() ?? DefaultMonitor;

    /// <summary>The turn of a task that the update brings now.</summary>
    public UpdateTurn Take() => new() { Update = service.UpdateStatus.StartedAt };

    /// <summary>What the slot's turn came to; null before it.</summary>
    public Turn? Of(Slot slot)
    {
        for (var i = slot.Tasks.Count - 1; i >= 0 && IsUnderWay; i--)
        {
            var task = slot.Tasks[i];
            if (task.Lineage?.Turn is { } turn && Equals(turn.Update, service.UpdateStatus.StartedAt) && task.SpecVersion.Index() == service.SpecVersion.Index())
            {
                return turn.UpAt is { } upAt
                    ? new Turn(task, IsOwn: false, upAt.ToDateTimeOffset(), turn.FailedTaskId)
                    : new Turn(task, IsOwn: true, task.Lineage.RunningSince?.ToDateTimeOffset() ?? task.StateTime(), HasFailed(task) ? task.Id : string.Empty);
            }
        }

        return null;
    }

    /// <summary>What the replacement of a task that ended inherits; null when the update had no part in it.</summary>
    public UpdateTurn? HandOn(SwarmTask ended) => Of(new Slot(ended.Slot, ended.NodeId, [ended])) is { } turn
        ? new UpdateTurn { Update = service.UpdateStatus.StartedAt, UpAt = turn.UpAt.ToTimestamp(), FailedTaskId = turn.FailedTaskId }
        : null;

    private bool HasFailed(SwarmTask task) =>
        task.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected or TaskState.Orphaned
        && (task.Lineage.RunningSince is not { } up || task.StateTime() <= up.ToDateTimeOffset() + Monitor);

    /// <summary>One slot's turn.</summary>
    /// <param name="Task">The update's task, or the one that replaced it last.</param>
    /// <param name="IsOwn">Whether it is the update's own.</param>
    /// <param name="UpAt">When the update's own task came up, or, if it never did, when it ended.</param>
    /// <param name="FailedTaskId">That task, if it failed; else empty.</param>
    public sealed record Turn(SwarmTask Task, bool IsOwn, DateTimeOffset UpAt, string FailedTaskId);
}
