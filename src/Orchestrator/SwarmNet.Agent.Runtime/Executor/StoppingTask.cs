using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor;

/// <summary>A task that has been announced as disabled, and whose container has had no signal yet.</summary>
/// <param name="Task">Its assignment.</param>
/// <param name="Network">Its network.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">The node's log.</param>
public sealed record StoppingTask(SwarmTask Task, INodeNetwork Network, TimeProvider Time, ILogger Logger)
{
    /// <inheritdoc cref="ContainerExecutorOptions.DrainDelay"/>
    public required TimeSpan DrainDelay { get; init; }

    /// <summary>Whether its container still runs.</summary>
    public required Func<bool> IsRunning { get; init; }

    /// <inheritdoc cref="ContainerExecutor.IsGoing"/>
    public required Func<bool> IsNodeGoing { get; init; }

    /// <inheritdoc cref="IOwnedContainers.RunAsync"/>
    public required Func<ExecRequest, CancellationToken, Task<(int ExitCode, string Output)>> RunAsync { get; init; }
}
