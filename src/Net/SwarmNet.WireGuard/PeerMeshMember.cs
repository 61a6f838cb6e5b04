using System.Net;
using SwarmNet.Netlink;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard;

/// <summary>A host of a <see cref="PeerMesh"/>, as every member must know it. Take it only from an authenticated source.</summary>
public sealed record PeerMeshMember
{
    /// <summary>The most relays of one mesh.</summary>
    public const int MaxRelays = 4;

    /// <summary>From 1, and unique in the mesh. It gives the host its address in the tunnel: <see cref="PeerMesh.AddressOf"/>.</summary>
    public required ushort Number { get; init; }

    /// <summary>What logs and metrics call it; null = its number.</summary>
    public string? Name { get; init; }

    /// <summary>Its public key.</summary>
    public required WireGuardKey Key { get; init; }

    /// <summary>The public key that it is about to change to; null when it is not rotating its key.</summary>
    public WireGuardKey? NextKey { get; init; }

    /// <summary>
    /// The IPv4 addresses at which the others know its <see cref="PeerMeshOptions.Ports"/>. No two members may share one.
    /// </summary>
    public ValueList<IPAddress> Addresses { get; init; }

    /// <summary>
    /// Where its WireGuard port can be reached, over IPv4 or IPv6, the preferred endpoint first. Behind NAT, only IPv6 is tried.
    /// </summary>
    public ValueList<IPEndPoint> Endpoints { get; init; }

    /// <summary>Its WireGuard port at a private address, which is preferred wherever it answers; null when it has none.</summary>
    public IPEndPoint? LanEndpoint { get; init; }

    /// <summary>Whether it can be reached only after it has sent something.</summary>
    public bool IsBehindNat { get; init; }

    /// <summary>
    /// From 1 to <see cref="MaxRelays"/> and unique, for a reachable host that relays for others; otherwise 0. A relay itself is reached
    /// only through lower slots, so give those to hosts with both address families.
    /// </summary>
    public int RelaySlot { get; init; }
}
