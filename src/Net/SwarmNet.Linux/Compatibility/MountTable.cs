using System.Runtime.CompilerServices;
using Tmds.Linux;

namespace SwarmNet.Linux;

public static partial class MountTable
{
    /// <inheritdoc cref="Mount(string, string, string, ulong_t, string?)"/>
    [Obsolete("Use the overload that takes the flags of Tmds.Linux.LibC.")]
    [OverloadResolutionPriority(-1)]
    public static void Mount(string source, string target, string type, ulong flags = 0, string? data = null) =>
        Mount(source, target, type, (ulong_t)flags, data);

    /// <inheritdoc cref="SetPropagation(string, ulong_t)"/>
    [Obsolete("Use the overload that takes the flags of Tmds.Linux.LibC.")]
    [OverloadResolutionPriority(-1)]
    public static void SetPropagation(string target, ulong flag) => SetPropagation(target, (ulong_t)flag);
}
