using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Netlink.Conntrack.ConntrackConstants;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>
/// Changes of flows, sent together by <see cref="ConntrackSocket.Execute"/>. They are not a transaction: each takes effect on its own, in
/// order. Reusable after <see cref="NetlinkBatch.Clear"/>, not thread-safe.
/// </summary>
/// <param name="capacityBytes">Room before the first growth.</param>
public sealed class ConntrackBatch(int capacityBytes = 4096) : NetlinkBatch(capacityBytes, ConntrackSchema.Of)
{
    private const uint Settable = ConntrackStatus.SeenReply | ConntrackStatus.Assured | ConntrackStatus.FixedTimeout;

    /// <summary>
    /// Makes a flow (<c>conntrack -I</c>), for example one that was listed elsewhere; EEXIST when one has either of its tuples. Where
    /// <see cref="ConntrackFlow.Reply"/> is not the reverse of the original direction, its packets are translated accordingly, as long as the
    /// namespace has a chain of type nat. TCP's windows are not known, so they are not checked. Id, counters, and bits of the status other than
    /// those of <see cref="ConntrackChange.StatusSet"/> are the kernel's to give.
    /// </summary>
    public ConntrackBatch AddFlow(in ConntrackFlow flow)
    {
        RequireOneFamily(flow.Original, flow.Reply);
        RequireTcp(flow, flow.TcpState);
        if (flow.TimeoutSeconds == 0)
        {
            throw new ArgumentException("A flow with a timeout of 0 would be gone at once: give it TimeoutSeconds.", nameof(flow));
        }

        // The kernel translates only what it has chosen itself: it gets the plain answer, and a choice of one address and port.
        (ConntrackTuple plain, ConntrackTuple reply) = (flow.Original.Reverse(), flow.Reply);
        BeginFlow(IPCTNL_MSG_CT_NEW, NetlinkFlags.Create | NetlinkFlags.Exclusive, "add flow", flow);
        PutTuple(this, CTA_TUPLE_REPLY, plain);
        if (plain.IsIcmp)
        {
            PutNat(CTA_NAT_DST, (plain.Source, 0), (reply.Source, 0));
            PutNat(CTA_NAT_SRC, (plain.Destination, plain.SourcePort), (reply.Destination, reply.SourcePort));
        }
        else
        {
            PutNat(CTA_NAT_DST, (plain.Source, plain.SourcePort), (reply.Source, reply.SourcePort));
            PutNat(CTA_NAT_SRC, (plain.Destination, plain.DestinationPort), (reply.Destination, reply.DestinationPort));
        }

        PutBigEndian(CTA_TIMEOUT, flow.TimeoutSeconds);
        PutBigEndian(CTA_STATUS, (flow.Status & Settable) | ConntrackStatus.Confirmed);
        PutBigEndian(CTA_MARK, flow.Mark);
        PutTcpState(flow.TcpState, liberal: flow.TcpState is not null);
        EndMessage();
        return this;
    }

    /// <summary>Changes the flow that has the original direction and zone of this one (<c>conntrack -U</c>); ENOENT when there is none.</summary>
    public ConntrackBatch UpdateFlow(in ConntrackFlow flow, in ConntrackChange change)
    {
        RequireOneFamily(flow.Original, flow.Original);
        RequireTcp(flow, change.TcpState);
        if ((change.StatusSet & ~Settable) != 0 || change is { Mark: null, MarkMask: not null })
        {
            throw new ArgumentException("Of a status only SeenReply, Assured and FixedTimeout can be set, and a MarkMask needs a Mark.", nameof(change));
        }

        BeginFlow(IPCTNL_MSG_CT_NEW, NetlinkFlags.None, "update flow", flow);
        if (change.Mark is { } mark)
        {
            uint mask = change.MarkMask ?? uint.MaxValue;
            PutBigEndian(CTA_MARK, mark & mask);
            PutBigEndian(CTA_MARK_MASK, mask);
        }

        if (change.TimeoutSeconds is { } timeout)
        {
            PutBigEndian(CTA_TIMEOUT, timeout);
        }

        if (change.StatusSet != 0)
        {
            PutBigEndian(CTA_STATUS, flow.Status | change.StatusSet | ConntrackStatus.Confirmed);
        }

        PutTcpState(change.TcpState, liberal: change.StopsWindowTracking);
        EndMessage();
        return this;
    }

