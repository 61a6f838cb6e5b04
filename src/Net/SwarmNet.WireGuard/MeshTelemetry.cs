using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.WireGuard.Paths;

namespace SwarmNet.WireGuard;

/// <summary>The log and the meter <c>SwarmNet.WireGuard</c> of one mesh. Its owner makes one call at a time.</summary>
internal sealed partial class MeshTelemetry : IDisposable
{
    private const string MeterName = "SwarmNet.WireGuard";

    /// <summary>Of a large mesh, only the oldest handshakes get a series.</summary>
    private const int MaxSeries = PathSelector.SmallMesh;

    private static readonly string[] _states = ["direct", "relayed", "down"];
    private static readonly Meter _shared = new(MeterName);

    private static readonly Counter<long> _changes =
        _shared.CreateCounter<long>("swarmnet.wireguard.path.changes", "{change}", "Changes of a peer's path, by the new state.");

    private static readonly Counter<long> _bytes =
        _shared.CreateCounter<long>("swarmnet.wireguard.io", "By", "WireGuard's messages, by path and direction.");

    private static readonly Counter<long> _relayed =
        _shared.CreateCounter<long>("swarmnet.wireguard.relayed", "By", "What this host has relayed between others.");

    private static readonly Counter<long> _restarts =
        _shared.CreateCounter<long>("swarmnet.wireguard.restarts", "{restart}", "Restarts of a wireguard-go that hung.");

    private readonly Meter _meter = new(MeterName);
    private readonly ILogger _logger;
    private Dictionary<ushort, IPEndPoint?> _logged = [];
    private volatile Dictionary<ushort, string> _names = [];
    private ulong? _relayedBefore;

    public MeshTelemetry(PeerMeshOptions options, Func<IReadOnlyList<PeerPath>> paths)
    {
        _logger = options.Logger ?? NullLogger.Instance;
        _meter.CreateObservableGauge("swarmnet.wireguard.paths", () => CountStates(paths()), "{peer}", "Peers by the state of their path.");
        _meter.CreateObservableGauge("swarmnet.wireguard.handshake.age", () => Ages(paths()), "s", "Time since a peer's last handshake.");
    }

    public static void Restarted(PeerMeshOptions options)
    {
        _restarts.Add(1);
        LogRestarted(options.Logger ?? NullLogger.Instance, options.HangTimeout.TotalSeconds);
    }

    /// <summary>Takes the members' names, and forgets those that have left.</summary>
    public void Keep(IReadOnlyCollection<PeerState> peers)
    {
        _names = peers.ToDictionary(static peer => peer.Member.Number, NameOf);
        _logged = _logged.Where(path => _names.ContainsKey(path.Key)).ToDictionary();
    }

    /// <returns>Whether the path differs from the last one. A peer starts as down.</returns>
    public bool NotePath(PeerState peer, PeerState? relay)
    {
        IPEndPoint? path = peer.IsUp ? peer.Endpoint : null;
        if (Equals(path, _logged.GetValueOrDefault(peer.Member.Number)))
        {
            return false;
        }

        _logged[peer.Member.Number] = path;
        _changes.Add(1, Tag("state", StateOf(path is not null, peer.IsRelayed)));
        (string name, string state) =
            (NameOf(peer), path is null ? "down" : relay is null ? $"direct to {path}" : $"relayed by {NameOf(relay)}");
        LogPath(_logger, name, state);
        return true;
    }

    /// <summary>What a peer has exchanged between two readings counts for the path that it has at the second.</summary>
    public void NoteTraffic(
        IEnumerable<PeerState> peers,
        Dictionary<WireGuardKey, WireGuardTraffic> before,
        Dictionary<WireGuardKey, WireGuardTraffic> now,
        ulong relayed)
    {
        foreach (PeerState peer in peers)
        {
            (WireGuardTraffic old, WireGuardTraffic traffic) = (before.GetValueOrDefault(peer.Key), now.GetValueOrDefault(peer.Key));
            KeyValuePair<string, object?> path = Tag("path", StateOf(isUp: true, peer.IsRelayed));
            _bytes.Add(Growth(old.SentBytes, traffic.SentBytes), path, Tag("network.io.direction", "transmit"));
            _bytes.Add(Growth(old.ReceivedBytes, traffic.ReceivedBytes), path, Tag("network.io.direction", "receive"));
        }

        _relayed.Add(Growth(_relayedBefore ?? relayed, relayed));
        _relayedBefore = relayed;

        // A counter that has fallen has started again.
        static long Growth(ulong old, ulong value) => (long)(value >= old ? value - old : value);
    }

    public void KeyChanged() => LogKeyChanged(_logger);

    public void Dispose() => _meter.Dispose();

    private static string NameOf(PeerState peer) => peer.Member.Name ?? $"{peer.Member.Number}";

    private static string StateOf(bool isUp, bool isRelayed) => _states[!isUp ? 2 : isRelayed ? 1 : 0];

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);

    private static IEnumerable<Measurement<int>> CountStates(IReadOnlyList<PeerPath> paths) => _states.Select(state =>
        new Measurement<int>(paths.Count(path => StateOf(path.IsUp != false, path.Relay is not null) == state), Tag("state", state)));

    private IEnumerable<Measurement<double>> Ages(IReadOnlyList<PeerPath> paths) => paths
        .Where(static path => path.LastHandshake is not null).OrderBy(static path => path.LastHandshake).Take(MaxSeries)
        .Select(path => new Measurement<double>(
            (DateTimeOffset.UtcNow - path.LastHandshake!.Value).TotalSeconds, Tag("peer", _names.GetValueOrDefault(path.Number, ""))));

    [LoggerMessage(3091, LogLevel.Information, "The WireGuard path to {Peer} is now {Path}")]
    private static partial void LogPath(ILogger logger, string peer, string path);

    [LoggerMessage(3092, LogLevel.Information, "WireGuard has changed to its next key")]
    private static partial void LogKeyChanged(ILogger logger);

    [LoggerMessage(3093, LogLevel.Warning, "wireguard-go has not answered for {Seconds} s, so it was killed and is started again")]
    private static partial void LogRestarted(ILogger logger, double seconds);
}
