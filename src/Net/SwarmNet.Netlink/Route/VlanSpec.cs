using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A link for the frames of another one that have a tag (IEEE 802.1Q). A change concerns flags and priorities: the kernel keeps the rest.</summary>
public sealed record VlanSpec : LinkSpec
{
    private const VlanFlags KnownFlags = VlanFlags.ReorderHeader | VlanFlags.Gvrp | VlanFlags.LooseBinding | VlanFlags.Mvrp | VlanFlags.BridgeBinding;

    /// <summary>Index of the underlying link, in the namespace of the netlink socket; as listed, in that of <see cref="LinkEntry.LinkNamespaceId"/>.</summary>
    public required int Link { get; init; }

    /// <summary>VLAN id, 0 to 4094.</summary>
    public required ushort Id { get; init; }

    /// <summary>EtherType of the tag: 0x8100, or 0x88a8 for the outer one of two (802.1ad).</summary>
    public ushort Protocol { get; init; } = 0x8100;

    /// <summary>Settings.</summary>
    public VlanFlags Flags { get; init; } = VlanFlags.ReorderHeader;

    /// <summary>From the priority in a received tag, 0 to 7, to that of the packet. A change adds to them; to 0 removes one.</summary>
    public ValueList<(uint From, uint To)> IngressPriorities { get; init; }

    /// <summary>From the priority of a packet to that in its tag, 0 to 7. A change adds to them; to 0 removes one.</summary>
    public ValueList<(uint From, uint To)> EgressPriorities { get; init; }

    /// <inheritdoc/>
    public override string Kind => "vlan";

    internal override int LowerLink => Link;

    internal static VlanSpec Read(string name, int link, ref AttributePicker data) => new()
    {
        Name = name,
        Link = link,
        Id = data.Take<ushort>(IFLA_VLAN_ID) ?? 0,
        Protocol = data.TakeBigEndian16(IFLA_VLAN_PROTOCOL) ?? 0x8100,
        Flags = data.Take<VlanFlags>(IFLA_VLAN_FLAGS) ?? VlanFlags.None,
        IngressPriorities = ReadPriorities(data.TakeNested(IFLA_VLAN_INGRESS_QOS)),
        EgressPriorities = ReadPriorities(data.TakeNested(IFLA_VLAN_EGRESS_QOS)),
        OtherData = data.Rest(),
    };

    internal override void WriteData(NetlinkWriter writer, bool create)
    {
        // The kernel would take the lowest three bits without a word.
        if (IngressPriorities.Any(static map => map.From > 7) || EgressPriorities.Any(static map => map.To > 7))
        {
            throw new ArgumentException($"The priority in a tag of {Name} is from 0 to 7.");
        }

        writer.Put(IFLA_VLAN_ID, Id);
        writer.PutBigEndian(IFLA_VLAN_PROTOCOL, Protocol);
        PutPair(writer, IFLA_VLAN_FLAGS, (uint)Flags, (uint)(Flags | KnownFlags)); // struct ifla_vlan_flags: flags, and which of them to set
        WritePriorities(writer, IFLA_VLAN_INGRESS_QOS, IngressPriorities);
        WritePriorities(writer, IFLA_VLAN_EGRESS_QOS, EgressPriorities);
    }

    private static ValueList<(uint, uint)> ReadPriorities(NetlinkAttributeReader list)
    {
        var maps = new List<(uint, uint)>();
        while (list.TryRead(out NetlinkAttribute map))
        {
            if (MemoryMarshal.Cast<byte, uint>(map.Value) is [uint from, uint to, ..])
            {
                maps.Add((from, to));
            }
        }

        maps.Sort(); // the kernel lists them by their hash
        return [.. maps];
    }

    private static void WritePriorities(NetlinkWriter writer, ushort type, ValueList<(uint, uint)> maps)
    {
        int list = writer.BeginNested(type);
        foreach ((uint from, uint to) in maps.Span)
        {
            PutPair(writer, IFLA_VLAN_QOS_MAPPING, from, to);
        }

        writer.EndNested(list);
    }

    private static void PutPair(NetlinkWriter writer, ushort type, uint first, uint second) => writer.Put(type, MemoryMarshal.AsBytes([first, second]));
}
