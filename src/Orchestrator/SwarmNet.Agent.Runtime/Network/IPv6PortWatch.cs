using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Networks;

namespace SwarmNet.Agent.Network;

/// <summary>
/// Finds out on which of its published ports a task takes clients of IPv6, and has that announced: until then, and for ever with a server that listens on IPv4 only,
/// entry nodes carry those to the IPv4 mesh. The kernel tells nobody of a new listener, so a task is looked at again and again, after pauses that grow from 0.1 s to 15 s,
/// until all its ports are found. What was found is not taken back.
/// </summary>
internal sealed class IPv6PortWatch : IAsyncDisposable
{
    private static readonly TimeSpan _firstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _maxPause = TimeSpan.FromSeconds(15);

    private readonly Dictionary<string, (ITimer Timer, TimeSpan Pause)> _waiting = new(StringComparer.Ordinal);
    private readonly TaskSandboxes _sandboxes;
    private readonly TimeProvider _time;
    private readonly RefreshLoop _looks;

    public IPv6PortWatch(NetworkGate gate, TaskSandboxes sandboxes, OverlayNetworks overlays, TimeProvider time, ILogger logger)
    {
        (_sandboxes, _time) = (sandboxes, time);
        _looks = new RefreshLoop(
            (taskId, cancellationToken) => gate.RunAsync(
                () =>
                {
                    Look(taskId);
                    overlays.RefreshStale();
                },
                cancellationToken),
            TimeSpan.Zero,
            logger,
            time);
    }

    /// <summary>Looks at a task now, and later again if there is more to find. The caller holds the gate.</summary>
    public void Look(string taskId)
    {
        var pause = _firstPause;
        if (_waiting.Remove(taskId, out var before))
        {
            before.Timer.Dispose();
            pause = before.Pause * 2 < _maxPause ? before.Pause * 2 : _maxPause;
        }

        if (!_sandboxes.TryGet(taskId, out var sandbox) || sandbox.ReturnPath is not { } path || sandbox.Endpoints.FirstOrDefault(e => e.ShowsSource) is not { Service: not null } ingress)
        {
            return;
        }

        var found = path.FindIPv6Ports().Select(port => ((byte)port.Protocol, port.Target)).ToHashSet();
        var known = ingress.Service.Ports;
        List<PublishedPort> ports = [.. known.Select(port => port with { AcceptsIPv6 = port.AcceptsIPv6 || found.Contains((port.Protocol, port.Target)) })];
        if (!ports.SequenceEqual(known))
        {
            ingress.Service = ingress.Service with { Ports = ports };
            _sandboxes.ChangeService(taskId, static _ => { });
        }

        if (ports.Exists(port => port is { Protocol: (byte)System.Net.Sockets.ProtocolType.Tcp, AcceptsIPv6: false }))
        {
            _waiting.Add(taskId, (_time.CreateTimer(_ => _looks.Request(taskId), null, pause, Timeout.InfiniteTimeSpan), pause));
        }
    }

    /// <summary>Without the gate.</summary>
    public async ValueTask DisposeAsync()
    {
        await _looks.DisposeAsync().ConfigureAwait(false);
        foreach (var (timer, _) in _waiting.Values)
        {
            await timer.DisposeAsync().ConfigureAwait(false);
        }
    }
}
