namespace SwarmNet.Overlay.Policy;

/// <summary>A range of destination ports. The default value is all traffic, including protocols without ports.</summary>
/// <param name="Protocol">IP protocol number: 6 TCP, 17 UDP or 132 SCTP.</param>
/// <param name="First">The first port.</param>
/// <param name="Last">The last port.</param>
public readonly record struct PolicyPorts(byte Protocol, ushort First, ushort Last)
{
    /// <summary>Whether it covers a port.</summary>
    public bool Contains(byte protocol, ushort port) => this == default || (protocol == Protocol && port >= First && port <= Last);
}
