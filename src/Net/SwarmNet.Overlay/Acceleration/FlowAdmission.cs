using System.Buffers.Binary;
using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// Copies the translation of connections from connection tracking into the <see cref="FlowTable"/>, and keeps connection tracking from
/// drawing wrong conclusions from the sample that it then sees. Not thread-safe.
/// </summary>
/// <remarks>
/// Connection tracking is told to accept segments outside the window, and so stops following the connection. If the last segment that it
/// understood was unacknowledged, repeated or closed the window, it keeps the short timeout for that (nf_conntrack_tcp_packet). So a
/// connection that falls idle is given the timeout of an established one again.
/// </remarks>
internal sealed class FlowAdmission(FlowTable table, NetworkNamespace? host) : IDisposable
{
    private const byte Tcp = 6, Established = 3;

    // Connection tracking may have forgotten an idle connection. It is asked once in so many sweeps.
    private const int SweepsPerCheck = 60;

    private readonly ConntrackSocket _conntrack = ConntrackSocket.Open(host);

    // By the key of their replies.
    private readonly Dictionary<FlowTable.Key, Connection> _connections = [];
    private int _sweeps;

    public int Count => _connections.Count;

    /// <summary>The connection of a reply, if it is established and only its destination is translated.</summary>
    public ConntrackFlow? Find(FlowTable.Key reply)
    {
        var tuple = new ConntrackTuple(
            Tcp, new IPAddress(reply.Source), new IPAddress(reply.Destination), Swap(reply.SourcePort), Swap(reply.DestinationPort));
        return _conntrack.FindFlow(tuple) is { } flow && Suits(flow) ? flow : null;
    }

    /// <summary>The connections that an earlier process may have admitted.</summary>
    public IReadOnlyList<ConntrackFlow> FindAbandoned() => _conntrack.SelectFlows(
        new ConntrackFilter { Protocol = Tcp, StatusSet = ConntrackStatus.DestinationNat },
        static (in ConntrackFlowView view, out ConntrackFlow flow) =>
        {
            flow = view.IgnoresTcpWindow ? view.ToFlow() : default;
            return Suits(flow) && flow.Original.Source.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork;
        });

    /// <summary>Whether the table has the connection of this reply.</summary>
    public bool Has(FlowTable.Key reply) => _connections.ContainsKey(reply) && table.Flows.TryGetValue(reply, out _);

    /// <summary>Enters a connection, in place of an idle one if the table is full. Without room it stays on the kernel's path.</summary>
    public void Admit(ConntrackFlow flow, int clientLink, int ingressLink, MacAddress ingressMac)
    {
        (FlowTable.Key request, FlowTable.Key reply) = (KeyOf(flow.Original, isReply: false), KeyOf(flow.Reply, isReply: true));
        Remove(reply);
        if (Count == FlowTable.MaxConnections)
        {
            Remove(_connections.FirstOrDefault(static connection => connection.Value.IsIdle).Key);
        }

        if (Count < FlowTable.MaxConnections)
        {
            Span<byte> mac = stackalloc byte[6];
            ingressMac.WriteTo(mac);
            StopWindowTracking(flow);
            _connections.Add(reply, new Connection(request));
            table.Flows[reply] = new(0, request.Destination, request.DestinationPort, 0, ingressLink, 0, 0);
            table.Flows[request] = new(0, reply.Source, reply.SourcePort, 0, clientLink, ingressLink, BitConverter.ToUInt32(mac[2..]));

            // Another connection may have taken these ports before the entries were there for its SYN to remove.
            if (Find(reply)?.Id != flow.Id)
            {
                Remove(reply);
            }
        }
    }

    /// <summary>Also makes connection tracking forget the acknowledgements by which it judges resets.</summary>
    public void StopWindowTracking(ConntrackFlow flow, uint? timeoutSeconds = null)
    {
        var batch = new ConntrackBatch(256).UpdateFlow(flow, new() { StopsWindowTracking = true, TimeoutSeconds = timeoutSeconds });
        if (!_conntrack.TryExecute(batch) && batch.Failures[0] is { Errno: not Errno.ENOENT } failure)
        {
            throw failure;
        }
    }

    /// <summary>Forgets closed connections, and restores the timeout of those that have been idle since the last sweep.</summary>
    public void Sweep()
    {
        bool checksIdle = ++_sweeps % SweepsPerCheck == 0;
        Lazy<uint?> timeout = new(EstablishedTimeout);
        foreach ((FlowTable.Key reply, Connection connection) in _connections)
        {
            if (!table.Flows.TryGetValue(reply, out FlowTable.Flow back) || !table.Flows.TryGetValue(connection.Request, out var forth))
            {
                Remove(reply);
            }
            else if (Math.Max(back.LeaseEnd, forth.LeaseEnd) is var leaseEnd && leaseEnd != connection.LeaseEnd)
            {
                (connection.LeaseEnd, connection.IsIdle) = (leaseEnd, false);
            }
            else if (connection.IsIdle ? checksIdle && Find(reply) is null : !(connection.IsIdle = TryRestoreTimeout(reply, timeout.Value)))
            {
                Remove(reply);
            }
        }
    }

    /// <summary>Gives every connection back to the kernel's path.</summary>
    public void ReleaseAll()
    {
        uint? timeout = Count == 0 ? null : EstablishedTimeout();
        foreach ((FlowTable.Key reply, Connection connection) in _connections)
        {
            _ = Remove(reply) && !connection.IsIdle && TryRestoreTimeout(reply, timeout);
        }
    }

    public void Dispose() => _conntrack.Dispose();

    /// <summary>The kernel's flow table has only established connections, and older kernels do not report their state.</summary>
    private static bool Suits(in ConntrackFlow flow) => (flow.TcpState == Established || (flow.Status & ConntrackStatus.Offloaded) != 0)
        && (flow.Status & (ConntrackStatus.DestinationNat | ConntrackStatus.SourceNat | ConntrackStatus.Assured))
            == (ConntrackStatus.DestinationNat | ConntrackStatus.Assured);

    private static ushort Swap(ushort port) => BinaryPrimitives.ReverseEndianness(port);

    private static FlowTable.Key KeyOf(in ConntrackTuple tuple, bool isReply) => new(
        BitConverter.ToUInt32(tuple.Source.GetAddressBytes()),
        BitConverter.ToUInt32(tuple.Destination.GetAddressBytes()),
        Swap(tuple.SourcePort),
        Swap(tuple.DestinationPort),
        isReply ? 1u : 0u);

    /// <returns>Whether the connection was still in the table.</returns>
    private bool Remove(FlowTable.Key reply) =>
        _connections.Remove(reply, out Connection? connection) && !table.Flows.Descriptor.IsClosed
        && (table.Flows.Remove(connection.Request) | table.Flows.Remove(reply));

    private uint? EstablishedTimeout() =>
        uint.TryParse(HostSysctl.TryGet(host, "net/netfilter/nf_conntrack_tcp_timeout_established"), out uint seconds) ? seconds : null;

    private bool TryRestoreTimeout(FlowTable.Key reply, uint? seconds)
    {
        if (Find(reply) is not { } flow)
        {
            return false;
        }

        // The kernel's flow table keeps the timeouts of its own flows.
        StopWindowTracking(flow, (flow.Status & ConntrackStatus.Offloaded) == 0 ? seconds : null);
        return true;
    }

    private sealed class Connection(FlowTable.Key request)
    {
        public FlowTable.Key Request => request;

        /// <summary>As of the last sweep.</summary>
        public ulong LeaseEnd { get; set; }

        public bool IsIdle { get; set; }
    }
}
