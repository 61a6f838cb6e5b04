using SwarmNet.Agent.Executor;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Reports what is wrong with containers while no client is waiting to see an error, and no task's status shows it.</summary>
internal static class ContainerProblems
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(5);

    /// <summary>Reports until the result is disposed.</summary>
    public static ITimer Report(IContainerEngine containers, NodeProblems problems, TimeProvider time) => time.CreateTimer(
        _ => problems.Set("container states", ProblemsOf(containers.List())), null, Polling.Delay(s_period, time), s_period);

    public static IEnumerable<NodeProblem> ProblemsOf(IReadOnlyList<ContainerRecord> containers) =>
        [.. FailingRestarts(containers), .. PausedTasks(containers)];

    /// <summary>Such a task still counts as running, and gets clients.</summary>
    private static IEnumerable<NodeProblem> PausedTasks(IEnumerable<ContainerRecord> containers) => containers
        .Where(container => container.State == ContainerState.Paused && container.Labels.ContainsKey(TaskContainer.ServiceLabel))
        .OrderBy(container => container.Name, StringComparer.Ordinal)
        .Select(container => new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Container,
            Subject = $"task {container.Name}",
            Text = "its container is paused, so it answers no client",
            Remedy = "unpause the container",
            ServiceIds = { container.Labels[TaskContainer.ServiceLabel] },
        });

    private static IEnumerable<NodeProblem> FailingRestarts(IEnumerable<ContainerRecord> containers) => containers
        .Where(container => container is { State: ContainerState.Restarting, Error.Length: > 0 })
        .OrderBy(container => container.Name, StringComparer.Ordinal)
        .Select(container => new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Container,
            Subject = $"container {container.Name}",
            Text = $"its restart policy cannot start it: {container.Error}",
            Remedy = "fix the cause, and it starts within a minute; or stop the container",
        });
}
