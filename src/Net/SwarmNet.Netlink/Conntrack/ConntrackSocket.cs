using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;
using static SwarmNet.Netlink.Conntrack.ConntrackConstants;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>
/// The flows that one namespace tracks (conntrack(8), <c>linux/netfilter/nfnetlink_conntrack.h</c>). Changes go through a
/// <see cref="ConntrackBatch"/>; listings are values. Thread-safe; calls block until the kernel has answered.
/// </summary>
public sealed class ConntrackSocket : IDisposable
{
    // Of the kernel's nf_internals.h, but part of what it takes.
    private const uint CTA_FILTER_F_CTA_IP_DST = 2;

    private readonly NetlinkSocket _socket;

    internal ConntrackSocket(NetlinkSocket socket) => _socket = socket;

    /// <summary>Opens a socket in <paramref name="ns"/>, or in the namespace of the process.</summary>
    public static ConntrackSocket Open(NetworkNamespace? ns = null) => new(NetlinkSocket.Open(NETLINK_NETFILTER, ns));

    /// <summary>Sends all changes; throws the first refusal as <see cref="NetlinkException"/> after trying all.</summary>
    public void Execute(ConntrackBatch batch) => _socket.Execute(batch);

    /// <summary>Sends all changes; true when none was refused, else see <see cref="NetlinkBatch.Failures"/>.</summary>
    public bool TryExecute(ConntrackBatch batch) => _socket.TryExecute(batch);

    /// <summary>Number of flows of this namespace, all families and zones.</summary>
    public uint GetCount()
    {
        NetlinkWriter request = Begin(IPCTNL_MSG_CT_GET_STATS, NetlinkFlags.Ack);
        request.EndMessage();
        return _socket.Query<uint>(request, TryParseCount, "count flows", ConntrackSchema.Of).FirstOrDefault();
    }

    /// <summary>The flow that has this tuple in either direction, without a walk through the table; null when there is none.</summary>
    public ConntrackFlow? FindFlow(in ConntrackTuple tuple, ushort zone = 0)
    {
        ConntrackBatch.RequireOneFamily(tuple, tuple);
        NetlinkWriter request = Begin(IPCTNL_MSG_CT_GET, NetlinkFlags.Ack, tuple.Source);
        ConntrackBatch.PutKey(request, tuple, zone);
        request.EndMessage();
        try
        {
            return _socket.Query<ConntrackEvent>(request, ConntrackEvent.TryParse, "get flow", ConntrackSchema.Of) is [var found] ? found.Flow : null;
        }
        catch (NetlinkException e) when (e.Errno == Errno.ENOENT)
        {
            return null;
        }
    }

    /// <summary>All IPv4 and IPv6 flows, of all zones.</summary>
    public IReadOnlyList<ConntrackFlow> GetFlows() => GetFlows(default(ConntrackFilter));

    /// <summary>The flows that any of the filters matches.</summary>
    public IReadOnlyList<ConntrackFlow> GetFlows(params ReadOnlySpan<ConntrackFilter> filters)
    {
        // A dump walks the hash table that all namespaces share, tens of milliseconds even for an empty one; the count is at hand.
        if (filters.IsEmpty || GetCount() == 0)
        {
            return [];
        }

        ConntrackFilter[] wanted = filters.ToArray();
        NetlinkWriter request = ListRequest(ConntrackFilter.Common(filters));
        return _socket.Query<ConntrackFlow>(request, Parse, "list flows", ConntrackSchema.Of);

        bool Parse(in NetlinkMessage message, out ConntrackFlow flow)
        {
            if (ConntrackFlowView.TryCreate(message, out ConntrackFlowView view))
            {
                foreach (ref readonly ConntrackFilter filter in wanted.AsSpan())
                {
                    if (filter.Matches(view))
                    {
                        flow = view.ToFlow();
                        return true;
                    }
                }
            }

            flow = default;
            return false;
        }
    }

