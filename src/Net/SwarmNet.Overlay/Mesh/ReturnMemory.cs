namespace SwarmNet.Overlay.Mesh;

/// <summary>Where a <see cref="ReturnPath"/> remembers which host a client has asked.</summary>
public enum ReturnMemory
{
    /// <summary>
    /// A TCP connection in the mark of its own socket, a UDP client in a map: nothing is tracked. Not for servers that give their listeners marks of their own (SO_MARK),
    /// or their packets by rules.
    /// </summary>
    Sockets,

    /// <summary>In the marks of tracked flows, for which all traffic of the namespace is tracked. IPv4 only.</summary>
    ConnectionMarks,
}
