using SwarmNet.Features.Projects;
using SwarmNet.Linux;

namespace SwarmNet.Portable;

/// <summary>The file operations that differ between systems. Unless a method says so, it follows no link at the path's end.</summary>
internal abstract class LocalFiles
{
    public static LocalFiles Current { get; } = OperatingSystem.IsLinux() ? new LinuxFiles() : new PortableFiles();

    public static bool IsDenied(Exception error) =>
        error is UnauthorizedAccessException || (OperatingSystem.IsLinux() && error is LinuxException { Errno: Errno.EACCES });

    /// <summary>Null if nothing is there, or its folder cannot be searched.</summary>
    public abstract FileStatus? StatusOf(string path);

    /// <summary>The same, but it throws with the system's reason.</summary>
    public abstract FileStatus Require(string path);

    /// <summary>Null if there is no link.</summary>
    public abstract string? ReadLink(string path);

    /// <summary>Where a link leads in the end; null if it leads nowhere.</summary>
    public abstract string? FinalTarget(string link);

    /// <summary>Follows links, as a bind mount does. Throws if the path cannot be looked at.</summary>
    public abstract HostPathKind KindOf(string path);

    /// <summary>A text that survives a rename, and differs for a new file of the same name. Empty if nothing is there.</summary>
    public abstract string IdentityOf(string path);

    /// <summary>The names in a folder, in ordinal order.</summary>
    public abstract IReadOnlyList<string> List(string folder);

    public abstract Stream OpenRead(string path);

    /// <summary>Adds a file, or a folder without its content.</summary>
    public abstract void Pack(ArchiveWriter archive, string path, string name);

    /// <summary>Creates the missing folders of a path.</summary>
    public abstract void CreateFolder(string path);

    /// <summary>Creates an archive's current entry, which is no folder, where nothing is. A hard link's target is a path here.</summary>
    public abstract void Unpack(ArchiveReader archive, ArchiveEntry entry, string path);

    /// <summary>Removes a file or a link, if there is one.</summary>
    public abstract void Remove(string path);

    public abstract void SetMode(string path, ushort mode);

    public abstract void SetTime(string path, DateTimeOffset time);

    /// <summary>Renames over what is there, as durably as the system allows.</summary>
    public abstract void Rename(string path, string target);

    /// <summary>Renames a file that <see cref="Unpack"/> has made over what is there. With a sync, its data is on disk first.</summary>
    public abstract void Commit(string path, string target, bool syncs);
}
