using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace SwarmNet.Linux;

public sealed partial class Epoll
{
    /// <inheritdoc cref="Add(SafeHandle, int, ulong)"/>
    [Obsolete("Use the overload that takes the events of Tmds.Linux.LibC, which are of type int.")]
    [OverloadResolutionPriority(-1)]
    public void Add(SafeHandle fd, uint events, ulong key) => Add(fd, unchecked((int)events), key);
}
