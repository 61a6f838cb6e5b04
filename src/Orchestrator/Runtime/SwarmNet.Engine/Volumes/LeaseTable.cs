using System.Net.Sockets;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Volumes;

/// <summary>
/// Until when volumes may be used, in terms of <see cref="Environment.TickCount64"/>. A container cannot start after that, and its shim
/// kills it then. Thread-safe.
/// </summary>
internal sealed class LeaseTable(VolumeUsers users)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private IReadOnlyDictionary<string, long> _ends = new Dictionary<string, long>();

    // The containers whose shims may have a deadline.
    private readonly HashSet<Container> _armed = [];

    /// <summary>Called for a container that holds its volumes and is about to start.</summary>
    /// <exception cref="ContainerException">A lease has ended. For a task that is temporary.</exception>
    public void Admit(Container container)
    {
        lock (_lock)
        {
            var end = EndOf(container);
            if (end <= Environment.TickCount64)
            {
                throw new ContainerException(
                    $"volume {users.NamesOf(container).MinBy(EndOf)} has swarmnet.volume-failover, and the managers have not confirmed "
                        + "that this node's copy is current: wait until the node has reached them, or take it out of the swarm",
                    container.Owner.Length > 0 ? ContainerError.Unavailable : ContainerError.Conflict);
            }

            if (end != ShimDeadlines.Never)
            {
                ShimDeadlines.Write(container.IoFolder, end);
                _armed.Add(container);
            }
        }
    }

    /// <summary>Replaces all leases, and returns the volumes that have a container which has not confirmed its deadline.</summary>
    public async Task<HashSet<string>> SetAsync(IReadOnlyDictionary<string, long> ends)
    {
        List<(Container Container, long End)> due;
        lock (_lock)
        {
            _armed.UnionWith(users.ContainersOf(_ends.Keys.Concat(ends.Keys)));
            _armed.RemoveWhere(container => users.NamesOf(container).Count == 0);
            _ends = ends;
            due = [.. _armed.Select(container => (container, EndOf(container)))];
        }

        var confirmed = await Task.WhenAll(due.Select(one => TryTellAsync(one.Container, one.End)));
        lock (_lock)
        {
            _armed.ExceptWith(due.Where((one, i) => confirmed[i] && one.End == ShimDeadlines.Never).Select(one => one.Container));
        }

        return [.. due.Where((_, i) => !confirmed[i]).SelectMany(one => users.NamesOf(one.Container))];
    }

    /// <summary>Lets containers start again, for a node that is in no swarm. Those that run keep their deadlines.</summary>
    public void Forget()
    {
        lock (_lock)
        {
            _ends = new Dictionary<string, long>();
            _armed.Clear();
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

    private long EndOf(Container container) => users.NamesOf(container).Select(EndOf).Append(ShimDeadlines.Never).Min();
}
