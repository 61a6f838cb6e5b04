using System.Text;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>What IFLA_LINKINFO says: the kinds of a link and of its master, and the settings of the kinds we know.</summary>
internal struct LinkKindInfo
{
    internal string? Kind;
    internal string? PortKind;
    internal VxlanInfo? Vxlan;
    internal BridgeInfo? Bridge;
    internal MacvlanMode? Macvlan;
    internal LinkSpec? Spec;
    internal TunOptions? Tun;
    internal BridgePortSpec? BridgePort;
    internal BondPortInfo? BondPort;

    internal static LinkKindInfo Parse(NetlinkAttributeReader attributes, string name, int lowerLink)
    {
        // The kinds come before the data that they explain.
        LinkKindInfo info = default;
        while (attributes.TryRead(out NetlinkAttribute attribute))
        {
            switch (attribute.Type, info.Kind, info.PortKind)
            {
                case (IFLA_INFO_KIND, _, _):
                    info.Kind = NameOf(attribute.StringBytes);
                    break;
                case (IFLA_INFO_SLAVE_KIND, _, _):
                    info.PortKind = NameOf(attribute.StringBytes);
                    break;
                case (IFLA_INFO_DATA, "vxlan", _):
                    info.Vxlan = VxlanInfo.Parse(attribute.Nested);
                    break;
                case (IFLA_INFO_DATA, "bridge", _):
                    info.Bridge = BridgeInfo.Parse(attribute.Nested);
                    break;
                case (IFLA_INFO_DATA, "macvlan", _):
                    info.Macvlan = attribute.Nested.TryFind(IFLA_MACVLAN_MODE, out NetlinkAttribute mode) ? (MacvlanMode)mode.UInt32 : null;
                    break;
                case (IFLA_INFO_DATA, "tun", _):
                    info.Tun = TunOptions.Parse(name, attribute.Nested);
                    break;
                case (IFLA_INFO_DATA, _, _):
                    info.Spec = ReadSpec(info.Kind, name, lowerLink, attribute.Nested);
                    break;
                case (IFLA_INFO_SLAVE_DATA, _, "bridge"):
                    info.BridgePort = BridgePortCodec.Parse(attribute.Nested);
                    break;
                case (IFLA_INFO_SLAVE_DATA, _, "bond"):
                    info.BondPort = BondPortInfo.Parse(attribute.Nested);
                    break;
            }
        }

        return info;
    }

    private static LinkSpec? ReadSpec(string? kind, string name, int lowerLink, NetlinkAttributeReader attributes)
    {
        var data = new AttributePicker(attributes);
        LinkSpec? spec = kind switch
        {
            "vlan" => VlanSpec.Read(name, lowerLink, ref data),
            "ipvlan" => IpvlanSpec.Read(name, lowerLink, ref data),
            "bond" => BondSpec.Read(name, ref data),
            "vrf" => VrfSpec.Read(name, ref data),
            "gre" or "ip6gre" => GreSpec.Read(name, isTap: false, ref data),
            "gretap" or "ip6gretap" => GreSpec.Read(name, isTap: true, ref data),
            "geneve" => GeneveSpec.Read(name, ref data),
            "netkit" => NetkitSpec.Read(name, ref data),
            _ => null,
        };
        return data.Malformed ? null : spec;
    }

    /// <summary>The name, without a new string for the kinds that come by the thousand.</summary>
    private static string NameOf(ReadOnlySpan<byte> kind) =>
        kind.SequenceEqual("veth"u8) ? "veth"
        : kind.SequenceEqual("bridge"u8) ? "bridge"
        : kind.SequenceEqual("vxlan"u8) ? "vxlan"
        : Encoding.UTF8.GetString(kind);
}
