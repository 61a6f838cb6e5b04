namespace SwarmNet.Features.Projects;

/// <summary>The names by which the files of a database are recognized.</summary>
internal static class DatabaseFiles
{
    /// <summary>PostgreSQL, MySQL and MariaDB, and MongoDB own the whole folder that has one of these.</summary>
    public static string[] FolderMarkers { get; } = ["PG_VERSION", "ibdata1", "aria_log_control", "WiredTiger"];

    /// <summary>Redis and LMDB write these beside other files.</summary>
    public static string[] Names { get; } = ["dump.rdb", "appendonly.aof", "appendonlydir", "data.mdb", "lock.mdb"];

    /// <summary>SQLite adds these to the name of its main file.</summary>
    public static string[] SqliteSuffixes { get; } = ["-wal", "-shm", "-journal"];

    /// <summary>SQLite's main file begins with these bytes.</summary>
    public static ReadOnlySpan<byte> SqliteHeader => "SQLite format 3\0"u8;
}
