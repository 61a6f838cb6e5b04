namespace SwarmNet.Engine.Containers.Shim;

/// <summary>Messages to a shim: packets on its socket (SOCK_SEQPACKET) of one byte that says what, and what belongs to it.</summary>
internal static class ShimControl
{
    /// <summary>Name of the socket in the container's folder for what is written.</summary>
    public const string SocketName = "control";

    /// <summary>Largest packet, the first byte included.</summary>
    public const int MaxPacketBytes = 32 << 10;

    /// <summary>Bytes for standard input.</summary>
    public const byte Input = 0;

    /// <summary>Nobody writes to standard input any more.</summary>
    public const byte EndOfInput = 1;

    /// <summary>Size of the terminal: rows and columns, u16 each in this machine's order.</summary>
    public const byte Resize = 2;

    /// <summary>
    /// Kill the container at this time: an i64 of <see cref="Environment.TickCount64"/>, which all processes share. The shim answers with
    /// one byte, and the shim of an earlier release does not.
    /// </summary>
    public const byte KillAt = 3;

    /// <summary>Freeze the container until this time, or until the sender has gone. It is given and answered like the one above.</summary>
    public const byte FreezeUntil = 4;
}
