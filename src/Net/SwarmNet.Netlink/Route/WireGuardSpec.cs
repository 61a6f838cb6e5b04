namespace SwarmNet.Netlink.Route;

/// <summary>A WireGuard link; keys and peers are set by <see cref="WireGuard.WireGuardSocket"/>. Its UDP socket lives in the namespace of the netlink socket.</summary>
public sealed record WireGuardSpec : LinkSpec
{
    /// <inheritdoc/>
    public override string Kind => "wireguard";
}
