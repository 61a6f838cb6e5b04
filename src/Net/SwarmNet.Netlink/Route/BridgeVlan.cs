namespace SwarmNet.Netlink.Route;

/// <summary>
/// A VLAN, or a range of VLANs, of a bridge port or of the bridge itself, as in <c>bridge vlan</c>. It affects frames only while the bridge
/// has <see cref="BridgeSpec.VlanFiltering"/>.
/// </summary>
public sealed record BridgeVlan
{
    /// <summary>The interface index of the port, or of the bridge if <see cref="Self"/> is set.</summary>
    public required int Link { get; init; }

    /// <summary>The VLAN ID, or the first of a range: 1 to 4094.</summary>
    public required ushort Id { get; init; }

    /// <summary>The last VLAN ID of a range, inclusive. Null for a single VLAN.</summary>
    public ushort? LastId { get; init; }

    /// <summary>Whether frames that arrive untagged belong to this VLAN. A link has at most one PVID, so a range cannot have it.</summary>
    public bool Pvid { get; init; }

    /// <summary>Whether this VLAN's frames leave the link without a tag.</summary>
    public bool Untagged { get; init; }

    /// <summary>Whether the entry belongs to the link's own driver and not to its master. Set it if the link is the bridge.</summary>
    public bool Self { get; init; }
}
