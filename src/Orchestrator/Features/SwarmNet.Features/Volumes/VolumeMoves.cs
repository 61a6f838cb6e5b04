using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Upgrades;
using TaskFactory = SwarmNet.Manager.Orchestrators.TaskFactory;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// What moves write to the store. While a move is stored, no task with its volumes is placed. The source remains the volumes' home
/// until one transaction hands them over, so a move that is interrupted can start again.
/// </summary>
internal static class VolumeMoves
{
    private static readonly ClusterFeature s_feature = new("a volume move", FeatureLevel.Volumes, FeatureScope.Managers);

    public static IEnumerable<(Node Source, VolumeMove Move)> All(StoreView view) =>
        view.Nodes.All.Where(node => node.VolumeMoves.Count > 0).SelectMany(node => node.VolumeMoves, (node, move) => (node, move));

    public static IEnumerable<(Node Source, VolumeMove Move)> Active(StoreView view) =>
        All(view).Where(one => one.Move.Failure.Length == 0);

    public static bool CanCopy(Node node) => node is { Description.MovesVolumes: true, Status.State: NodeState.Ready };

    /// <summary>The unfinished tasks that mount one of the volumes on a node.</summary>
    public static List<SwarmTask> Users(StoreView view, string nodeId, IEnumerable<string> names) =>
        [.. view.TasksOfNode(nodeId).Where(task => !task.IsFinished() && VolumeUse.Of(task).Exists(use => names.Contains(use.Name)))];

    /// <summary>The copy that commands mean when no node is named.</summary>
    public static VolumeCopy Current(StoreView view, string name) =>
        VolumeCopy.Homes(view, null, new VolumeUse(name, "", IsWritable: true, IsPerSlot: true)) switch
        {
            [var one] => one,
            [] => throw Refuse.NotFound($"no node is known to have volume {name}: name the node"),
            var many => throw Refuse.Invalid($"volume {name} is on {Wording.List(many.Select(copy => copy.NodeName))}: name the node"),
        };

    public static Task RequestAsync(
        ControlApi control, string id, string name, string sourceId, string targetId, CancellationToken cancellationToken) =>
            control.WriteAsync(
        transaction =>
        {
            Node Get(string nodeId) => transaction.View.Nodes.Get(nodeId) ?? throw Refuse.NotFound($"node {nodeId} not found");
            Request(transaction, id, name, Get(sourceId), Get(targetId));
            return Get(sourceId);
        },
        cancellationToken);

    /// <summary>
    /// Checks and begins a move. The other volumes of the same slots go along, because a task needs all of them on one node.
    /// </summary>
    public static void Request(StoreTransaction transaction, string id, string name, Node source, Node target)
    {
        var view = transaction.View;
        FeatureGate.Require(view, s_feature);
        var volume = source.Volumes.FirstOrDefault(one => one.Name == name && !one.IsRemote)
            ?? throw Refuse.NotFound($"node {Wording.Name(source)} has no local volume {name}");
        var slots = volume.Users.Concat(volume.LeftBy).ToHashSet();
        var names = source.Volumes.Where(one => one == volume || slots.Overlaps(one.Users.Concat(one.LeftBy))).Select(one => one.Name)
            .ToList();
        var users = Users(view, source.Id, names).Concat(Users(view, target.Id, names))
            .Where(task => task.DesiredState <= TaskState.Complete);
        var obstacle = source.Id == target.Id ? "it is there already"
            : Array.Find([source, target], node => !CanCopy(node)) is { } node
                ? $"{Wording.Name(node)} is not ready, or cannot copy volumes"
            : Active(view).Any(one => one.Move.Names.Intersect(names).Any()) ? "it is being moved already"
            : users.FirstOrDefault(task => task.JobIteration is not null) is { } job ? $"the job {Wording.Name(view, job)} uses it"
            : users.FirstOrDefault(task => !new FilterRun(view, task).Passes(InfoOf(view, target, names))) is { } user
                ? $"{Wording.Name(view, user)} cannot run there"
            : null;
        if (obstacle is not null)
        {
            throw Refuse.Precondition($"volume {name} is not moved to {Wording.Name(target)}: {obstacle}");
        }

        Begin(transaction, id, source.Id, target.Id, names);
    }

