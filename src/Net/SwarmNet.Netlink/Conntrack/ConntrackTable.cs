using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Netlink.Conntrack.ConntrackConstants;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>The flows that a namespace tracks (<c>linux/netfilter/nfnetlink_conntrack.h</c>), over a NETLINK_NETFILTER socket.</summary>
public static class ConntrackTable
{
    // Of the kernel's nf_internals.h, but part of what it takes.
    private const uint CTA_FILTER_F_CTA_IP_DST = 2;

    /// <summary>Number of flows of this namespace, all families and zones.</summary>
    public static uint Count(NetlinkSocket socket)
    {
        NetlinkWriter request = Begin(IPCTNL_MSG_CT_GET_STATS, NetlinkFlags.Ack);
        request.EndMessage();
        return socket.Query<uint>(request, TryParseCount, "count flows", ConntrackSchema.Of).FirstOrDefault();
    }

    /// <summary>All IPv4 and IPv6 flows, of all zones.</summary>
    public static List<ConntrackFlow> List(NetlinkSocket socket) => List(socket, default(ConntrackFilter));

    /// <summary>The flows that any of the filters matches.</summary>
    public static List<ConntrackFlow> List(NetlinkSocket socket, params ReadOnlySpan<ConntrackFilter> filters)
    {
        // A dump walks the hash table that all namespaces share, tens of milliseconds even for an empty one; the count is at hand.
        if (filters.IsEmpty || Count(socket) == 0)
        {
            return [];
        }

        ConntrackFilter[] wanted = filters.ToArray();
        NetlinkWriter request = ListRequest(ConntrackFilter.Common(filters));
        return socket.Query<ConntrackFlow>(request, Parse, "list flows", ConntrackSchema.Of);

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
    public static List<T> Select<T>(NetlinkSocket socket, ConntrackFilter filter, ConntrackSelector<T> selector)
        where T : struct
    {
        return Count(socket) == 0 ? [] : socket.Query<T>(ListRequest(filter), Parse, "list flows", ConntrackSchema.Of);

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
    public static int Delete(NetlinkSocket socket, params ReadOnlySpan<ConntrackFilter> filters) => Delete(socket, List(socket, filters));

    /// <summary>As the other, for flows that were listed: the table is not read again, and a flow that has taken the place of one of them since stays.</summary>
    public static int Delete(NetlinkSocket socket, List<ConntrackFlow> flows)
    {
        var batch = new NetlinkBatch(schema: ConntrackSchema.Of);
        foreach (ConntrackFlow flow in flows)
        {
            AddDelete(batch, flow);
        }

        if (batch.Count > 0)
        {
            socket.Execute(batch);
        }

        return batch.Count;
    }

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

    internal static void AddDelete(NetlinkBatch batch, in ConntrackFlow flow)
    {
        batch.Begin(MessageType(IPCTNL_MSG_CT_DELETE), NetlinkFlags.None, "delete flow", tolerated: Errno.ENOENT);
        batch.Reserve(NfTables.NfConstants.NfGenMsgLength)[0] = FamilyOf(flow.Original.Source);
        PutTuple(batch, CTA_TUPLE_ORIG, flow.Original);
        if (flow.Zone != 0)
        {
            batch.PutBigEndian(CTA_ZONE, flow.Zone);
        }

        if (flow.Id != 0)
        {
            // Not another flow that has taken the same tuple meanwhile.
            batch.PutBigEndian(CTA_ID, flow.Id);
        }

        batch.EndMessage();
    }

    internal static void PutTuple(NetlinkWriter writer, ushort type, in ConntrackTuple tuple)
    {
        bool ipv4 = tuple.Source.AddressFamily == AddressFamily.InterNetwork;
        int nest = writer.BeginNested(type);
        int ip = writer.BeginNested(CTA_TUPLE_IP);
        tuple.Source.TryWriteBytes(writer.PutSpan(ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC, ipv4 ? 4 : 16), out _);
        tuple.Destination.TryWriteBytes(writer.PutSpan(ipv4 ? CTA_IP_V4_DST : CTA_IP_V6_DST, ipv4 ? 4 : 16), out _);
        writer.EndNested(ip);
        int protocol = writer.BeginNested(CTA_TUPLE_PROTO);
        writer.Put(CTA_PROTO_NUM, tuple.Protocol);
        switch (tuple.Protocol)
        {
            case IPPROTO_ICMP:
                PutIcmp(writer, CTA_PROTO_ICMP_ID, CTA_PROTO_ICMP_TYPE, CTA_PROTO_ICMP_CODE, tuple);
                break;
            case IPPROTO_ICMPV6:
                PutIcmp(writer, CTA_PROTO_ICMPV6_ID, CTA_PROTO_ICMPV6_TYPE, CTA_PROTO_ICMPV6_CODE, tuple);
                break;
            default:
                writer.PutBigEndian(CTA_PROTO_SRC_PORT, tuple.SourcePort);
                writer.PutBigEndian(CTA_PROTO_DST_PORT, tuple.DestinationPort);
                break;
        }

        writer.EndNested(protocol);
        writer.EndNested(nest);
    }

    private static void PutIcmp(NetlinkWriter writer, ushort id, ushort type, ushort code, in ConntrackTuple tuple)
    {
        writer.PutBigEndian(id, tuple.SourcePort);
        writer.Put(type, (byte)(tuple.DestinationPort >> 8));
        writer.Put(code, (byte)tuple.DestinationPort);
    }

    private static byte FamilyOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork ? (byte)LibC.AF_INET : (byte)LibC.AF_INET6;

    private static NetlinkWriter Begin(byte message, NetlinkFlags flags, IPAddress? ofFamily = null)
    {
        var request = new NetlinkWriter(64);
        request.BeginMessage(MessageType(message), NetlinkFlags.Request | flags, NetlinkSocket.NextSequence());
        request.Reserve(NfTables.NfConstants.NfGenMsgLength)[0] = ofFamily is null ? (byte)0 : FamilyOf(ofFamily);
        return request;
    }
}
