using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.Volumes;

/// <summary>Remembers which targets have refused the volumes of a drained node, whose tasks run on meanwhile. Pure.</summary>
internal static class MoveRefusals
{
    private const int MaxTargets = 16;

    /// <summary>Fails a move that has stopped no task yet.</summary>
    public static void Record(StoreTransaction transaction, string id, string reason)
    {
        VolumeMoves.Change(transaction, id, (source, move) =>
        {
            var targets = move.RefusedTargetIds.Except([move.TargetId]).Append(move.TargetId).TakeLast(MaxTargets).ToList();
            move.RefusedTargetIds.Clear();
            move.RefusedTargetIds.AddRange(IsDrained(source) ? targets : []);
        });
        VolumeMoves.Fail(transaction, id, reason);
    }

    /// <summary>The failed move for which the tasks with these volumes run on; null if there is none.</summary>
    public static VolumeMove? Of(Node? source, IEnumerable<string> names) => source?.VolumeMoves.FirstOrDefault(move =>
        move is { Failure.Length: > 0, RefusedTargetIds.Count: > 0 } && move.Names.Intersect(names).Any());

    /// <summary>Whether the drain should try this target at once.</summary>
    public static bool IsUntried(VolumeMove refused, Node target) =>
        refused.RefusedTargetIds.Count < MaxTargets && !refused.RefusedTargetIds.Contains(target.Id);

    /// <summary>Whether a node has refusals of a drain that was undone. Its next drain must not fail for those.</summary>
    public static bool AreOutdated(Node? node) =>
        node is not null && !IsDrained(node) && node.VolumeMoves.Any(move => move.RefusedTargetIds.Count > 0);

    public static void Forget(StoreTransaction transaction, string nodeId)
    {
        var node = transaction.View.Nodes.Get(nodeId)!.Clone();
        foreach (var move in node.VolumeMoves)
        {
            move.RefusedTargetIds.Clear();
        }

        transaction.Update(node);
    }

    /// <summary>Why a task stays on its drained node; null unless every possible target has refused it.</summary>
    public static Reason? Explain(StoreView view, SwarmTask task)
    {
        if (Of(view.Nodes.Get(task.NodeId), VolumeUse.NamesOf(task)) is not { } move || !Precopies.Keeps(view, task))
        {
            return null;
        }

        if (Precopies.ForDrain(view, task) is { } next && IsUntried(move, next.Target))
        {
            return null;
        }

        var source = Wording.NodeName(view, task.NodeId);
        var retry = $"`swarm volume move --from {source} {move.Names[0]} {Wording.NodeName(view, move.TargetId)}`";
        return new(
            Wording.Name(view, task),
            $"keeps running on {source}, because {move.Failure}",
            $"correct that, and wait or try again now ({retry}); or undo the drain (`swarm node update --availability active {source}`)");
    }

    private static bool IsDrained(Node node) => node.Spec?.Availability == NodeAvailability.Drain;
}
