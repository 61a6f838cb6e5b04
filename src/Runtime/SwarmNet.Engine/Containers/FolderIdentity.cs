using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>Tells a folder from its copy, whatever links and mounts lead to them.</summary>
internal static class FolderIdentity
{
    /// <summary>Whether both paths lead to a folder, and not to the same one.</summary>
    public static bool Differs(string one, string other) => Of(one) is { } first && Of(other) is { } second && first != second;

    public static (uint Major, uint Minor, ulong Inode)? Of(string folder) =>
        FileNodes.TryGetStatus(folder + "/") is { } status ? (status.stx_dev_major, status.stx_dev_minor, status.stx_ino) : null;
}
