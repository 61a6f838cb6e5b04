using System.Diagnostics;
using System.Globalization;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Keeps published ports from filling a host's connection tracking table. The outer flows of tunnels expire after 1 s. Under a load that
/// would fill the table, ended connections expire after 10 s. All stay tracked, so the host's firewall works, and no setting changes.
/// </summary>
/// <remarks>The timeouts need CONFIG_NF_CONNTRACK_TIMEOUT. The rules outlive this object and its process. Not thread-safe.</remarks>
/// <param name="options">Those of the host's <see cref="RoutingMesh"/>. Nothing is made before <see cref="Repair"/>.</param>
public sealed class TrackingPolicy(RoutingMeshOptions options) : IDisposable
{
    /// <summary>Name of the table (family inet).</summary>
    public const string TableName = "swarmnet_tracking";

    /// <summary>Name of the table (family inet) that a busy host has, so that only connections that both sides have closed end.</summary>
    public const string ClosingTableName = "swarmnet_closing";

    /// <summary>The share of the table from which on <see cref="KeepReserve()"/> drops new flows to published ports.</summary>
    public const double MaxShare = 0.9;

    private const uint DefaultTimeWait = 120;

    // A connection keeps the timeouts with which it began, so it may need the closing table after the load has passed.
    private static readonly TimeSpan s_closingLength = TimeSpan.FromHours(1);

    private static readonly (ushort State, string Setting)[] s_tcpStates =
    [
        (NfCtTimeoutState.TcpSynSent, "syn_sent"), (NfCtTimeoutState.TcpSynReceived, "syn_recv"),
        (NfCtTimeoutState.TcpEstablished, "established"), (NfCtTimeoutState.TcpFinWait, "fin_wait"),
        (NfCtTimeoutState.TcpCloseWait, "close_wait"), (NfCtTimeoutState.TcpLastAck, "last_ack"),
        (NfCtTimeoutState.TcpTimeWait, "time_wait"), (NfCtTimeoutState.TcpClose, "close"),
    ];

    private readonly NfTablesSocket _socket = NfTablesSocket.Open(options.Namespace);
    private readonly TrackingLoad _load = new();
    private List<(ushort State, uint Seconds)> _tcpSeconds = [];
    private uint _hostTimeWait = DefaultTimeWait;
    private NfLimit _overload = new(1);
    private long? _busyAt;
    private long? _closingAt;
    private bool _lacksTimeouts;
    private ushort? _tunnelPort;
    private ushort[]? _proxiedPorts;
    private long? _pausedAt;
    private int _evictable;
    private long _nextCensus;

    private ManagedNfTable Table => new(_socket, TrackingRules.Table, Define) { ReadsElements = false, Ignores = IsElement };

    private ManagedNfTable Closing =>
        new(_socket, RepeatedFinRules.Table, RepeatedFinRules.Define) { ReadsElements = false, Ignores = IsElement };

    /// <summary>Reads what is in force on a host, whichever process keeps its policy.</summary>
    /// <param name="host">Null is the namespace of this process.</param>
    public static TimeWaitMode ReadTimeWait(NetworkNamespace? host)
    {
        using var socket = NfTablesSocket.Open(host);
        try
        {
            return socket.GetElements(TrackingRules.Table, BusyFlag.Name).Count > 0 ? TimeWaitMode.Shortened : TimeWaitMode.Host;
        }
        catch (NetlinkException e) when (e.Errno == Errno.ENOENT)
        {
            return socket.FindTable(TrackingRules.Table) is null ? TimeWaitMode.Host : TimeWaitMode.Unsupported;
        }
    }

    /// <summary>Creates or repairs the table. It also applies changes of the host's own timeouts.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What somebody else has changed since the last call.</returns>
    /// <exception cref="NetlinkException">The kernel refuses the rules.</exception>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        (List<(ushort, uint)> before, NfLimit overload) = (_tcpSeconds, _overload);
        if (!inspectOnly)
        {
            _tcpSeconds = ReadTcpSeconds();
            _overload = ReadOverload();
            RepairClosing();
        }

