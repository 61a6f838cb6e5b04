using System.Runtime.Versioning;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Portable;

/// <summary>Files with their owners, devices, hard links and capabilities, and with names that need not be UTF-8.</summary>
[SupportedOSPlatform("linux")]
internal sealed class LinuxFiles : LocalFiles
{
    public static FileStatus StatusOf(ScopedFile file) => Convert(file.Status, file.ReadLink);

    public override FileStatus? StatusOf(string path) =>
        FileNodes.TryGetStatus(path) is { } status ? Convert(status, () => ReadLink(path)) : null;

    public override FileStatus Require(string path)
    {
        using var file = Open(path);
        return StatusOf(file);
    }

    public override string? ReadLink(string path) => FileNodes.TryReadLink(path);

    /// <summary>The kernel follows the links, so that its protection of links in shared folders applies. Null if it cannot.</summary>
    public override string? FinalTarget(string link)
    {
        try
        {
            using var file = FileDescriptor.Open(link, O_PATH);
            return FileNodes.TryReadLink($"/proc/self/fd/{file.Number}");
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP or Errno.EACCES)
        {
            return null;
        }
    }

    public override HostPathKind KindOf(string path)
    {
        try
        {
            using var file = new ScopedFile(FileDescriptor.Open(path, O_PATH));
            if (!file.IsFolder && !S_ISREG(file.Status.stx_mode))
            {
                return HostPathKind.Special;
            }

            var isEmpty = file.IsFolder ? !Directory.EnumerateFileSystemEntries(file.Path).Any() : file.Status.stx_size == 0;
            return isEmpty ? HostPathKind.Empty : HostPathKind.Filled;
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ENOTDIR)
        {
            return HostPathKind.Missing;
        }
    }

    /// <summary>A new clone in the same place often gets the same inode, but it has another time of birth.</summary>
    public override unsafe string IdentityOf(string path)
    {
        using CString name = new(path);
        statx status;
        if (statx(AT_FDCWD, name, 0, STATX_INO | STATX_BTIME, &status) != 0)
        {
            FileNodes.ThrowIfLookupFailed("stat", path);
            return "";
        }

        return (status.stx_mask & STATX_BTIME) != 0
            ? $"{status.stx_ino} {status.stx_btime.tv_sec} {status.stx_btime.tv_nsec}"
            : $"{status.stx_ino} {Environment.MachineName}";
    }

    public override IReadOnlyList<string> List(string folder) => FileNodes.List(folder);

    public override Stream OpenRead(string path) => FileNodes.OpenRead(path);

    public override void Pack(ArchiveWriter archive, string path, string name)
    {
        using var file = Open(path);
        archive.Add(file, name, attribute => attribute == "security.capability");
    }

    public override void CreateFolder(string path) => FileNodes.CreateDirectory(path);

    public override void Unpack(ArchiveReader archive, ArchiveEntry entry, string path)
    {
        switch (entry.Type)
        {
            case ArchiveEntryType.SymbolicLink:
                FileNodes.LinkSymbolically(entry.LinkName, path);
                break;
            case ArchiveEntryType.HardLink:
                FileNodes.Link(entry.LinkName, path);
                break;
            case ArchiveEntryType.CharacterDevice or ArchiveEntryType.BlockDevice or ArchiveEntryType.Fifo:
                FileNodes.Make(path, entry.FileType, LibCExtras.makedev(entry.Device.Major, entry.Device.Minor));
                break;
            default:
                using (var file = FileNodes.Create(path))
                {
                    archive.CopyTo(file);
                }

                break;
        }
    }

    public override void Remove(string path) => FileTree.Remove(path);

    public override void SetMode(string path, ushort mode) => FileNodes.ChangeMode(path, mode);

    public override void SetTime(string path, DateTimeOffset time) => FileNodes.ChangeTimes(path, time);

    public override void Rename(string path, string target) => DurableFile.Rename(path, target);

    public override void Commit(string path, string target, bool syncs)
    {
        if (syncs)
        {
            using var file = FileDescriptor.Open(path, O_RDONLY);
            if ((Errno)DiskSync.ErrnoOfFlush(file) is not Errno.None and var errno)
            {
                throw new LinuxException($"sync {target} to disk", errno);
            }
        }

        FileNodes.Rename(path, target);
    }

    private static ScopedFile Open(string path) => new(FileDescriptor.Open(path, O_PATH | O_NOFOLLOW));

    private static FileStatus Convert(statx status, Func<string?> readLink) =>
        new(status.stx_mode, (long)(ulong)status.stx_size, status.stx_mtime.tv_sec)
        {
            Uid = status.stx_uid,
            Gid = status.stx_gid,
            LinkTarget = S_ISLNK(status.stx_mode) ? readLink() : null,
            Changed = ((Int128)status.stx_ctime.tv_sec * 1_000_000_000) + status.stx_ctime.tv_nsec,
        };
}
