using System.Diagnostics.CodeAnalysis;
using System.Net;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>
/// A next hop, or a group of them, as an object of its own (ip-nexthop(8), Linux 5.3), to be set or as listed. Routes name it by
/// <see cref="RouteEntry.NextHopId"/>: they all change when it is replaced, and go when it goes.
/// </summary>
public sealed record NextHopEntry
{
    private readonly Observed<RouteState> _state;

    /// <summary>Its number, not 0.</summary>
    public required uint Id { get; init; }

    /// <summary>The router, or null.</summary>
    public IPAddress? Gateway { get; init; }

    /// <summary>Interface index; needed, except by a group, a blackhole and a next hop of forwarding entries.</summary>
    public int Link { get; init; }

    /// <summary>One without a gateway is for IPv6 routes, too. False for all others: a gateway has its own family.</summary>
    public bool IsIPv6WithoutGateway { get; init; }

    /// <summary>Pretend that the gateway is reachable on the link.</summary>
    public bool OnLink { get; init; }

    /// <summary>It drops packets.</summary>
    public bool IsBlackhole { get; init; }

    /// <summary>It is for forwarding entries of vxlan devices, not for routes.</summary>
    public bool IsFdb { get; init; }

    /// <summary>The members of a group, at most 8,000; else empty.</summary>
    public ValueList<NextHopMember> Group { get; init; }

    /// <summary>Of a resilient group (Linux 5.13), else null.</summary>
    public NextHopResilience? Resilience { get; init; }

    /// <summary>RTPROT_*, who made it; 0 = not said.</summary>
    public byte Protocol { get; init; }

    /// <summary><see cref="Protocol"/> as an enumeration.</summary>
    public RouteProtocol RouteProtocol { get => (RouteProtocol)Protocol; init => Protocol = (byte)value; }

    /// <summary>NHA_* attributes without a property: encapsulation, those of later kernels.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    /// <summary>As listed; not written and not compared.</summary>
    public RouteState State { get => _state.Value; internal init => _state = new(value); }

    /// <summary>Reads an RTM_NEWNEXTHOP message; false when it is none or broken.</summary>
    public static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out NextHopEntry entry)
    {
        entry = message.Type == RTM_NEWNEXTHOP ? NextHopCodec.Read(message) : null;
        return entry is not null;
    }
}
