using SwarmNet.Linux;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>Attributes that links of all kinds share.</summary>
internal static class LinkMessages
{
    internal static void WriteCommon(
        NetlinkWriter writer, string name, int? mtu, MacAddress? address, int? group, NetworkNamespace? ns, int? txQueueLength, int? queues)
    {
        writer.PutString(IFLA_IFNAME, name);
        writer.PutOptional(IFLA_MTU, mtu);
        if (address is { } a)
        {
            writer.PutAddress(IFLA_ADDRESS, a);
        }

        writer.PutOptional(IFLA_GROUP, group);
        writer.PutOptional(IFLA_NET_NS_FD, ns?.Descriptor.Number);
        writer.PutOptional(IFLA_TXQLEN, txQueueLength);
        writer.PutOptional(IFLA_NUM_TX_QUEUES, queues);
        writer.PutOptional(IFLA_NUM_RX_QUEUES, queues);
    }

    internal static void WriteSpec(NetlinkWriter writer, LinkSpec spec)
    {
        writer.Append(new ifinfomsg
        {
            ifi_index = spec.Index,
            ifi_flags = spec.Up ? IFF_UP : 0,
            ifi_change = spec.Up ? IFF_UP : 0,
        });
        WriteCommon(writer, spec.Name, spec.Mtu, spec.Address, spec.Group, spec.Namespace, spec.TxQueueLength, spec.Queues);
        writer.PutOptional(IFLA_MASTER, spec.Master);
        writer.PutUnlessZero(IFLA_LINK, (uint)spec.LowerLink);
        WriteInfo(writer, spec, create: true);
    }

    internal static void WriteInfo(NetlinkWriter writer, LinkSpec spec, bool create)
    {
        int info = writer.BeginNested(IFLA_LINKINFO);
        writer.PutString(IFLA_INFO_KIND, spec.Kind);
        int data = writer.BeginNested(IFLA_INFO_DATA);
        spec.WriteData(writer, create);
        writer.PutRaw(spec.OtherData);
        writer.EndNested(data);
        writer.EndNested(info);
    }
}
