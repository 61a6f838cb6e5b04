namespace SwarmNet.Netlink.Route;

/// <summary>A member of a group of next hops.</summary>
/// <param name="Id">A <see cref="NextHopEntry"/> that is no group.</param>
/// <param name="Weight">Its share of the flows, 1 to 256; since Linux 6.12 to 65,535.</param>
public readonly record struct NextHopMember(uint Id, int Weight = 1);
