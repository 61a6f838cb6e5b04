using System.Net;

namespace SwarmNet.Netlink.WireGuard;

/// <summary>A peer of a WireGuard device, to be set or as listed.</summary>
public sealed record WireGuardPeer
{
    private readonly Observed<WireGuardTraffic> _traffic;

    /// <summary>Who it is. The kernel passes over a peer that has the device's own key.</summary>
    public required WireGuardKey PublicKey { get; init; }

    /// <summary>A second secret that both sides have, or null.</summary>
    public WireGuardSecret? PresharedKey { get; init; }

    /// <summary>Where it is; follows its last packet. Null = not known, or when it is set: stays.</summary>
    public IPEndPoint? Endpoint { get; init; }

    /// <summary>After how long a silence an empty packet keeps the way open; 0 = never.</summary>
    public ushort KeepaliveSeconds { get; init; }

    /// <summary>Packets to these go to it, and it may send from them. A network belongs to one peer, the last that got it. Listed in the kernel's order.</summary>
    public ValueList<IPNetwork> AllowedAddresses { get; init; }

    /// <summary>As listed; not compared.</summary>
    public WireGuardTraffic Traffic { get => _traffic.Value; internal init => _traffic = new(value); }
}
