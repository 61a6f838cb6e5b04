using SwarmNet.Features.FileSets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Finds what looks like data in a writable path of a project. It reads no more of a file than its first bytes.</summary>
internal sealed class DataSearch
{
    public const long LargeBytes = 100 << 20;
    public const int LargeCount = 20_000;

    // A folder with so many is one of uploads or the like, and its paths would not fit into a manifest one by one.
    private const int ManyDataFiles = 100;

    // PostgreSQL, MySQL and MariaDB, MongoDB, Redis, and LMDB.
    private static readonly string[] s_databaseFiles =
        ["PG_VERSION", "ibdata1", "aria_log_control", "WiredTiger", "dump.rdb", "appendonly.aof", "appendonlydir", "data.mdb"];

    private static readonly string[] s_sqliteSuffixes = ["-wal", "-shm", "-journal"];

    private readonly string _root;
    private readonly HashSet<string> _ignored;
    private readonly HashSet<string> _skipped;

    /// <param name="root">Where the path is on this machine.</param>
    /// <param name="ignored">See <see cref="IgnoredFiles"/>.</param>
    /// <param name="skipped">The paths below it that are not looked at.</param>
    /// <param name="mayBeLarge">Whether size alone makes nothing data but single files.</param>
    public DataSearch(string root, HashSet<string> ignored, HashSet<string> skipped, bool mayBeLarge)
    {
        (_root, _ignored, _skipped) = (root, ignored, skipped);
        var isIgnored = false;
        for (var above = root; above is not null; above = Path.GetDirectoryName(above))
        {
            isIgnored |= ignored.Contains(above);
        }

        var (bytes, count) = isIgnored ? Mark("", "git ignores it") : Search("");
        if (!mayBeLarge && (bytes > LargeBytes || count > LargeCount))
        {
            Mark("", "it is large");
        }
    }

    /// <summary>The paths that look like data, each with the reason. None is below another.</summary>
    public SortedDictionary<string, string> Found { get; } = new(StringComparer.Ordinal);

    private static ReadOnlySpan<byte> SqliteHeader => "SQLite format 3\0"u8;

    private static bool IsSqlite(string path)
    {
        if (FileNodes.TryGetStatus(path) is not { } status || !S_ISREG(status.stx_mode))
        {
            return false;
        }

        using var file = FileNodes.OpenRead(path);
        Span<byte> start = stackalloc byte[SqliteHeader.Length];
        return start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)].SequenceEqual(SqliteHeader);
    }

    /// <summary>Returns the size of what is no data.</summary>
    private (long Bytes, int Count) Search(string path)
    {
        var local = Path.Join(_root, path);
        try
        {
            using var file = _skipped.Contains(path) ? null : FolderScan.Open(local);
            if (file is null)
            {
                return default;
            }

            if (_ignored.Contains(local))
            {
                return Mark(path, "git ignores it");
            }

            return file.IsFolder ? SearchFolder(path, file.List()) : SearchFile(path, (long)(ulong)file.Status.stx_size);
        }
        catch (LinuxException error) when (error.Errno == Errno.EACCES)
        {
            return Mark(path, "you may not read it");
        }
    }

    private (long Bytes, int Count) SearchFile(string path, long size)
    {
        var local = Path.Join(_root, path);
        var suffix = Array.Find(s_sqliteSuffixes, suffix => local.EndsWith(suffix, StringComparison.Ordinal)) ?? "";
        if (IsSqlite(local[..^suffix.Length]))
        {
            return Mark(path, "it is a database");
        }

        return size > LargeBytes ? Mark(path, "it is large") : (size, 1);
    }

    private (long Bytes, int Count) SearchFolder(string path, IReadOnlyList<string> names)
    {
        if (names.Intersect(s_databaseFiles).Any(name => !_ignored.Contains(Path.Join(_root, path, name))))
        {
            return Mark(path, "it is a database");
        }

        var (bytes, count, before) = (0L, 1, Found.Count);
        foreach (var name in names.Where(name => name != ".git"))
        {
            var (moreBytes, more) = Search(FileManifests.Join(path, name));
            (bytes, count) = (bytes + moreBytes, count + more);
        }

        // Such a folder has no file of the project but a .gitkeep or a .gitignore.
        return Found.Count - before > ManyDataFiles && count <= 2 ? Mark(path, "git ignores what is in it") : (bytes, count);
    }

    private (long Bytes, int Count) Mark(string path, string reason)
    {
        if (path == "" || FileNodes.IsDirectory(Path.Join(_root, path)))
        {
            Found.Keys.Where(other => FileManifests.IsWithin(other, path)).ToList().ForEach(other => Found.Remove(other));
        }

        Found[path] = reason;
        return default;
    }
}
