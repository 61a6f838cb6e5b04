using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Reports the containers that their restart policy cannot start. No client waits for such a start to see its error.</summary>
internal static class FailingRestarts
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(5);

    /// <summary>Reports until the result is disposed.</summary>
    public static ITimer Report(IContainerEngine containers, NodeProblems problems, TimeProvider time) => time.CreateTimer(
        _ => problems.Set("failing restarts", ProblemsOf(containers.List())), null, Polling.Delay(s_period, time), s_period);

    private static IEnumerable<NodeProblem> ProblemsOf(IEnumerable<ContainerRecord> containers) => containers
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
