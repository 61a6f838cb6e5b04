using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// The tasks of global services that mount a volume which moves. They must not keep it on its node, so a move stops them on both of
/// its nodes, and their successors start when it has ended. Pure.
/// </summary>
internal static class GlobalUsers
{
    public static bool IsStoppedByMoves(SwarmTask task) => task is { Slot: 0, JobIteration: null, ServiceId.Length: > 0 };

    /// <summary>The unfinished ones that are meant for a node, also if the scheduler has not confirmed that yet.</summary>
    public static IEnumerable<SwarmTask> On(StoreView view, string nodeId, IEnumerable<string> names) => view.TasksOfNode(nodeId)
        .Where(task => !task.IsFinished() && IsStoppedByMoves(task) && VolumeUse.NamesOf(task).Intersect(names).Any());

    /// <summary>Holds a pending one back; null if no move concerns it.</summary>
    public static TaskRoute? Route(StoreView view, SwarmTask task)
    {
        if (!VolumeUse.MayHaveAny(task) || !IsStoppedByMoves(task))
        {
            return null;
        }

        var names = VolumeUse.NamesOf(task);
        var isHeld = VolumeMoves.Active(view).Any(one => !Precopies.IsRunning(one.Move)
            && (one.Source.Id == task.NodeId || one.Move.TargetId == task.NodeId) && one.Move.Names.Intersect(names).Any());
        return isHeld ? new([], IsRequired: true) : null;
    }

    /// <summary>Whether a global service mounts this name, so that a node may have the volume for that reason alone.</summary>
    public static bool Mount(StoreView view, string name) => view.Services.All.Any(service =>
        service.Spec is not { Global: null, GlobalJob: null } && VolumeUse.Of(service.Spec).Exists(use => use.Name == name));
}
