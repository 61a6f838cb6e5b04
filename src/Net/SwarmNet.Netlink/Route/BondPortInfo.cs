using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>How a port of a bond fares.</summary>
/// <param name="IsActive">It is used, and no backup.</param>
/// <param name="IsUp">The bond thinks that it works.</param>
/// <param name="Failures">How often it has failed.</param>
/// <param name="OwnAddress">The Ethernet address that it had before it joined.</param>
public readonly record struct BondPortInfo(bool IsActive, bool IsUp, uint Failures, MacAddress? OwnAddress)
{
    // BOND_STATE_ACTIVE and BOND_LINK_UP are 0.
    internal static BondPortInfo Parse(NetlinkAttributeReader attributes)
    {
        var data = new AttributePicker(attributes);
        return new BondPortInfo(
            data.Take<byte>(IFLA_BOND_SLAVE_STATE) == 0,
            data.Take<byte>(IFLA_BOND_SLAVE_MII_STATUS) == 0,
            data.Take<uint>(IFLA_BOND_SLAVE_LINK_FAILURE_COUNT) ?? 0,
            MacAddress.TryRead(data.TakeBytes(IFLA_BOND_SLAVE_PERM_HWADDR), out MacAddress address) ? address : null);
    }
}