    /// <summary>
    /// Forgets a flow. One that has ended is no error. Another that has taken its original tuple since it was listed stays if it has
    /// another id, or if the listed flow was translated and the new one is translated differently.
    /// </summary>
    public ConntrackBatch DeleteFlow(in ConntrackFlow flow)
    {
        RequireOneFamily(flow.Original, flow.Original);

        // The id is a hash of the original tuple and the entry's address (nf_ct_get_id), so a connection that reuses the ports of one
        // in TIME_WAIT usually inherits it. Only the reply tuple shows that it leads to another backend.
        bool byReply = flow.Id != 0 && (flow.Status & ConntrackStatus.Confirmed) != 0
            && flow.Reply.Source?.AddressFamily == flow.Original.Source.AddressFamily && flow.Reply != flow.Original.Reverse();
        BeginFlow(IPCTNL_MSG_CT_DELETE, NetlinkFlags.None, "delete flow", flow, tolerated: Errno.ENOENT, byReply);
        if (flow.Id != 0)
        {
            // Not another flow that has taken the same tuple meanwhile.
            PutBigEndian(CTA_ID, flow.Id);
        }

        EndMessage();
        return this;
    }

    internal static void RequireOneFamily(in ConntrackTuple original, in ConntrackTuple reply)
    {
        if (original.Source?.AddressFamily is not { } family || original.Destination?.AddressFamily != family
            || reply.Source?.AddressFamily != family || reply.Destination?.AddressFamily != family || reply.Protocol != original.Protocol)
        {
            throw new ArgumentException($"A flow has one protocol, and addresses that are all IPv4 or all IPv6; this one has {original} and {reply}.");
        }
    }

    /// <summary>What the kernel finds a flow by: the tuple of either direction.</summary>
    internal static void PutKey(NetlinkWriter writer, in ConntrackTuple tuple, ushort zone)
    {
        PutTuple(writer, CTA_TUPLE_ORIG, tuple);
        if (zone != 0)
        {
            writer.PutBigEndian(CTA_ZONE, zone);
        }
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

    internal static byte FamilyOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork ? (byte)LibC.AF_INET : (byte)LibC.AF_INET6;

    private static void RequireTcp(in ConntrackFlow flow, byte? state)
    {
        if (state is not null && flow.Original.Protocol != IPPROTO_TCP)
        {
            throw new ArgumentException($"Only flows of TCP have a TcpState; this one is of protocol {flow.Original.Protocol}.", nameof(flow));
        }
    }

    private void BeginFlow(
        byte message, NetlinkFlags flags, string operation, in ConntrackFlow flow, Errno tolerated = Errno.None, bool byReply = false)
    {
        Begin(MessageType(message), flags, operation, tolerated: tolerated);
        Reserve(NfTables.NfConstants.NfGenMsgLength)[0] = FamilyOf(flow.Original.Source);
        PutKey(this, byReply ? flow.Reply : flow.Original, flow.Zone);
    }

    private void PutNat(ushort type, (IPAddress Address, ushort Port) from, (IPAddress Address, ushort Port) to)
    {
        if (from.Address.Equals(to.Address) && from.Port == to.Port)
        {
            return;
        }

        bool ipv4 = to.Address.AddressFamily == AddressFamily.InterNetwork;
        int nest = BeginNested(type);
        to.Address.TryWriteBytes(PutSpan(ipv4 ? CTA_NAT_V4_MINIP : CTA_NAT_V6_MINIP, ipv4 ? 4 : 16), out _);
        if ((from.Port | to.Port) != 0)
        {
            int protocol = BeginNested(CTA_NAT_PROTO);
            PutBigEndian(CTA_PROTONAT_PORT_MIN, to.Port);
            EndNested(protocol);
        }

        EndNested(nest);
    }

    private void PutTcpState(byte? state, bool liberal)
    {
        if (state is null && !liberal)
        {
            return;
        }

        int info = BeginNested(CTA_PROTOINFO);
        int tcp = BeginNested(CTA_PROTOINFO_TCP);
        if (state is not null)
        {
            Put(CTA_PROTOINFO_TCP_STATE, state.Value);
        }

        if (liberal)
        {
            // struct nf_ct_tcp_flags: flags, mask
            const byte Mask = IP_CT_TCP_FLAG_BE_LIBERAL | IP_CT_TCP_FLAG_DATA_UNACKNOWLEDGED | IP_CT_TCP_FLAG_MAXACK_SET;
            Put(CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, [IP_CT_TCP_FLAG_BE_LIBERAL, Mask]);
            Put(CTA_PROTOINFO_TCP_FLAGS_REPLY, [IP_CT_TCP_FLAG_BE_LIBERAL, Mask]);
        }

        EndNested(tcp);
        EndNested(info);
    }
}