        try
        {
            List<Repair> repairs = Table.Repair(inspectOnly);
            _busyAt = repairs.Count > 0 ? null : _busyAt;
            return before.SequenceEqual(_tcpSeconds) && overload == _overload ? repairs : [];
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
    /// It also shortens TIME-WAIT once the rate of connections would take half of the free entries. Without calls, the rules do that later,
    /// by the table's size alone, and not for ports with timeouts of their own.
    /// </summary>
    /// <returns>How full the table is. When it is nearly full, entries that the kernel would evict for a new one do not count.</returns>
    public TableUsage KeepReserve() => KeepReserve(capacity: null);

    /// <summary>Removes the table, whichever process made it.</summary>
    public void Delete()
    {
        Table.Delete();
        Closing.Delete();
    }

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
        FollowLoad(usage);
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

    private void FollowLoad(TableUsage usage)
    {
        if (_lacksTimeouts || _hostTimeWait <= TrackingRules.TimeWaitSeconds || CountConnections() is not { } connections)
        {
            return;
        }

        TimeSpan flagAge = _busyAt is { } since ? Stopwatch.GetElapsedTime(since) : TimeSpan.MaxValue;
        bool isHigh = _load.IsHigh(Stopwatch.GetElapsedTime(0).TotalSeconds, connections, usage, _hostTimeWait, flagAge < BusyFlag.Length);
        if (!isHigh || flagAge < BusyFlag.Length / 3)
        {
            return;
        }

        _closingAt = Stopwatch.GetTimestamp();
        RepairClosing();
        _socket.Execute(BusyFlag.Raise(TrackingRules.Table));
        _busyAt = Stopwatch.GetTimestamp();
        foreach (NfFamily family in (ReadOnlySpan<NfFamily>)[NfFamily.Ip, NfFamily.Ip6])
        {
            // A mesh has the flag only if a port has timeouts of its own.
            _ = _socket.TryExecute(BusyFlag.Raise(new NfTable(family, RoutingMesh.TableName)));
        }
    }

    /// <summary>The table costs every packet two chains, so only a host that has been busy lately has it.</summary>
    private void RepairClosing()
    {
        _closingAt ??= Closing.Exists ? Stopwatch.GetTimestamp() : null;
        if (_closingAt is not { } since)
        {
            return;
        }

        if (Stopwatch.GetElapsedTime(since) > s_closingLength)
        {
            Closing.Delete();
            _closingAt = null;
        }
        else if (NfTablesProbe.Capabilities.WhyNot(NfFeature.PayloadWrite) is null)
        {
            Closing.Repair();
        }
    }

    /// <summary>Null while the table is missing.</summary>
    private ulong? CountConnections() =>
        _socket.GetObjects(TrackingRules.Table).Select(entry => entry.Object).OfType<NfObject.Counter>().FirstOrDefault()?.Packets;

    /// <summary>An eighth of the table at once, and then the rate that <see cref="TrackingLoad"/> allows in an empty table.</summary>
    private NfLimit ReadOverload()
    {
        long capacity = TableUsage.CapacityOfTracking(options.Namespace) is > 0 and var limit ? limit : int.MaxValue;
        double rate = capacity * MaxShare * TrackingLoad.ShareOfRoom / Math.Max(1, _hostTimeWait);
        return new NfLimit((ulong)Math.Ceiling(rate)) { Burst = (uint)(capacity / 8) + 1, Over = true };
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
        NfTablesBatch batch = TrackingRules.Define(options.IngressInterface, _lacksTimeouts ? null : _tcpSeconds, _overload);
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
                _hostTimeWait = isKnown ? seconds : DefaultTimeWait;
                all.Add((state, Math.Min(_hostTimeWait, TrackingRules.TimeWaitSeconds)));
            }
            else if (isKnown)
            {
                all.Add((state, seconds));
            }
        }

        return all;
    }
}
