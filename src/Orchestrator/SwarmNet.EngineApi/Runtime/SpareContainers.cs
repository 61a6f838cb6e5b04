using SwarmNet.Agent.Executor;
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
        var runningServices = containers.Where(container => container.IsRunning).Select(ServiceOf).ToHashSet();

        // A service that does not run here may have the only copy of its image or its data here. Its containers keep those from a prune.
        return containers.Where(container => container.Config.Owner.Length == 0
            ? container.State is ContainerState.Created or ContainerState.Exited
            : HasReportedItsEnd(container, now) && runningServices.Contains(ServiceOf(container))
                && volumesInUse.IsSupersetOf(VolumesOf(container)));
    }

    private static string? ServiceOf(ContainerRecord container) => container.Labels.GetValueOrDefault(TaskContainer.ServiceLabel);

    private static IEnumerable<string> VolumesOf(ContainerRecord container) =>
        container.MountPoints.Select(mount => mount.Volume).Where(name => name.Length > 0);

    private bool HasReportedItsEnd(ContainerRecord task, DateTimeOffset now) =>
        task.State == ContainerState.Exited && now - task.FinishedAt >= s_timeToReport && now - daemonStarted >= s_timeToReport;
}
