using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using NetworkMessage = SwarmNet.Protocol.Network;

namespace SwarmNet.Agent.Network;

/// <summary>
/// A restarted daemon goes on with what the earlier one had in force until its tasks are taken up and the shared tables are here again: what the kernel has is
/// right until somebody says otherwise. Callers hold the gate unless it says so.
/// </summary>
internal sealed partial class NetworkResumption : IAsyncDisposable
{
    private readonly NetworkMemory _memory;
    private readonly NetworkGate _gate;
    private readonly OverlayNetworks _overlays;
    private readonly TaskSandboxes _sandboxes;
    private readonly TunnelSecurity _security;
    private readonly ILogger _logger;
    private readonly RefreshLoop _saving;
    private readonly HashSet<string> _notTakenUp = new(StringComparer.Ordinal);
    private volatile bool _isResuming;

    public NetworkResumption(NetworkMemory memory, NetworkGate gate, OverlayNetworks overlays, TaskSandboxes sandboxes, TunnelSecurity security, ILogger logger)
    {
        (_memory, _gate, _overlays, _sandboxes, _security, _logger) = (memory, gate, overlays, sandboxes, security, logger);
        RememberedMembers = [.. memory.Node.Members.Select(m => IPEndPoint.TryParse(m, out var member) ? member : null).OfType<IPEndPoint>()];
        _saving = new RefreshLoop(SaveAsync, TimeSpan.FromMilliseconds(200), logger);
        overlays.Changed += (networkId, _) => _saving.Request(networkId);
    }

    /// <summary>Whether this start goes on with networks of an earlier one. Settled by <see cref="RestoreNetworks"/>.</summary>
    public bool IsResuming => _isResuming;

    /// <summary>Where members of the gossip pool were when an earlier start last knew.</summary>
    public IReadOnlyList<IPEndPoint> RememberedMembers { get; }

    /// <summary>Whether every task of the earlier start runs again under this one, or is gone. Takes the gate.</summary>
    public async Task<bool> AreTasksTakenUpAsync(CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        return _notTakenUp.Count == 0;
    }

    /// <summary>The shared tables are complete: of the other nodes only what they say counts. Takes the gate.</summary>
    public async Task ForgetForeignAsync(CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        foreach (var network in _overlays.All.Where(n => n.Remembered is not null))
        {
            network.Remembered!.ForgetForeign();
            _overlays.RebuildSoon(network.Parameters.Id);
        }
    }

    /// <summary>From now on only this start's own knowledge counts; networks that nobody needed again go. Takes the gate.</summary>
    public async Task EndResumeAsync(CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        _isResuming = false;
        _notTakenUp.Clear();
        foreach (var network in _overlays.All.ToList())
        {
            network.Remembered = null;
            network.Users.Remove(OverlayState.ResumeUser);
            _overlays.Release(network);
            _overlays.RebuildSoon(network.Parameters.Id);
        }
    }

    /// <summary>Notes where the pool's members are, for the next start. Needs no gate.</summary>
    public void RememberMembers(IReadOnlyList<IPEndPoint> members) =>
        _memory.Save(new RememberedNode { Generation = _overlays.Generation, DataPort = _security.Port, Members = [.. members.Select(m => m.ToString())] });

    /// <summary>Takes the remembered networks up, with the endpoints of these tasks, which are to be adopted.</summary>
    public void RestoreNetworks(IEnumerable<string> taskIds)
    {
        foreach (var remembered in _memory.Networks)
        {
            var message = NetworkMessage.Parser.ParseFrom(remembered.Network);
            if (!StoredPath.IsFile(_overlays.PathOf(message.Id)))
            {
                _memory.Forget(message.Id);
                continue;
            }

            try
            {
                _overlays.Acquire(message, OverlayState.ResumeUser, new Remembrance(remembered));
                _isResuming = true;
            }
            catch (Exception e) when (e is LinuxException or Netlink.NetlinkException or Overlay.OverlayException or TaskException or IOException)
            {
                // Whoever needs it says what is wrong with it.
                LogNotRestored(message.Id, e.Message);
            }
        }

        if (_isResuming)
        {
            _notTakenUp.UnionWith(taskIds);
            foreach (var network in _overlays.All.Where(n => n.Remembered is not null))
            {
                var remembered = network.Remembered!;
                foreach (var task in remembered.Tasks.Values.Where(t => !_notTakenUp.Contains(t)).ToList())
                {
                    remembered.Forget(task);
                    network.IsInDoubt = true;
                }
            }
        }
    }

    public void TakenUp(string taskId)
    {
        if (_notTakenUp.Remove(taskId))
        {
            foreach (var network in _overlays.All.Where(n => n.Remembered is not null))
            {
                network.Remembered!.Forget(taskId);
                _overlays.RebuildSoon(network.Parameters.Id);
            }
        }
    }

    /// <summary>There is nothing to go on with any more.</summary>
    public void Clear()
    {
        _notTakenUp.Clear();
        _memory.Clear();
    }

    public ValueTask DisposeAsync() => _saving.DisposeAsync();

    private async Task SaveAsync(string networkId, CancellationToken cancellationToken)
    {
        Func<RememberedNetwork>? encode = null;
        using (await _gate.EnterAsync(cancellationToken).ConfigureAwait(false))
        {
            if (_overlays.TryGet(networkId, out var network))
            {
                encode = Remember(network);
            }
            else
            {
                _memory.Forget(networkId);
            }
        }

        if (encode is not null)
        {
            _memory.Save(networkId, encode());
        }
    }

    /// <summary>The result needs no gate: encoding all records takes far longer than a pass.</summary>
    private Func<RememberedNetwork> Remember(OverlayState network)
    {
        var tasks = _sandboxes.All.SelectMany(s => s.Endpoints.Where(e => e.NetworkId == network.Parameters.Id).Select(e => (e.Id, s.TaskId))).ToDictionary();
        foreach (var (key, task) in network.Remembered?.Tasks ?? [])
        {
            tasks.TryAdd(key, task);
        }

        var (peers, endpoints) = (network.Records.Peers.ToList(), network.Records.Endpoints.ToList());
        return () => new RememberedNetwork
        {
            Network = network.Message,
            Peers = peers.DistinctBy(p => p.Key).ToDictionary(p => p.Key, EndpointRecords.ToBytes),
            Endpoints = endpoints.DistinctBy(e => e.Id).ToDictionary(e => e.Id, EndpointRecords.ToBytes),
            Tasks = tasks,
        };
    }

    [LoggerMessage(3004, LogLevel.Warning, "Network {NetworkId} of before the restart is not taken up: {Reason}")]
    private partial void LogNotRestored(string networkId, string reason);
}
