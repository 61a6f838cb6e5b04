using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Manager.Orchestrators;
using static SwarmNet.Features.Diagnostics.Remedies;

namespace SwarmNet.Features.Volumes;

/// <summary>The tasks that keep running on a drained node because their data cannot leave it. Pure.</summary>
internal static class StrandedTasks
{
    /// <summary>Whether a running task's successor could start on another node only after a move of its data.</summary>
    public static bool NeedsItsNode(StoreView view, Node node, SwarmTask task)
    {
        if (!RestartRules.ShouldRestart(task) || view.Services.Get(task.ServiceId)?.Spec is not { } spec
            || !VolumePolicy.Of(view, spec).Follows)
        {
            return false;
        }

        var group = GroupOf(view, node, task);
        return IsBeingRecorded(view, task) || HostPin.Of(view, task)?.NodeId == node.Id
            || group.Copies.Exists(copy => copy.IsOwned && !AnchorNames.Matches(copy.Name))
            || group.Members.Exists(member => HostPin.Of(view, member.Task)?.NodeId == node.Id);
    }

    /// <summary>Why a task stays on its drained node; null if it does not, or if its data is going to move.</summary>
    public static Reason? Explain(StoreView view, SwarmTask task)
    {
        if (!Precopies.Keeps(view, task))
        {
            return null;
        }

        var (node, names) = (view.Nodes.Get(task.NodeId)!, VolumeUse.NamesOf(task));
        if (MoveRefusals.Of(node, names) is not null)
        {
            return MoveRefusals.Explain(view, task);
        }

        var (subject, host) = (Wording.Name(view, task), Wording.Name(node));
        var undo = $"undo the drain (`swarm node update --availability active {host}`)";
        var stop = $"stop the service until the node is active again (`swarm service stop {Wording.ServiceOf(task)}`)";
        if (HostPin.Of(view, task) is { } pin)
        {
            return new(
                subject, $"keeps running on {host}, because it writes to {pin.PathList} of that host", string.Join(Or, undo, stop));
        }

        var group = GroupOf(view, node, task);
        if (IsAboutToChange(view, node, task, group) || Precopies.ForDrain(view, task) is not null)
        {
            return null;
        }

        return new(
            subject,
            $"keeps running on {host}, because volume {Wording.List(group.Names.Select(name => VolumeRouter.NameOf(task, name)))} "
                + "cannot move: " + new MovePlanner(view, group, isAsked: false).Summary(),
            string.Join(Or, "correct that, and the drain goes on", undo, stop));
    }

    /// <summary>The copies on a task's node that it must stay with, and all that moves together with those.</summary>
    public static VolumeGroup GroupOf(StoreView view, Node node, SwarmTask task) => VolumeGroup.Of(
        view, KeptVolumes.Of(view, task).Select(use => VolumeCopy.On(node, use.Name)).OfType<VolumeCopy>()
            .Where(copy => !copy.Volume.IsRemote));

    private static bool IsBeingRecorded(StoreView view, SwarmTask task) =>
        VolumeRecorder.IsDue(task) && (KeptVolumes.Of(view, task).Count > 0 || HostPathRules.WrittenBy(task).Count > 0);

    /// <summary>After an election, nodes are unknown until they have reconnected.</summary>
    private static bool IsAboutToChange(StoreView view, Node node, SwarmTask task, VolumeGroup group) =>
        VolumeRecorder.IsDue(task) || node.Status.State != NodeState.Ready
        || VolumeMoves.Active(view).Any(one => one.Move.Names.Intersect(group.Names).Any());
}
