using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor.Sidecars;

/// <summary>
/// Orders the containers of a shared network namespace: those that depend on a tunnel end before the one that makes it gets its signal.
/// Who has joined whom is read from the engine, so that a restarted daemon knows it. Thread-safe.
/// </summary>
internal sealed class SharedNetworks(IOwnedContainers engine, TimeProvider time)
{
    private const string ModePrefix = "container:";
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();

    // Container IDs. An entry of the first has no effect once its container has ended.
    private readonly HashSet<string> _closing = [];
    private readonly HashSet<string> _starting = [];

    public static string ModeFor(ContainerRecord owner) => ModePrefix + owner.Id;

    /// <summary>The container whose network a task's container has joined; null if it is gone, or there is none.</summary>
    public ContainerRecord? OwnerOf(ContainerRecord? joined) =>
        joined?.Config.Host.NetworkMode is { } mode && mode.StartsWith(ModePrefix, StringComparison.Ordinal)
            ? engine.Find(mode[ModePrefix.Length..])
            : null;

    /// <summary>The newest container that a task could join now; null if there is none.</summary>
    public ContainerRecord? FindOwner(SwarmTask task) => engine.List()
        .Where(one => one.Config.Owner.Length > 0 && NetworkSharing.IsOwner(one.Config.Spec))
        .Where(one => one.Labels.GetValueOrDefault(TaskContainer.ServiceNameLabel) == NetworkSharing.OwnerOf(task.Spec.Container))
        .Where(one => one.Labels.GetValueOrDefault(ReplicaNames.StackLabel) == TaskContainer.StackOf(task))
        .Where(one => IsOpen(one, task.Spec.Container)).MaxBy(one => one.Created);

    /// <summary>Whether a container of this specification may be in the owner's network now.</summary>
    public bool IsOpen(ContainerRecord? owner, ContainerSpec spec)
    {
        lock (_lock)
        {
            _closing.RemoveWhere(id => engine.Find(id) is not { IsRunning: true });
            if (owner is null || _closing.Contains(owner.Id) || engine.Find(owner.Id) is not { IsRunning: true })
            {
                return false;
            }

            return NetworkSharing.MayChangeNetwork(spec) || !_closing.Any(id => OwnerOf(engine.Find(id))?.Id == owner.Id);
        }
    }

    /// <summary>Counts a container as running from before its last look at <see cref="IsOpen"/>.</summary>
    public void BeginStart(string id)
    {
        lock (_lock)
        {
            _starting.Add(id);
        }
    }

    public void EndStart(string id)
    {
        lock (_lock)
        {
            _starting.Remove(id);
        }
    }

    /// <summary>Returns when the tasks that depend on this container's network have noticed that it closes, and have ended.</summary>
    public async Task CloseAsync(ContainerRecord container, CancellationToken cancellationToken)
    {
        var owner = NetworkSharing.IsOwner(container.Config.Spec) ? container : TunnelledBy(container);
        if (owner is null)
        {
            return;
        }

        lock (_lock)
        {
            _closing.Add(container.Id);
        }

        while (engine.Find(container.Id) is { IsRunning: true } && HasDependants(owner, container))
        {
            await Task.Delay(s_poll, time, cancellationToken);
        }
    }

    /// <summary>The owner of a network whose tunnel only a joined container like this one can have made; otherwise null.</summary>
    private ContainerRecord? TunnelledBy(ContainerRecord joined) =>
        OwnerOf(joined) is { } owner && NetworkSharing.MayChangeNetwork(joined.Config.Spec)
        && !NetworkSharing.MayChangeNetwork(owner.Config.Spec) && Egress.Of(owner.NetworkNamespace) == EgressKind.Tunnel
            ? owner
            : null;

    private bool HasDependants(ContainerRecord owner, ContainerRecord closing)
    {
        lock (_lock)
        {
            return engine.List().Where(one => one.Config.Owner.Length > 0 && one.Config.Host.NetworkMode == ModeFor(owner))
                .Where(one => closing.Id == owner.Id || !NetworkSharing.MayChangeNetwork(one.Config.Spec))
                .Any(one => one.IsRunning || _starting.Contains(one.Id));
        }
    }
}
