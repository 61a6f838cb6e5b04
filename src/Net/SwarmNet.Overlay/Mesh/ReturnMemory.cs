namespace SwarmNet.Overlay.Mesh;

/// <summary>Where a <see cref="ReturnPath"/> remembers which host a client has asked.</summary>
public enum ReturnMemory
{
    /// <summary>
    /// A TCP connection in the mark of its own socket, a UDP client in a map. Not for servers that give their listeners marks of their own (SO_MARK),
    /// or their packets by rules.
    /// </summary>
    Sockets,

    /// <summary>In the marks of tracked flows. IPv4 only.</summary>
    ConnectionMarks,
}
