using System.ComponentModel;
using Microsoft.Extensions.Logging;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// Files that are replaced whole or not at all, also when the machine dies: written aside, synced, renamed, and the folder synced, for which
/// .NET has no call (fsync(2) of a folder). And their reading, where the rest can go on without one that is damaged.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public static partial class DurableFile
{
    /// <summary>Readable by its owner alone.</summary>
    public const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Readable by everybody.</summary>
    public const UnixFileMode Public = Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Makes the file, or puts it in the place of the one there.</summary>
    /// <exception cref="IOException">The old file stays, unless only the folder's sync failed. Then either may survive a crash.</exception>
    public static void Replace(string path, ReadOnlySpan<byte> contents, UnixFileMode mode)
    {
        ReplaceUnsynced(path, contents, mode);
        SyncFolderOf(path);
    }

    /// <summary>As <see cref="Replace"/>, but the caller syncs the folder. If this throws, the old file always stays.</summary>
    internal static void ReplaceUnsynced(string path, ReadOnlySpan<byte> contents, UnixFileMode mode)
    {
        var aside = path + ".tmp";
        try
        {
            WriteAside(aside, contents, mode);
            File.Move(aside, path, overwrite: true);
        }
        catch
        {
            File.Delete(aside);
            throw;
        }
    }

    /// <summary>
    /// What a file says that can be gone on without; null when it is not there, or is damaged. Then it is renamed to <c>NAME.damaged</c>, so that it is in
    /// nobody's way and can still be looked at, and the log says so.
    /// </summary>
    /// <param name="path">The file.</param>
    /// <param name="parse">Makes a value of its bytes; throws, or returns null, when they are not what was written.</param>
    /// <param name="logger">Where a damage is told.</param>
    /// <param name="loss">What the damage means and what can be done, as a sentence.</param>
    /// <exception cref="IOException">It cannot be read or set aside. It stays in place, because the failure may pass.</exception>
    public static T? Read<T>(string path, Func<byte[], T?> parse, ILogger logger, string loss)
        where T : class
    {
        byte[] contents;
        try
        {
            contents = File.ReadAllBytes(path);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (UnauthorizedAccessException) when (Directory.Exists(path))
        {
            SetAside("it is a folder");
            return null;
        }

        var reason = "it says nothing";
        try
        {
            if (parse(contents) is { } value)
            {
                return value;
            }
        }
        catch (Exception damage)
        {
            // Anything may come of bytes that nobody wrote.
            reason = damage.Message;
        }

        SetAside(reason);
        return null;

        void SetAside(string why)
        {
            try
            {
                Directory.Move(path, DamagedName(path));
                Damaged(logger, path, why, loss);
            }
            catch (IOException) when (!StoredPath.Exists(path))
            {
                // Another reader has set it aside.
            }
        }
    }

    /// <summary>A free name for a damaged file: <c>NAME.damaged</c>, or <c>NAME.2.damaged</c> and so on beside earlier ones.</summary>
    public static string DamagedName(string path) =>
        Enumerable.Range(1, int.MaxValue).Select(n => n == 1 ? $"{path}.damaged" : $"{path}.{n}.damaged").First(name => !StoredPath.Exists(name));

    /// <summary>Removes the file, if it is there, for good.</summary>
    public static void Delete(string path)
    {
        if (StoredPath.IsFile(path))
        {
            File.Delete(path);
            SyncFolderOf(path);
        }
    }

    /// <summary>Writes and syncs a file that no reader knows yet.</summary>
    public static void WriteAside(string path, ReadOnlySpan<byte> contents, UnixFileMode mode)
    {
        File.Delete(path);
        using var stream = new FileStream(path, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = mode });
        stream.Write(contents);
        DiskSync.Flush(stream);
    }

    /// <summary>Renames over what is there.</summary>
    public static void Rename(string from, string to)
    {
        File.Move(from, to, overwrite: true);
        SyncFolderOf(to);
    }

    private static void SyncFolderOf(string path) => SyncFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);

    /// <summary>Returns when the names in the folder are on disk.</summary>
    public static void SyncFolder(string folder)
    {
        using var descriptor = FileDescriptor.Open(folder, O_RDONLY);

        // Some network file systems answer EBADF for a folder, which they cannot sync.
        if ((Errno)DiskSync.ErrnoOfFlush(descriptor) is not (Errno.None or Errno.EBADF) and var errno)
        {
            throw new LinuxException($"sync {folder} to disk", errno);
        }
    }

    /// <summary>Returns when everything below the folder is on disk, and with it all else that is on its file system: for trees of many files.</summary>
    public static void SyncTree(string folder)
    {
        using var sync = new TreeSync(folder);
        sync.Flush();
    }

    [LoggerMessage(4300, LogLevel.Error, "The file {Path} is damaged ({Reason}) and is renamed to end in \".damaged\". {Loss}")]
    private static partial void Damaged(ILogger logger, string path, string reason, string loss);
}
