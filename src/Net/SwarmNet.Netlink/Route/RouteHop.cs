using System.Net;

namespace SwarmNet.Netlink.Route;

/// <summary>One of several next hops of a route.</summary>
/// <param name="Gateway">The next hop, or null: on the link.</param>
/// <param name="Link">Interface index, 0 = by the gateway.</param>
/// <param name="Weight">Its share of the flows, 1 to 256.</param>
public readonly record struct RouteHop(IPAddress? Gateway, int Link = 0, int Weight = 1)
{
    private readonly Observed<RouteState> _state;

    /// <summary>Pretend that the gateway is reachable on the link.</summary>
    public bool OnLink { get; init; }

    /// <summary>RTA_* attributes without a property: encapsulation, realms.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    /// <summary>As listed; not written and not compared.</summary>
    public RouteState State { get => _state.Value; internal init => _state = new(value); }
}
