namespace SwarmNet.Netlink.NfTables;

/// <summary>
/// A flow table (nft(8) FLOWTABLES, CONFIG_NF_FLOW_TABLE, Linux 4.16): packets of the flows that a rule has put into it (<see cref="NfRule.FlowOffload"/>) are
/// translated and sent on where its devices receive them, past routing and all later hooks. A flow leaves it with FIN or RST, or after 30 idle seconds.
/// </summary>
public sealed record NfFlowTable
{
    /// <summary>Name, unique among the flow tables of its table.</summary>
    public required string Name { get; init; }

    /// <summary>Names of the devices whose packets are looked up, in no order and at most 255; they must exist. What others receive takes the usual way.</summary>
    public required IReadOnlyList<string> Devices { get; init; }

    /// <summary>Order among the chains of the devices' ingress hook, lowest first.</summary>
    public int Priority { get; init; }

    /// <summary>The devices' hardware forwards the flows (nft: flags offload; Linux 5.5); refused where it cannot.</summary>
    public bool UsesHardware { get; init; }

    /// <summary>Packets and bytes are still added to those of the tracked flow (nft: counter; Linux 5.7).</summary>
    public bool Counts { get; init; }

    /// <inheritdoc/>
    public bool Equals(NfFlowTable? other) => other is not null
        && (Name, Priority, UsesHardware, Counts) == (other.Name, other.Priority, other.UsesHardware, other.Counts)
        && Devices.ToHashSet().SetEquals(other.Devices);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Name, Priority, UsesHardware, Counts);
}
