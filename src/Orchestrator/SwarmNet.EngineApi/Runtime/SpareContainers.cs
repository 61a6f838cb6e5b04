using SwarmNet.Engine.Containers;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Selects the containers that a prune may remove.</summary>
/// <param name="daemonStarted">The agent learns only afterwards of the tasks that ended while the daemon was down.</param>
internal sealed class SpareContainers(DateTimeOffset daemonStarted)
{
    // The agent reads a task's exit code and last log lines from its container. Without them, a completed job would count as failed.
    private static readonly TimeSpan s_timeToReport = TimeSpan.FromMinutes(1);

    public IEnumerable<ContainerRecord> Among(IReadOnlyList<ContainerRecord> containers, DateTimeOffset now)
    {
        var volumesInUse = containers.Where(container => container.IsRunning).SelectMany(VolumesOf).ToHashSet();

        // A volume that only ended tasks have may hold the data of a service that is down. Their containers keep it from a volume prune.
        return containers.Where(container => container.Config.Owner.Length == 0
            ? container.State is ContainerState.Created or ContainerState.Exited
            : HasReportedItsEnd(container, now) && volumesInUse.IsSupersetOf(VolumesOf(container)));
    }

    private static IEnumerable<string> VolumesOf(ContainerRecord container) =>
        container.MountPoints.Select(mount => mount.Volume).Where(name => name.Length > 0);

    private bool HasReportedItsEnd(ContainerRecord task, DateTimeOffset now) =>
        task.State == ContainerState.Exited && now - task.FinishedAt >= s_timeToReport && now - daemonStarted >= s_timeToReport;
}