    /// <summary>Stores a move, and replaces the tasks that use its volumes on either node.</summary>
    public static void Begin(StoreTransaction transaction, string id, string sourceId, string targetId, IReadOnlyList<string> names)
    {
        var source = transaction.View.Nodes.Get(sourceId)!.Clone();
        var failed = source.VolumeMoves.Where(move => move.Names.Intersect(names).Any()).ToList();
        failed.ForEach(move => source.VolumeMoves.Remove(move));
        var failures = failed.Select(move => move.Failures + 1).DefaultIfEmpty().Max();
        source.VolumeMoves.Add(new VolumeMove { Id = id, Names = { names }, TargetId = targetId, Failures = failures });
        transaction.Update(source);
        foreach (var task in Users(transaction.View, sourceId, names).Concat(Users(transaction.View, targetId, names)))
        {
            if (task.IsRunnable())
            {
                Replace(transaction, task);
            }
        }
    }

    /// <summary>Changes a move that is under way. False if there is no such move any more.</summary>
    public static bool Change(StoreTransaction transaction, string id, Action<Node, VolumeMove> change)
    {
        if (Active(transaction.View).FirstOrDefault(one => one.Move.Id == id).Source?.Clone() is not { } source)
        {
            return false;
        }

        change(source, source.VolumeMoves.First(move => move.Id == id));
        transaction.Update(source);
        return true;
    }

    public static void Complete(StoreTransaction transaction, string sourceId, VolumeMove move)
    {
        if (transaction.View.Nodes.Get(move.TargetId) is not null
            && Change(transaction, move.Id, (source, stored) => source.VolumeMoves.Remove(stored)))
        {
            foreach (var name in move.Names)
            {
                HandOver(transaction, name, sourceId, move.TargetId);
            }
        }
    }

    /// <summary>Makes the target's copy the current one for the slots of the source's copy, which is released.</summary>
    public static void HandOver(StoreTransaction transaction, string name, string sourceId, string targetId)
    {
        var source = VolumeCopy.Where(transaction.View, volume => volume.Name == name).FirstOrDefault(copy => copy.NodeId == sourceId);
        List<string> slots = source is null ? [] : [.. source.Volume.Users, .. source.Volume.LeftBy];
        if (sourceId != targetId)
        {
            source?.Change(transaction, VolumeRelease.Release);
        }

        // A slot that gets its earlier data back leaves behind what it has written since.
        foreach (var other in VolumeCopy.Where(transaction.View, volume => volume.Name == name && volume.Users.Intersect(slots).Any())
            .ToList())
        {
            other.Change(transaction, volume =>
            {
                var left = volume.Users.Intersect(slots).ToList();
                left.ForEach(slot => volume.Users.Remove(slot));
                volume.LeftBy.AddRange(left);
            });
        }

        var target = transaction.View.Nodes.Get(targetId)!.Clone();
        var replaced = target.Volumes.FirstOrDefault(volume => volume.Name == name);
        target.Volumes.Remove(replaced ?? new NodeVolume());
        var users = slots.Union(replaced?.Users ?? []).Take(VolumeRecorder.MaxSlots);
        target.Volumes.Add(new NodeVolume { Name = name, Users = { users }, Index = transaction.View.Index });
        transaction.Update(target);
    }

    /// <summary>A node as the scheduler sees it once the tasks with these volumes have stopped.</summary>
    public static NodeInfo InfoOf(StoreView view, Node node, IEnumerable<string> names)
    {
        var info = new NodeInfo(node);
        view.TasksOfNode(node.Id).Except(Users(view, node.Id, names)).ToList().ForEach(info.Set);
        return info;
    }

    private static void Replace(StoreTransaction transaction, SwarmTask old)
    {
        var view = transaction.View;
        var slot = Slot.Of(SlotKey.Of(old), view.TasksOfSlot(SlotKey.Of(old)));
        transaction.Update(new SwarmTask(old) { DesiredState = TaskState.Shutdown });
        if (slot.Live.Count() == 1 && view.Services.Get(old.ServiceId) is { } service)
        {
            var task = TaskFactory.Create(view, service, slot, TaskState.Ready, transaction.Now.ToDateTimeOffset());
            (task.Id, task.Lineage.MovedFrom, task.Lineage.Turn) = (Identifiers.New(), old.Id, new UpdateTurns(service).HandOn(old));
            RestartRules.Inherit(old, task);
            transaction.Create(task);
        }
    }
}
