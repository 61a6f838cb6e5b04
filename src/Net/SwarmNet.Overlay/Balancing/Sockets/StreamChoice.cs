namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// A TCP socket's <see cref="Sockets.Choice"/>, in the place of an array that its cookie names, until it is closed. Storage of its own would cost a connect two allocations, more than all
/// the rest; it gets that only when its place is taken.
/// </summary>
/// <param name="Owner">The socket's cookie; 0 = free.</param>
/// <param name="Choice">What it asked for and got.</param>
internal readonly record struct StreamChoice(ulong Owner, Choice Choice)
{
    /// <summary>A power of two.</summary>
    public const int Places = 16_384;

    public static int PlaceOf(ulong cookie) => (int)(cookie & (Places - 1));
}
