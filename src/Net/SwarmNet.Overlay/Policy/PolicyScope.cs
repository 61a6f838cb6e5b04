namespace SwarmNet.Overlay.Policy;

/// <summary>The ports that share programs: those of one overlay network, or of the gateway.</summary>
/// <param name="Namespace">See <see cref="PolicyMaps.PortKey"/>.</param>
/// <param name="Network">The network's key in the tables; 0 for the gateway.</param>
/// <param name="IsIngress">Peers are found by their MAC address, and unknown ones are hosts of the routing mesh.</param>
internal readonly record struct PolicyScope(uint Namespace, long Network, bool IsIngress)
{
    public bool IsGateway => Network == 0;
}
