using System.Diagnostics.CodeAnalysis;
using System.Net;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A routing rule (ip-rule(8)), to be set or as listed; what is listed can be set again and is then the same rule.</summary>
public sealed record RuleEntry
{
    private readonly Observed<bool> _hasPriority;

    /// <summary>True = IPv6.</summary>
    public bool IsIPv6 { get; init; }

    /// <summary>
    /// Rules are tried in rising order. If it is not given, it reads as 0, and as with ip-rule(8) the kernel puts a new rule just before
    /// the second one, and deletes a rule of any priority.
    /// </summary>
    public uint Priority { get; init => (field, _hasPriority) = (value, new(true)); }

    /// <summary>What it does.</summary>
    public RuleAction Action { get; init; } = RuleAction.Lookup;

    /// <summary>Table to look up. Other actions keep the number and do not use it: ip-rule(8) gives them 0.</summary>
    public uint Table { get; init; } = RouteEntry.MainTable;

    /// <summary>Looks up the table of the packet's VRF (<c>l3mdev</c>); <see cref="Table"/> must be 0.</summary>
    public bool UsesVrfTable { get; init; }

    /// <summary>For <see cref="RuleAction.Goto"/>: the priority to go on at, higher than its own.</summary>
    public uint GotoPriority { get; init; }

    /// <summary>Source addresses; null = all.</summary>
    public IPNetwork? From { get; init; }

    /// <summary>Destination addresses; null = all.</summary>
    public IPNetwork? To { get; init; }

    /// <summary>DS field; 0 = all.</summary>
    public byte Tos { get; init; }

    /// <summary>Packet mark, or null.</summary>
    public uint? Mark { get; init; }

    /// <summary>Bits of the mark that count; null = all.</summary>
    public uint? MarkMask { get; init; }

    /// <summary>Incoming interface, or null.</summary>
    public string? InInterface { get; init; }

    /// <summary>Outgoing interface of local packets, or null.</summary>
    public string? OutInterface { get; init; }

    /// <summary>6 TCP, 17 UDP …; 0 = all.</summary>
    public byte IpProtocol { get; init; }

    /// <summary>Source ports, from 1 to 65534; null = all.</summary>
    public (ushort First, ushort Last)? SourcePorts { get; init; }

    /// <summary>Destination ports, from 1 to 65534; null = all.</summary>
    public (ushort First, ushort Last)? DestinationPorts { get; init; }

    /// <summary>User ids of the sending sockets; null = all.</summary>
    public (uint First, uint Last)? Users { get; init; }

    /// <summary>The rule is for the packets that do <em>not</em> match.</summary>
    public bool IsInverted { get; init; }

    /// <summary>Routes of the table with a prefix of this length or shorter do not count: 0 = its default route. Null = all count.</summary>
    public uint? SuppressPrefixLength { get; init; }

    /// <summary>Routes by links of this group do not count; null = all count.</summary>
    public uint? SuppressLinkGroup { get; init; }

    /// <summary>RTPROT_*, who made it: 0 not said, 2 kernel.</summary>
    public byte Protocol { get; init; }

    /// <summary><see cref="Protocol"/> as an enumeration.</summary>
    public RouteProtocol RouteProtocol { get => (RouteProtocol)Protocol; init => Protocol = (byte)value; }

    /// <summary>FRA_* attributes without a property: realms, tunnel id, flow label, masks of ports, those of later kernels. They narrow the rule as the others do.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    internal bool HasPriority => _hasPriority.Value;

    /// <summary>Reads an RTM_NEWRULE message; false when it is none or broken.</summary>
    public static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out RuleEntry entry)
    {
        entry = message.Type == RTM_NEWRULE ? RuleCodec.Read(message) : null;
        return entry is not null;
    }
}
