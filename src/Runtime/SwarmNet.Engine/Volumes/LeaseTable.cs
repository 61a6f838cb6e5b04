using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Volumes;

/// <summary>
/// Until when volumes may be used, in terms of <see cref="Environment.TickCount64"/>. A container cannot start after that, and its shim
/// kills it then. A shim has one deadline, so those of tasks are kept here too. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never made.")]
internal sealed class LeaseTable(VolumeUsers users)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private IReadOnlyDictionary<string, long> _ends = new Dictionary<string, long>();

    // A deadline that was computed earlier must not reach a shim later.
    private readonly SemaphoreSlim _telling = new(1, 1);

    // The containers whose shims may have a deadline.
    private readonly HashSet<Container> _armed = [];

    /// <summary>Gives the time at which a task is killed, by its ID; null if no task has one.</summary>
    public Func<string, long>? TaskDeadline { get; set; }

    /// <summary>Called for a container that holds its volumes and is about to start.</summary>
    /// <exception cref="ContainerException">A lease has ended. For a task that is temporary.</exception>
    public void Admit(Container container)
    {
        lock (_lock)
        {
            if (LeaseEndOf(container) <= Environment.TickCount64)
            {
                throw new ContainerException(
                    $"volume {users.NamesOf(container).MinBy(EndOf)} has swarmnet.volume-failover, and the managers have not confirmed "
                        + "that this node's copy is current: wait until the node has reached them, or take it out of the swarm",
                    container.Owner.Length > 0 ? ContainerError.Unavailable : ContainerError.Conflict);
            }

            var end = EndOf(container);
            if (end != ShimDeadlines.Never)
            {
                ShimDeadlines.Write(container.IoFolder, end);
                _armed.Add(container);
            }
        }
    }

    /// <summary>Replaces all leases, and returns the volumes that have a container which has not confirmed its deadline.</summary>
    public Task<HashSet<string>> SetAsync(IReadOnlyDictionary<string, long> ends) => TellAsync(() =>
    {
        _armed.UnionWith(users.ContainersOf(_ends.Keys.Concat(ends.Keys)));
        _ends = ends;
    });

    /// <summary>Passes the present <see cref="TaskDeadline"/> of these tasks on to their shims.</summary>
    public Task RenewTasksAsync(IReadOnlySet<string> taskIds) =>
        TellAsync(() => _armed.UnionWith(users.Containers.Where(container => taskIds.Contains(container.Owner))));

    /// <summary>Lets containers start again, for a node that is in no swarm. Those that run keep their deadlines.</summary>
    public void Forget()
    {
        lock (_lock)
        {
            _ends = new Dictionary<string, long>();
            _armed.Clear();
            TaskDeadline = null;
        }
    }

    /// <summary>Gives each shim its deadline, and returns the volumes of those that did not answer.</summary>
    private async Task<HashSet<string>> TellAsync(Action change)
    {
        await _telling.WaitAsync();
        try
        {
            List<(Container Container, long End)> due;
            lock (_lock)
            {
                change();
                _armed.IntersectWith(users.Containers);
                due = [.. _armed.Select(container => (container, EndOf(container)))];
            }

            var confirmed = await Task.WhenAll(due.Select(one => TryTellAsync(one.Container, one.End)));
            lock (_lock)
            {
                _armed.ExceptWith(due.Where((one, i) => confirmed[i] && one.End == ShimDeadlines.Never).Select(one => one.Container));
            }

            return [.. due.Where((_, i) => !confirmed[i]).SelectMany(one => users.NamesOf(one.Container))];
        }
        finally
        {
            _telling.Release();
        }
    }

    private static async Task<bool> TryTellAsync(Container container, long end)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            using var shim = ShimClient.Connect(container.IoFolder);
            await shim.SetAsync(ShimControl.KillAt, end, timeout.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or LinuxException or OperationCanceledException)
        {
            return false;
        }
    }

    private long EndOf(string volume) => _ends.GetValueOrDefault(volume, ShimDeadlines.Never);

    private long EndOf(Container container) => Math.Min(LeaseEndOf(container), TaskEndOf(container));

    private long TaskEndOf(Container container) => TaskDeadline?.Invoke(container.Owner) ?? ShimDeadlines.Never;

    private long LeaseEndOf(Container container) => users.NamesOf(container).Select(EndOf).Append(ShimDeadlines.Never).Min();
}
