namespace SwarmNet.Daemon;

/// <summary>
/// An address of this host that the node listens on, advertises or sends tunnel packets from, as stored in its membership.
/// </summary>
/// <param name="Address">The address.</param>
/// <param name="Interface">The interface that had it when it was chosen; empty when none did.</param>
/// <param name="Choice">How it was chosen.</param>
/// <param name="Original">
/// Set while <paramref name="Address"/> is a substitute from another interface: the address that the node returns to when the host has it
/// again. An interface that comes up late, a VPN's for example, must not move the node to another network for good.
/// </param>
internal sealed record OwnAddress(string Address, string Interface, AddressChoice Choice, string? Original = null);
