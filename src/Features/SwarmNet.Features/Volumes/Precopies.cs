using SwarmNet.Manager.Orchestrators;
using static SwarmNet.Protocol.VolumeMove.Types;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// Decides which moves copy their volumes before the tasks are stopped, and keeps the tasks of a drained node running meanwhile. What
/// such a precopy delivers is only a basis, so the states of <see cref="MoveRules"/> follow it unchanged. Pure.
/// </summary>
internal static class Precopies
{
    public static bool IsRunning(VolumeMove move) => move is { Precopy: Precopy.Running, State: State.Stopping, Failure.Length: 0 };

    /// <summary>Whether the precopy has ended, and the tasks run on until others of their project can stop too.</summary>
    public static bool IsWaiting(VolumeMove move) => IsRunning(move) && move.PrecopiedAt is not null;

    /// <summary>When to look again, if the tasks of a prepared move are not to stop yet; else null.</summary>
    public static DateTimeOffset? DelayOf(StoreView view, Node source, VolumeMove move, DateTimeOffset now) =>
        VolumeMoves.Users(view, source.Id, move.Names).Where(IsServing)
            .SelectMany(task => view.Features.Select(feature => feature.DelaysHandover(view, task, now))).Min();

    /// <summary>The precopy of one of these volumes on a node; null if there is none.</summary>
    public static VolumeMove? Of(Node? source, IEnumerable<string> names) =>
        source?.VolumeMoves.FirstOrDefault(move => IsRunning(move) && move.Names.Intersect(names).Any());

    /// <summary>Whether a move that begins now gets one. Without a running task or a basis, one archive does the same with less.</summary>
    public static bool IsWorthwhile(StoreView view, Node source, Node? target, List<string> names)
    {
        if (!IsUsable(source) || !Stamps.AreKeptBy(target))
        {
            return false;
        }

        var copies = names.Select(name => VolumeCopy.On(source, name)).OfType<VolumeCopy>().ToList();
        return copies.TrueForAll(copy => copy.IsUsable)
            && (VolumeMoves.Users(view, source.Id, names).Exists(IsServing) || (HasBasis(target!, copies) && !MustSkip(source, names)));
    }

    /// <summary>Whether the last move failed in its final patch. The next one only prepares its target, and sends archives.</summary>
    public static bool MustSkip(Node source, IEnumerable<string> names) =>
        source.VolumeMoves.Any(move => move is { Precopy: Precopy.Done, State: State.Copying } && move.Names.Intersect(names).Any());

    /// <summary>Whether a node has a standby copy or an old copy of one of these.</summary>
    public static bool HasBasis(Node node, List<VolumeCopy> copies) =>
        Stamps.AreKeptBy(node) && VolumeCopy.In(node).Any(other => copies.Exists(copy => copy.IsRelatedTo(other)));

    /// <summary>Whether a task stays on its drained node for now, because its data is being copied or cannot move.</summary>
    public static bool Keeps(StoreView view, SwarmTask task)
    {
        // After an election, a node is unknown until it has reconnected. That must not stop the task.
        if (!IsMovable(task) || view.Nodes.Get(task.NodeId) is not { Spec.Availability: NodeAvailability.Drain } source
            || source is not { Status.State: not NodeState.Down, Description.IsShuttingDown: false })
        {
            return false;
        }

        var names = VolumeUse.NamesOf(task);
        if (Of(source, names) is not null)
        {
            return true;
        }

        if (MoveRefusals.Of(source, names) is not null)
        {
            return view.Services.Get(task.ServiceId)?.Spec is { } spec && VolumePolicy.Of(view, spec).Kind != PolicyKind.Stay;
        }

        return StrandedTasks.NeedsItsNode(view, source, task) || (IsUsable(source) && ForDrain(view, task) is not null);
    }

    /// <summary>Whether a task with volumes still runs on a drained node that could copy them meanwhile.</summary>
    public static bool IsBeingDrained(StoreView view, SwarmTask task) => IsMovable(task)
        && view.Nodes.Get(task.NodeId) is { Spec.Availability: NodeAvailability.Drain } node && IsUsable(node);

    /// <summary>The move with which <c>follow</c> takes a running task's volumes off its drained node; null if it has none.</summary>
    public static FollowPlan.Move? ForDrain(StoreView view, SwarmTask task)
    {
        var source = view.Nodes.Get(task.NodeId)!;
        var copies = VolumeUse.Of(task).Select(use => VolumeCopy.On(source, use.Name)).OfType<VolumeCopy>();
        var group = VolumeGroup.Of(view, copies.Where(copy => !copy.Volume.IsRemote && !KeptVolumes.IsLoose(view, copy.Volume)));
        var follower = group.Members.Find(member => member.IsPlaced && RestartRules.ShouldRestart(task)
            && VolumePolicy.Of(view, member.Spec).LeadsMoves);
        if (follower is null || group.Copies.Exists(copy => copy.NodeId != source.Id))
        {
            return null;
        }

        var planner = new MovePlanner(view, group, isAsked: false);
        var target = planner.ChooseTarget(follower.Task) ?? planner.FindFullTarget();
        if (target is null || !IsWorthwhile(view, source, target, group.Names))
        {
            return null;
        }

        var refused = MoveRefusals.Of(source, group.Names);
        return new(group, target, refused is null || MoveRefusals.IsUntried(refused, target) ? default : MovePlanner.RetryAt(refused));
    }

    /// <summary>Stops the tasks, unless they are to wait for others. After a failure the move goes on without a basis.</summary>
    public static void End(StoreTransaction transaction, string id, string failure)
    {
        var view = transaction.View;
        if (VolumeMoves.Active(view).FirstOrDefault(one => one.Move.Id == id && IsRunning(one.Move)) is not ({ } source, { } move))
        {
            return;
        }

        // The target was chosen long ago, and nothing has been stopped yet.
        var copies = move.Names.Select(name => VolumeCopy.On(source, name)).OfType<VolumeCopy>().ToList();
        var obstacle = view.Nodes.Get(move.TargetId) is not { } target ? "its target was removed"
            : new GroupFitness(view, VolumeGroup.Of(view, copies), move.IsAsked) { IsMove = true }.Obstacle(target, copies);
        if (obstacle is not null && view.Nodes.Get(move.TargetId)?.Description is { DiskProblem.Length: > 0 })
        {
            MoveRefusals.Record(transaction, id, obstacle);
            return;
        }

        if (obstacle is not null)
        {
            VolumeMoves.Fail(transaction, id, obstacle);
            return;
        }

        VolumeMoves.Change(transaction, id, (_, stored) =>
        {
            stored.PrecopyFailure = Wording.Plain(failure);
            stored.PrecopiedAt ??= transaction.Now;
        });
        if (DelayOf(transaction.View, source, move, transaction.Now.ToDateTimeOffset()) is not null)
        {
            return;
        }

        VolumeMoves.Change(transaction, id, (_, stored) => stored.Precopy = failure.Length == 0 ? Precopy.Done : Precopy.None);
        VolumeMoves.StopUsers(transaction, source.Id, move.TargetId, move.Names);
    }

    public static bool IsServing(SwarmTask task) => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running };

    private static bool IsMovable(SwarmTask task) =>
        IsServing(task) && task is { Slot: > 0, JobIteration: null } && VolumeUse.MayHaveAny(task);

    private static bool IsUsable(Node source) =>
        Stamps.AreKeptBy(source) && source is { Status.State: NodeState.Ready, Description.IsShuttingDown: false };
}
