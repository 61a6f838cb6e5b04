namespace SwarmNet.Linux;

/// <summary>
/// Says whether stored state exists, on any system. <see cref="File.Exists"/> and its siblings also say no when they cannot look. These
/// methods throw then, so use them wherever "no" leads to a deletion, an overwrite or a fresh start.
/// </summary>
internal static class StoredPath
{
    private const FileAttributes Missing = (FileAttributes)(-1);

    private enum Kind
    {
        None,
        File,
        Folder,
    }

    /// <summary>Whether anything is there, even a link that leads nowhere.</summary>
    public static bool Exists(string path) => KindOf(path) != Kind.None;

    /// <summary>Whether something other than a folder is there.</summary>
    public static bool IsFile(string path) => KindOf(path) == Kind.File;

    /// <summary>Whether a folder is there, or a link to one.</summary>
    public static bool IsFolder(string path) => KindOf(path) == Kind.Folder;

    /// <summary>Whether an exception says that a call has failed, and not that its file is missing.</summary>
    public static bool IsFailedCall(Exception error) => error is IOException and not (FileNotFoundException or DirectoryNotFoundException);

    private static Kind KindOf(string path)
    {
        var attributes = AttributesOf(path);
        if (attributes == Missing)
        {
            return Kind.None;
        }

        if (attributes.HasFlag(FileAttributes.Directory))
        {
            return Kind.Folder;
        }

        // The runtime ignores an error while it follows a link.
        var isLink = attributes.HasFlag(FileAttributes.ReparsePoint);
        return isLink && OperatingSystem.IsLinux() && FileNodes.IsDirectory(path) ? Kind.Folder : Kind.File;
    }

    private static FileAttributes AttributesOf(string path)
    {
        try
        {
            // This gives Missing for ENOENT and ENOTDIR, and throws for every other error.
            return new FileInfo(path).Attributes;
        }
        catch (Exception error) when (error is PathTooLongException or ArgumentException)
        {
            // Nothing can have such a name.
            return Missing;
        }
    }
}