    /// <summary>What <paramref name="selector"/> takes of the flows that the filter matches. Nothing is allocated for a flow but its place in the list.</summary>
    public IReadOnlyList<T> SelectFlows<T>(ConntrackFilter filter, ConntrackSelector<T> selector)
        where T : struct
    {
        return GetCount() == 0 ? [] : _socket.Query<T>(ListRequest(filter), Parse, "list flows", ConntrackSchema.Of);

        bool Parse(in NetlinkMessage message, out T value)
        {
            value = default;
            return ConntrackFlowView.TryCreate(message, out ConntrackFlowView view) && filter.Matches(view) && selector(view, out value);
        }
    }

    /// <summary>
    /// Forgets the flows that any of the filters matches and returns how many. The next packet of such a flow is a first packet
    /// again, so it is translated by the rules of that moment. Flows that end meanwhile are no error.
    /// </summary>
    public int DeleteFlows(params ReadOnlySpan<ConntrackFilter> filters) => DeleteFlows(GetFlows(filters));

    /// <summary>As the other, for flows that were listed: the table is not read again, and a flow that has taken the place of one of them since stays.</summary>
    public int DeleteFlows(IEnumerable<ConntrackFlow> flows)
    {
        var batch = new ConntrackBatch();
        foreach (ConntrackFlow flow in flows)
        {
            batch.DeleteFlow(flow);
        }

        if (batch.Count > 0)
        {
            _socket.Execute(batch);
        }

        return batch.Count;
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    /// <summary>
    /// Asks for the flows that a filter matches, as far as the kernel can tell them from others. Kernels ignore what they do not know, so the answers are to be
    /// compared again.
    /// </summary>
    internal static NetlinkWriter ListRequest(in ConntrackFilter filter)
    {
        NetlinkWriter request = Begin(IPCTNL_MSG_CT_GET, NetlinkFlags.Dump, filter.OriginalDestination);
        if (filter.Mark is { } mark)
        {
            uint mask = filter.MarkMask ?? uint.MaxValue;
            request.PutBigEndian(CTA_MARK, mark & mask);
            request.PutBigEndian(CTA_MARK_MASK, mask);
        }

        if ((filter.StatusSet | filter.StatusClear) != 0)
        {
            request.PutBigEndian(CTA_STATUS, filter.StatusSet);
            request.PutBigEndian(CTA_STATUS_MASK, filter.StatusSet | filter.StatusClear);
        }

        // Of IPv6 the family alone: kernels before the end of 2026 leave out the very address that is asked for.
        if (filter.OriginalDestination is { AddressFamily: AddressFamily.InterNetwork } destination)
        {
            int tuple = request.BeginNested(CTA_TUPLE_ORIG);
            int ip = request.BeginNested(CTA_TUPLE_IP);
            destination.TryWriteBytes(request.PutSpan(CTA_IP_V4_DST, 4), out _);
            request.EndNested(ip);
            request.EndNested(tuple);
            int flags = request.BeginNested(CTA_FILTER);
            request.Put(CTA_FILTER_ORIG_FLAGS, CTA_FILTER_F_CTA_IP_DST);
            request.EndNested(flags);
        }

        request.EndMessage();
        return request;
    }

    internal static bool TryParseCount(in NetlinkMessage message, out uint count)
    {
        count = 0;
        if (message.Type != MessageType(IPCTNL_MSG_CT_GET_STATS) || !message.Attributes(NfTables.NfConstants.NfGenMsgLength).TryFind(CTA_STATS_GLOBAL_ENTRIES, out NetlinkAttribute entries)
            || entries.Value.Length != 4)
        {
            return false;
        }

        count = entries.UInt32BigEndian;
        return true;
    }

    private static NetlinkWriter Begin(byte message, NetlinkFlags flags, IPAddress? ofFamily = null)
    {
        var request = new NetlinkWriter(64);
        request.BeginMessage(MessageType(message), NetlinkFlags.Request | flags, NetlinkSocket.NextSequence());
        request.Reserve(NfTables.NfConstants.NfGenMsgLength)[0] = ofFamily is null ? (byte)0 : ConntrackBatch.FamilyOf(ofFamily);
        return request;
    }
}
