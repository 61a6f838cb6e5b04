using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>The type flag of a tar header. A reader passes on flags that have no name here.</summary>
public enum ArchiveEntryType
{
    /// <summary>A regular file, which may be sparse.</summary>
    File = '0',

    /// <summary>Another name of an earlier entry.</summary>
    HardLink = '1',

    /// <summary>A symbolic link.</summary>
    SymbolicLink = '2',

    /// <summary>A character device.</summary>
    CharacterDevice = '3',

    /// <summary>A block device.</summary>
    BlockDevice = '4',

    /// <summary>A directory.</summary>
    Directory = '5',

    /// <summary>A named pipe.</summary>
    Fifo = '6',
}

/// <summary>An entry of a tar archive.</summary>
/// <param name="Type">What it is.</param>
/// <param name="Name">Its path, unchecked and in <see cref="PathEncoding"/>.</param>
public sealed record ArchiveEntry(ArchiveEntryType Type, string Name)
{
    /// <summary>The target of a link, unchecked and in <see cref="PathEncoding"/>.</summary>
    public string LinkName { get; init; } = "";

    /// <summary>The length of a file in bytes, holes included.</summary>
    public long Size { get; init; }

    /// <summary>The permission, set-id and sticky bits.</summary>
    public ushort Mode { get; init; }

    /// <summary>The owner.</summary>
    public uint Uid { get; init; }

    /// <summary>The group.</summary>
    public uint Gid { get; init; }

    /// <summary>The modification time. One before 1970 or after 2262 is read as the start of 1970.</summary>
    public DateTimeOffset Modified { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>The number of a device.</summary>
    public (uint Major, uint Minor) Device { get; init; }

    /// <summary>Extended attributes (xattr(7)).</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]>> Attributes { get; init; } = [];

    /// <summary>The <c>S_IF*</c> constant of <see cref="Type"/>; <c>S_IFREG</c> for hard links and unknown types.</summary>
    [SupportedOSPlatform("linux")]
    public mode_t FileType => Type switch
    {
        ArchiveEntryType.Directory => S_IFDIR,
        ArchiveEntryType.SymbolicLink => S_IFLNK,
        ArchiveEntryType.CharacterDevice => S_IFCHR,
        ArchiveEntryType.BlockDevice => S_IFBLK,
        ArchiveEntryType.Fifo => S_IFIFO,
        _ => S_IFREG,
    };
}
