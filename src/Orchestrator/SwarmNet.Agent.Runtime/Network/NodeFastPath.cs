using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine;
using SwarmNet.Engine.Networks;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Agent.Network;

/// <summary>
/// Puts a node's unencrypted networks on the fast path, in the background: no task waits for the self-test, and until it has passed the
/// kernel's path carries the traffic.
/// </summary>
internal sealed partial class NodeFastPath : IAsyncDisposable
{
    private static readonly TimeSpan _readingInterval = TimeSpan.FromMinutes(1);

    private readonly NodeNetworkOptions _options;
    private readonly TimeProvider _time;
    private readonly NetworkGate _gate;
    private readonly OverlayNetworks _overlays;
    private readonly HostEdge _edge;
    private readonly ILogger _logger;
    private readonly RefreshLoop _loop;
    private readonly Meter _meter = new(AgentTelemetry.MeterName);
    private readonly ConcurrentDictionary<string, OverlayNetwork> _byName = new(StringComparer.Ordinal);
    private volatile FastPath? _path;
    private string? _link;

    // The status describes the traffic since the older of the last two readings.
    private volatile FastPathStatistics? _older;
    private (FastPathStatistics? Statistics, long Time) _newer;
    private volatile FastPathStatus _status = FastPathStatus.Unused;

    public NodeFastPath(
        NodeNetworkOptions options, NetworkGate gate, OverlayNetworks overlays, HostEdge edge, TimeProvider time, ILogger logger)
    {
        (_options, _gate, _overlays, _edge, _time, _logger) = (options, gate, overlays, edge, time, logger);
        _loop = new RefreshLoop(ApplyAsync, TimeSpan.FromMilliseconds(10), logger);
        overlays.Opened += _loop.Request;
        _meter.CreateObservableGauge("swarmnet.overlay.fast_path.on", () => _status.IsOn ? 1 : 0, null, "Whether the fast path is in use.");
        new Observation<FastPathCounts>(_meter, ReadCounts).Counter(
            "swarmnet.overlay.fast_path.packets",
            "{packet}",
            "Tunnel packets that took the fast path.",
            (counts => counts.Received, new Tag("network.io.direction", "receive")),
            (counts => counts.Sent, new Tag("network.io.direction", "transmit")));
    }

    public FastPathStatus Status => !_options.UsesFastPath ? FastPathStatus.TurnedOff
        : (_older, _path?.Statistics) is (var before, { } now) ? _status with { Traffic = FastPathStatus.Describe(before, now) }
        : _status;

    /// <summary>Compares the host's part; each network compares its own. Under the gate.</summary>
    public IReadOnlyList<Repair> Repair(bool inspectOnly)
    {
        var repairs = _path?.Repair(inspectOnly) ?? [];
        _status = _path is null ? _status : FastPathStatus.On(_path.Uplink);
        if (_time.GetElapsedTime(_newer.Time) >= _readingInterval)
        {
            _older = _newer.Statistics;
            _newer = (_path?.Statistics, _time.GetTimestamp());
        }

        return repairs;
    }

    /// <summary>Names the link that carries the tunnels in place of the uplink; null for none. Under the gate.</summary>
    public void UseLink(string? link)
    {
        _link = link;
        try
        {
            _path?.UseUplink(link, _options.AdvertisedTunnelAddress);
            _status = _path is null ? _status : FastPathStatus.On(_path.Uplink);
        }
        catch (OverlayException e)
        {
            // The kernel's path carries the traffic, and the next repair tries again.
            LogUnavailable(e.Message);
        }
    }

    /// <summary>The node has no network any more. Under the gate.</summary>
    public void Close()
    {
        _edge.PortKernel.UseFastPath(null);
        _path?.Dispose();
        (_path, _status, _older, _newer) = (null, FastPathStatus.Unused, null, default);
    }

    /// <summary>Call it before the networks are disposed, and <see cref="Close"/> after.</summary>
    public async ValueTask DisposeAsync()
    {
        _meter.Dispose();
        await _loop.DisposeAsync().ConfigureAwait(false);
    }

    private Task ApplyAsync(string networkId, CancellationToken cancellationToken)
    {
        var obstacle = _options.UsesFastPath ? FastPath.WhyNot : null;
        return _gate.RunAsync(
            () =>
            {
                if (_overlays.TryGet(networkId, out var network))
                {
                    var path = _options.UsesFastPath ? Open(network.Overlay.Options.Port, obstacle) : null;
                    network.Overlay.UseFastPath(network.Parameters.IsEncrypted ? null : path);
                    if (network.Parameters.IsIngress)
                    {
                        _edge.PortKernel.UseFastPath(network.Parameters.IsEncrypted ? null : path);
                    }

                    if (_path is null)
                    {
                        FastPath.RemoveAbandoned(OptionsFor(network.Overlay.Options.Port));
                    }

                    _byName.Clear();
                    foreach (var other in _overlays.All)
                    {
                        _byName[other.Parameters.Name] = other.Overlay;
                    }
                }
            },
            cancellationToken);
    }

    private FastPath? Open(ushort port, string? obstacle)
    {
        try
        {
            if (obstacle is null)
            {
                if (_path is null)
                {
                    _path = FastPath.Open(OptionsFor(port));
                    UseLink(_link);
                }

                return _path.Options.Port == port ? _path : null;
            }
        }
        catch (OverlayException e)
        {
            obstacle = e.Message.TrimEnd('.');
        }

        if (_status == FastPathStatus.Unused)
        {
            LogUnavailable(obstacle);
        }

        _status = FastPathStatus.Unavailable(obstacle);
        return null;
    }

    private FastPathOptions OptionsFor(ushort port) => new() { LocalVtep = _options.TunnelAddress, Port = port };

    /// <summary>A network that has been removed has no counts.</summary>
    private List<(FastPathCounts, Tag[])> ReadCounts() =>
    [
        .. from network in _byName
           let counts = network.Value.FastPathCounts
           where counts is not null
           select (counts.Value, new[] { new Tag("swarm.network.name", network.Key) }),
    ];

    [LoggerMessage(3070, LogLevel.Information, "Overlay traffic takes the kernel's path, not the fast path: {Reason}")]
    private partial void LogUnavailable(string reason);
}
