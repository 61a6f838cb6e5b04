namespace SwarmNet.Netlink.WireGuard;

/// <summary>All settings of a WireGuard link, to be set or as listed.</summary>
public sealed record WireGuardDevice
{
    private readonly Observed<WireGuardKey?> _publicKey;

    /// <summary>Its key; null = none, and it talks to nobody.</summary>
    public WireGuardSecret? PrivateKey { get; init; }

    /// <summary>As listed: what the kernel derived from <see cref="PrivateKey"/>; not compared.</summary>
    public WireGuardKey? PublicKey { get => _publicKey.Value; internal init => _publicKey = new(value); }

    /// <summary>UDP port; 0 = the kernel chooses one when the link is up.</summary>
    public ushort ListenPort { get; init; }

    /// <summary>Mark of the tunnel packets; 0 = none.</summary>
    public uint Mark { get; init; }

    /// <summary>Its peers, in the order in which they were added.</summary>
    public ValueList<WireGuardPeer> Peers { get; init; }
}
