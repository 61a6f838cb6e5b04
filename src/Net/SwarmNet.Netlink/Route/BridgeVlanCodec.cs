using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>The VLANs in IFLA_AF_SPEC of the link messages of family AF_BRIDGE.</summary>
internal static class BridgeVlanCodec
{
    private const ushort MaxId = 4094;

    internal static void Write(NetlinkWriter writer, BridgeVlan vlan)
    {
        ushort last = vlan.LastId ?? vlan.Id;
        if (vlan.Id == 0 || last < vlan.Id || last > MaxId)
        {
            throw new ArgumentException($"VLANs {vlan.Id} to {last} are invalid: use rising IDs from 1 to {MaxId}.", nameof(vlan));
        }

        if (vlan.Pvid && last != vlan.Id)
        {
            throw new ArgumentException("A range of VLANs cannot be the PVID: add that VLAN separately.", nameof(vlan));
        }

        writer.Append(new ifinfomsg { ifi_family = AF_BRIDGE, ifi_index = vlan.Link });
        int spec = writer.BeginNested(IFLA_AF_SPEC, setNestedFlag: false);
        writer.Put(IFLA_BRIDGE_FLAGS, vlan.Self ? BRIDGE_FLAGS_SELF : BRIDGE_FLAGS_MASTER);
        int flags = (vlan.Pvid ? BRIDGE_VLAN_INFO_PVID : 0) | (vlan.Untagged ? BRIDGE_VLAN_INFO_UNTAGGED : 0);
        if (last == vlan.Id)
        {
            PutInfo(writer, flags, vlan.Id);
        }
        else
        {
            PutInfo(writer, flags | BRIDGE_VLAN_INFO_RANGE_BEGIN, vlan.Id);
            PutInfo(writer, flags | BRIDGE_VLAN_INFO_RANGE_END, last);
        }

        writer.EndNested(spec);
    }

    /// <summary>Reads the VLANs of one link; false when the message is of another kind or broken.</summary>
    internal static bool TryParse(in NetlinkMessage message, out List<BridgeVlan> vlans)
    {
        vlans = [];
        if (message.Type != RTM_NEWLINK || !message.TryReadHeader(out ifinfomsg header) || header.ifi_family != AF_BRIDGE)
        {
            return false;
        }

        // A bridge names itself as its master.
        int master = header.ifi_index;
        NetlinkAttributeReader spec = default;
        NetlinkAttributeReader attributes = message.Attributes<ifinfomsg>();
        while (attributes.TryRead(out NetlinkAttribute attribute))
        {
            if (attribute.Type == IFLA_MASTER)
            {
                master = attribute.Int32;
            }
            else if (attribute.Type == IFLA_AF_SPEC)
            {
                spec = attribute.Nested;
            }
        }

        while (spec.TryRead(out NetlinkAttribute attribute))
        {
            if (attribute.Type != IFLA_BRIDGE_VLAN_INFO || !attribute.TryRead(out bridge_vlan_info info))
            {
                continue;
            }

            if ((info.flags & BRIDGE_VLAN_INFO_RANGE_END) != 0 && vlans.Count > 0)
            {
                vlans[^1] = vlans[^1] with { LastId = info.vid };
                continue;
            }

            vlans.Add(new BridgeVlan
            {
                Link = header.ifi_index,
                Id = info.vid,
                Pvid = (info.flags & BRIDGE_VLAN_INFO_PVID) != 0,
                Untagged = (info.flags & BRIDGE_VLAN_INFO_UNTAGGED) != 0,
                Self = master == header.ifi_index,
            });
        }

        return !attributes.Malformed && !spec.Malformed;
    }

    private static void PutInfo(NetlinkWriter writer, int flags, ushort id) =>
        writer.Put(IFLA_BRIDGE_VLAN_INFO, MemoryMarshal.AsBytes([new bridge_vlan_info { flags = (ushort)flags, vid = id }]));
}
