using System.Diagnostics;
using System.Globalization;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Keeps published ports from filling a host's connection tracking table. Their ended connections expire after 10 s, and the outer flows
/// of tunnels after 1 s. All stay tracked, so the host's firewall works as before, and no setting changes.
/// </summary>
/// <remarks>The timeouts need CONFIG_NF_CONNTRACK_TIMEOUT. The rules outlive this object and its process. Not thread-safe.</remarks>
/// <param name="options">Those of the host's <see cref="RoutingMesh"/>. Nothing is made before <see cref="Repair"/>.</param>
public sealed class TrackingPolicy(RoutingMeshOptions options) : IDisposable
{
    /// <summary>Name of the table (family inet).</summary>
    public const string TableName = "swarmnet_tracking";

    /// <summary>The share of the table from which on <see cref="KeepReserve()"/> drops new flows to published ports.</summary>
    public const double MaxShare = 0.9;

    private static readonly (ushort State, string Setting)[] s_tcpStates =
    [
        (NfCtTimeoutState.TcpSynSent, "syn_sent"), (NfCtTimeoutState.TcpSynReceived, "syn_recv"),
        (NfCtTimeoutState.TcpEstablished, "established"), (NfCtTimeoutState.TcpFinWait, "fin_wait"),
        (NfCtTimeoutState.TcpCloseWait, "close_wait"), (NfCtTimeoutState.TcpLastAck, "last_ack"),
        (NfCtTimeoutState.TcpTimeWait, "time_wait"), (NfCtTimeoutState.TcpClose, "close"),
    ];

    private readonly NfTablesSocket _socket = NfTablesSocket.Open(options.Namespace);
    private List<(ushort State, uint Seconds)> _tcpSeconds = [];
    private bool _lacksTimeouts;
    private ushort? _tunnelPort;
    private ushort[]? _proxiedPorts;
    private long? _pausedAt;
    private int _evictable;
    private long _nextCensus;

    private ManagedNfTable Table => new(_socket, TrackingRules.Table, Define) { ReadsElements = false, Ignores = IsElement };

    /// <summary>Creates or repairs the table. It also applies changes of the host's own timeouts.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What somebody else has changed since the last call.</returns>
    /// <exception cref="NetlinkException">The kernel refuses the rules.</exception>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        List<(ushort, uint)> before = _tcpSeconds;
        _tcpSeconds = inspectOnly ? before : ReadTcpSeconds();
        try
        {
            List<Repair> repairs = Table.Repair(inspectOnly);
            return before.SequenceEqual(_tcpSeconds) ? repairs : [];
        }
        catch (NetlinkException e) when (!inspectOnly && !_lacksTimeouts && KernelSupport.IsUnsupported(e.Errno))
        {
            _lacksTimeouts = true;
            Table.Write();
            return [];
        }
    }

    /// <summary>Names the UDP port of the host's VXLAN tunnels.</summary>
    public void SetTunnelPort(ushort port)
    {
        _tunnelPort = port;
        if (Table.Exists)
        {
            _socket.Execute(TrackingRules.SetTunnelPort(new NfTablesBatch(), port));
        }
    }

    /// <summary>Names the <see cref="IPv6Mesh.ProxiedPorts"/>, whose connections end at this host. The same again cost nothing.</summary>
    public void SetProxiedPorts(IReadOnlyList<ushort> ports)
    {
        if (_proxiedPorts?.SequenceEqual(ports) != true && Table.Exists)
        {
            _socket.Execute(TrackingRules.SetProxiedPorts(new NfTablesBatch(), ports));
        }

        _proxiedPorts = [.. ports];
    }

    /// <summary>
    /// Drops new flows to published ports while the table is at least <see cref="MaxShare"/> full, so that the rest is left to the host.
    /// Call it again before clients can fill that rest. Without a call, the ports open again after 10 s.
    /// </summary>
    /// <returns>How full the table is. When it is nearly full, entries that the kernel would evict for a new one do not count.</returns>
    public TableUsage KeepReserve() => KeepReserve(capacity: null);

    /// <summary>Removes the table, whichever process made it.</summary>
    public void Delete() => Table.Delete();

    /// <summary>Closes the socket; the rules stay in force.</summary>
    public void Dispose() => _socket.Dispose();

    /// <summary>The kernel's limit is the same for all namespaces, so a test names a smaller one.</summary>
    internal TableUsage KeepReserve(int? capacity)
    {
        TableUsage usage = TableUsage.OfTracking(options.Namespace, _socket);
        usage = usage with { Capacity = capacity ?? usage.Capacity };
        if (usage.IsNearlyFull)
        {
            CountEvictable();
            usage = usage with { Count = Math.Max(0, _socket.Conntrack.GetCount() - _evictable) };
        }

        Pause(usage.Share >= MaxShare);
        return usage;
    }

    private static bool IsElement(NfDifference difference) => difference.Object == NfObjectKind.Element;

    /// <summary>
    /// A full table evicts flows without a completed handshake (early_drop), so a flood of SYNs must not close the ports. Listing also
    /// frees the expired entries. It happens at most once a second, and takes at most a tenth of the time.
    /// </summary>
    private void CountEvictable()
    {
        long start = Stopwatch.GetTimestamp();
        if (start >= _nextCensus)
        {
            var filter = new ConntrackFilter { StatusClear = ConntrackStatus.Assured };
            _evictable = _socket.Conntrack.SelectFlows(filter, static (in ConntrackFlowView _, out bool each) => each = true).Count;
            _nextCensus = start + Math.Max(Stopwatch.Frequency, 10 * (Stopwatch.GetTimestamp() - start));
        }
    }

    private void Pause(bool isWanted)
    {
        bool isFresh = _pausedAt is { } since && Stopwatch.GetElapsedTime(since) < TrackingRules.PauseLength / 4;
        if (isWanted ? !isFresh : _pausedAt is not null)
        {
            _socket.Execute(TrackingRules.SetPaused(new NfTablesBatch(), isWanted));
            _pausedAt = isWanted ? Stopwatch.GetTimestamp() : null;
        }
    }

    private NfTablesBatch Define()
    {
        NfTablesBatch batch = TrackingRules.Define(options.IngressInterface, _lacksTimeouts ? null : _tcpSeconds);
        TrackingRules.SetTunnelPort(batch, _tunnelPort);
        TrackingRules.SetProxiedPorts(batch, _proxiedPorts ?? []);
        return TrackingRules.SetPaused(batch, _pausedAt is not null);
    }

    /// <summary>The kernel copies the host's timeouts into a policy only once, so they are named here and compared.</summary>
    private List<(ushort, uint)> ReadTcpSeconds()
    {
        List<(ushort, uint)> all = [];
        foreach ((ushort state, string setting) in s_tcpStates)
        {
            string? text = HostSysctl.TryGet(options.Namespace, $"net.netfilter.nf_conntrack_tcp_timeout_{setting}");
            bool isKnown = uint.TryParse(text, CultureInfo.InvariantCulture, out uint seconds);
            if (state == NfCtTimeoutState.TcpTimeWait)
            {
                all.Add((state, isKnown ? Math.Min(seconds, TrackingRules.TimeWaitSeconds) : TrackingRules.TimeWaitSeconds));
            }
            else if (isKnown)
            {
                all.Add((state, seconds));
            }
        }

        return all;
    }
}
