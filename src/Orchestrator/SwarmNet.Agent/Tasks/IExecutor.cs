using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tasks;

/// <summary>Runs tasks on this node: the seam between the task manager and a container runtime (SwarmKit <c>agent/exec.Executor</c>).</summary>
public interface IExecutor
{
    /// <summary>What this node is: hostname, platform, resources, engine and plugins. Without TLS information.</summary>
    NodeDescription Describe();

    /// <summary>A controller for <paramref name="task"/>; adopts what already runs for it after a restart of the daemon.</summary>
    /// <param name="task">The assignment.</param>
    /// <param name="dependencies">Secrets and configs by id, as assigned to this node.</param>
    ITaskController CreateController(SwarmTask task, IDependencies dependencies);

    /// <summary>Called once: removes what is left of every task not in <paramref name="taskIds"/>.</summary>
    Task RemoveLeftoversAsync(IReadOnlySet<string> taskIds, CancellationToken cancellationToken);

    /// <summary>Stops every task not in <paramref name="taskIds"/> and keeps its data, until a manager says which are assigned.</summary>
    Task StopLeftoversAsync(IReadOnlySet<string> taskIds, CancellationToken cancellationToken) => Task.CompletedTask;
}

/// <summary>Secrets and configs that the manager assigned to this node; held in memory only.</summary>
public interface IDependencies
{
    /// <summary>The secret with that id, or null.</summary>
    Secret? Secret(string id);

    /// <summary>The config with that id, or null.</summary>
    Config? Config(string id);
}

/// <summary>
/// One task's life on this node, driven by the task manager, one call at a time except <see cref="WaitAsync"/>.
/// Every call is idempotent. Failures throw <see cref="TaskException"/>; a failure that is worth retrying says so.
/// </summary>
public interface ITaskController : IAsyncDisposable
{
    /// <summary>Takes a newer version of the assignment: its desired state, its annotations and, before the start, its addresses.</summary>
    Task UpdateAsync(SwarmTask task, CancellationToken cancellationToken);

    /// <summary>Image, network and container are ready; nothing runs.</summary>
    Task PrepareAsync(CancellationToken cancellationToken);

    /// <summary>The process runs (and is healthy, when a health check is given) on return.</summary>
    Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Waits for the process to end; the exit code (128 + signal when killed).</summary>
    Task<int> WaitAsync(CancellationToken cancellationToken);

    /// <summary>Withdraws the task from service discovery, then stop signal, grace period, kill.</summary>
    Task ShutdownAsync(CancellationToken cancellationToken);

    /// <summary>What went wrong in <see cref="ShutdownAsync"/> without preventing it; empty for nothing.</summary>
    string ShutdownTrouble => "";

    /// <summary>
    /// The task has ended, at whatever step: gives back its addresses, ports and secrets. Its container stays, for its log.
    /// </summary>
    Task ReleaseAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Removes everything of the task: container, network, anonymous volumes.</summary>
    Task RemoveAsync(CancellationToken cancellationToken);

    /// <summary>What is known of the end of its process; null when there was none. Returns within seconds and never throws.</summary>
    Task<TaskDetails?> DescribeEndAsync() => Task.FromResult<TaskDetails?>(null);

    /// <summary>The part of <see cref="PrepareAsync"/> or <see cref="StartAsync"/> that is under way; null if it does not tell.</summary>
    TaskDetails? Progress => null;

    /// <summary>Where it listened when it became healthy; null if that is not known.</summary>
    TaskListeners? Listeners => null;

    /// <summary>Completes once <see cref="Listeners"/> has a tunnel; null if it never will.</summary>
    internal Task? TunnelFound => null;

    /// <summary>Its processes that were killed for memory, without the time; null if there are none, or if nothing counts them.</summary>
    internal OomKills? OomKills => null;

    /// <summary>Completes once <see cref="OomKills"/> counts more than <paramref name="known"/>; null if it never will.</summary>
    internal Task? WaitForOomKillAsync(long known, CancellationToken cancellationToken) => null;

    /// <summary>Null until the task has started, and if its anonymous volumes end with it.</summary>
    internal IVolumeWatch? Volumes => null;

    /// <summary>Whether its process runs. No final status is reported while it does.</summary>
    bool IsAlive => false;

    /// <summary>Container id and pid when known, with the exit code once it has ended; null before the container exists.</summary>
    ContainerStatus? ContainerStatus { get; }

    /// <summary>Host-mode ports actually bound; null when there are none.</summary>
    PortStatus? PortStatus { get; }
}

/// <summary>A task step that failed. The message is what <c>service ps</c> shows.</summary>
public sealed class TaskException(string message, bool isTemporary = false, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>True when the step is retried after a second, false when the task is lost.</summary>
    public bool IsTemporary { get; } = isTemporary;

    /// <summary>The node has stopped the task through no fault of its own, so it ends as shut down and not as failed.</summary>
    internal bool IsInterruption { get; init; }
}
