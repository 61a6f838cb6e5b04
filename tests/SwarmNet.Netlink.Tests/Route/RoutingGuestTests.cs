namespace SwarmNet.Netlink.Route;

/// <summary>An older kernel lists other attributes.</summary>
[GuestFixture]
public sealed class RoutingGuestTests : RoutingFixture;
