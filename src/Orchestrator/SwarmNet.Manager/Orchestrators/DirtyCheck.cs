using SwarmNet.Manager.Scheduler;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>Whether a task is out of date with its service, so that an update must replace it.</summary>
public static class DirtyCheck
{
    /// <summary>Compares what the specifications mean (SwarmKit <c>orchestrator.IsTaskDirty</c>); <paramref name="node"/> is the task's, if it has one.</summary>
    public static bool IsDirty(Service service, SwarmTask task, Node? node) =>
        !HasRevision(service, task) && new Revisions().IsDirty(service, task, node);

    internal static bool HasRevision(Service service, SwarmTask task) =>
        task.SpecVersion is not null && service.SpecVersion is not null && task.SpecVersion.Index == service.SpecVersion.Index;

    internal static bool IsPlacementKept(TaskSpec wanted, Node node) =>
        Constraint.TryParse(wanted.Placement?.Constraints ?? [], out var constraints, out _) && Constraint.AllMatch(constraints, node);
}
