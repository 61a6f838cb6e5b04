using System.Diagnostics.CodeAnalysis;
using System.Net;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>
/// A route, to be set or as listed; what is listed can be set again and is then the same route. The kernel fills in <see cref="Scope"/>, the link of a
/// gateway, and for IPv6 a priority of 1024.
/// </summary>
public sealed record RouteEntry
{
    /// <summary>Table main.</summary>
    public const uint MainTable = 254;

    private readonly Observed<RouteState> _state;

    /// <summary>Where it leads; 0.0.0.0/0 or ::/0 = default.</summary>
    public required IPNetwork Destination { get; init; }

    /// <summary>IPv6: only for packets from there; null = all.</summary>
    public IPNetwork? From { get; init; }

    /// <summary>IPv4: only for packets with this DS field; 0 = all.</summary>
    public byte Tos { get; init; }

    /// <summary>Next hop, or null. That of an IPv4 route may be an IPv6 address (RFC 8950).</summary>
    public IPAddress? Gateway { get; init; }

    /// <summary>Interface index, 0 = by the gateway.</summary>
    public int Link { get; init; }

    /// <summary>The next hops of a route with several, which has no <see cref="Gateway"/> and no <see cref="Link"/>; else empty. At most 1,024.</summary>
    public ValueList<RouteHop> Hops { get; init; }

    /// <summary>
    /// The <see cref="NextHopEntry"/> that it uses; 0 = none. <see cref="Gateway"/>, <see cref="Link"/>, <see cref="OnLink"/> and <see cref="Hops"/> are
    /// then listed as that object has them, and are not written.
    /// </summary>
    public uint NextHopId { get; init; }

    /// <summary>Preferred source address, or null.</summary>
    public IPAddress? Source { get; init; }

    /// <summary>Routing table.</summary>
    public uint Table { get; init; } = MainTable;

    /// <summary>What ip-route(8) calls metric: of routes to one destination the lowest is used.</summary>
    public uint Priority { get; init; }

    /// <summary>RTPROT_*: 2 kernel, 3 boot, 4 static.</summary>
    public byte Protocol { get; init; } = 3;

    /// <summary><see cref="Protocol"/> as an enumeration.</summary>
    public RouteProtocol RouteProtocol { get => (RouteProtocol)Protocol; init => Protocol = (byte)value; }

    /// <summary>RT_SCOPE_*; null: as ip-route(8) chooses, which is link for an IPv4 route without a gateway.</summary>
    public byte? Scope { get; init; }

    /// <summary><see cref="Scope"/> as an enumeration.</summary>
    public AddressScope? RouteScope { get => (AddressScope?)Scope; init => Scope = (byte?)value; }

    /// <summary>RTN_*: 1 unicast, 2 local, 6 blackhole, 7 unreachable.</summary>
    public byte Type { get; init; } = RTN_UNICAST;

    /// <summary><see cref="Type"/> as an enumeration.</summary>
    public RouteType RouteType { get => (RouteType)Type; init => Type = (byte)value; }

    /// <summary>Pretend that the gateway is reachable on the link.</summary>
    public bool OnLink { get; init; }

    /// <summary>MTU and settings of TCP for this way, or null.</summary>
    public RouteMetrics? Metrics { get; init; }

    /// <summary>IPv6: preference of the router (RFC 4191): 0 medium, 1 high, 3 low.</summary>
    public byte Preference { get; init; }

    /// <summary>IPv6: seconds until it ends, rounded up; null = never.</summary>
    public uint? ExpiresSeconds { get; init; }

    /// <summary>RTA_* attributes without a property: encapsulation, realms, those of later kernels.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    /// <summary>As listed; not written and not compared.</summary>
    public RouteState State { get => _state.Value; internal init => _state = new(value); }

    /// <summary>Reads an RTM_NEWROUTE message; false when it is none or broken.</summary>
    public static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out RouteEntry entry)
    {
        entry = message.Type == RTM_NEWROUTE ? RouteCodec.Read(message) : null;
        return entry is not null;
    }
}
