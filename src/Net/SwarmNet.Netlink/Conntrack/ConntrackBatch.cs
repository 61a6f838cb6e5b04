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
    /// <summary>Forgets a flow. One that has ended is no error; another that has taken its tuple since it was listed stays.</summary>
    public ConntrackBatch DeleteFlow(in ConntrackFlow flow)
    {
        Begin(MessageType(IPCTNL_MSG_CT_DELETE), NetlinkFlags.None, "delete flow", tolerated: Errno.ENOENT);
        Reserve(NfTables.NfConstants.NfGenMsgLength)[0] = FamilyOf(flow.Original.Source);
        PutTuple(this, CTA_TUPLE_ORIG, flow.Original);
        if (flow.Zone != 0)
        {
            PutBigEndian(CTA_ZONE, flow.Zone);
        }

        if (flow.Id != 0)
        {
            // Not another flow that has taken the same tuple meanwhile.
            PutBigEndian(CTA_ID, flow.Id);
        }

        EndMessage();
        return this;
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
}
