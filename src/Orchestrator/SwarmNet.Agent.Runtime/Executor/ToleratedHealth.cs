using SwarmNet.Engine.Containers;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Agent.Executor;

/// <summary>A task that is always reachable keeps running while it is unhealthy, and its node reports that instead.</summary>
internal static class ToleratedHealth
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns when the container has ended.</summary>
    public static async Task WatchAsync(
        SwarmTask task, Func<ContainerRecord?> read, ContainerExecutor executor, CancellationToken cancellationToken)
    {
        var source = $"health:{task.Id}";
        var problem = new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Container,
            Subject = $"task {TaskTemplate.NameOf(task)}",
            Text = $"it is unhealthy, and still gets connections because of {KnownLabels.Reachable}=always",
            Remedy = "inspect its container for the output of the health check",
            ServiceIds = { task.ServiceId },
            IsWarning = true,
        };
        try
        {
            while (read() is { IsRunning: true } container)
            {
                executor.Options.Problems?.Set(source, container.Health == "unhealthy" ? [problem] : []);
                await Task.Delay(s_poll, executor.Time, cancellationToken);
            }
        }
        finally
        {
            executor.Options.Problems?.Set(source);
        }
    }
}
