namespace SwarmNet.Overlay.Networks;

/// <summary>What a <see cref="ForwardingEntry"/> is, in the order of their layers: an address is answered only while its path is there.</summary>
internal enum ForwardingKind
{
    /// <summary>A MAC that the bridge expects behind the VXLAN port (`bridge fdb … master static`). Without it the bridge floods the first frames to every local endpoint.</summary>
    Port,

    /// <summary>MAC → VTEP: a forwarding entry of the VXLAN device itself (`bridge fdb … self dst`).</summary>
    Tunnel,

    /// <summary>Endpoint address → MAC: a permanent neighbour of the VXLAN device, from which it answers ARP and neighbour solicitations itself.</summary>
    Neighbour,
}
