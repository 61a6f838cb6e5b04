using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Linux;

namespace SwarmNet.Portable;

/// <summary>Files on Windows and macOS. Their users mean nothing on a node, so everything belongs to root.</summary>
internal partial class PortableFiles : LocalFiles
{
    protected const int PlainMode = 0b110_100_100;
    protected const int ExecutableMode = 0b111_101_101;

    public override FileStatus? StatusOf(string path) => StoredPath.Exists(path) ? Require(path) : null;

    public override FileStatus Require(string path)
    {
        var file = InfoOf(path);
        var (time, target) = (new DateTimeOffset(file.LastWriteTimeUtc), ReadLink(path));
        var size = target is not null ? Encoding.UTF8.GetByteCount(target) : (file as FileInfo)?.Length ?? 0;
        return new(target is null ? ModeOf(file) : FileStatus.Link, size, time.ToUnixTimeSeconds())
        {
            LinkTarget = target,
            Changed = (Int128)(time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick,
        };
    }

    /// <summary>With a slash or a dot at its end, a path means the folder behind a link.</summary>
    public override string? ReadLink(string path) =>
        Path.GetFileName(path) is not ("" or ".") && InfoOf(path) is { Exists: true } file
        && file.Attributes.HasFlag(FileAttributes.ReparsePoint) && file.LinkTarget is { } target ? LocalPath.Normal(target) : null;

    public override string? FinalTarget(string link) =>
        InfoOf(link).ResolveLinkTarget(returnFinalTarget: true) is { Exists: true } target ? LocalPath.Normal(target.FullName) : null;

    public override HostPathKind KindOf(string path)
    {
        try
        {
            return Require(path) switch
            {
                { IsLink: true } => FinalTarget(path) is { } target ? KindOf(target) : HostPathKind.Missing,
                { IsFolder: true } => Directory.EnumerateFileSystemEntries(path).Any() ? HostPathKind.Filled : HostPathKind.Empty,
                { IsRegular: true, Size: var size } => size > 0 ? HostPathKind.Filled : HostPathKind.Empty,
                _ => HostPathKind.Special,
            };
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return HostPathKind.Missing;
        }
    }

    public override string IdentityOf(string path) =>
        InfoOf(path) is { Exists: true } file ? $"{file.CreationTimeUtc.Ticks} {Environment.MachineName}" : "";

    public override IReadOnlyList<string> List(string folder) =>
        [.. Directory.EnumerateFileSystemEntries(folder).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    /// <summary>On Windows, the default would refuse a file that an editor has open.</summary>
    public override Stream OpenRead(string path) =>
        new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    /// <summary>Sockets, pipes and devices are left out.</summary>
    public override void Pack(ArchiveWriter archive, string path, string name)
    {
        var file = Require(path);
        var entry = new ArchiveEntry(ArchiveEntryType.File, name)
        {
            Mode = file.Permissions,
            Modified = DateTimeOffset.FromUnixTimeSeconds(Math.Max(file.ModifiedSeconds, 0)),
        };
        if (file.IsFolder)
        {
            archive.Add(entry with { Type = ArchiveEntryType.Directory, Name = name.TrimEnd('/') + "/" });
        }
        else if (file.LinkTarget is { } target)
        {
            archive.Add(entry with { Type = ArchiveEntryType.SymbolicLink, LinkName = target });
        }
        else if (file.IsRegular)
        {
            using var content = OpenRead(path);
            archive.Add(entry with { Size = file.Size }, content);
        }
    }

    public override void CreateFolder(string path) => Directory.CreateDirectory(path);

    public override void Unpack(ArchiveReader archive, ArchiveEntry entry, string path)
    {
        switch (entry.Type)
        {
            case ArchiveEntryType.SymbolicLink:
                CreateLink(path, entry.LinkName);
                break;
            case ArchiveEntryType.HardLink when ReadLink(entry.LinkName) is { } target:
                CreateLink(path, target);
                break;
            case ArchiveEntryType.HardLink:
                File.Copy(entry.LinkName, path);
                break;
            case ArchiveEntryType.CharacterDevice or ArchiveEntryType.BlockDevice or ArchiveEntryType.Fifo:
                throw new IOException($"{entry.Name} is a device or a pipe, which needs Linux: copy to - to get an archive");
            default:
                using (var file = PrivateFiles.Open(path, FileMode.CreateNew))
                {
                    archive.CopyTo(file);
                }

                break;
        }
    }

    public override void Remove(string path) => InfoOf(path).Delete();

    public override void SetMode(string path, ushort mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, (UnixFileMode)mode);
        }
    }

    public override void SetTime(string path, DateTimeOffset time) => InfoOf(path).LastWriteTimeUtc = time.UtcDateTime;

    public override void Rename(string path, string target) => File.Move(path, target, overwrite: true);

    public override void Commit(string path, string target, bool syncs)
    {
        if (syncs)
        {
            using var file = File.OpenWrite(path);
            DiskSync.Flush(file);
        }

        Rename(path, target);
    }

    /// <summary>The type and the permissions of what is no link.</summary>
    protected virtual int ModeOf(FileSystemInfo file)
    {
        if (OperatingSystem.IsWindows())
        {
            return file is DirectoryInfo ? FileStatus.Folder | ExecutableMode : FileStatus.Regular | PlainMode;
        }

        if (file is DirectoryInfo)
        {
            return FileStatus.Folder | (int)file.UnixFileMode;
        }

        return OperatingSystem.IsMacOS() ? DarwinModeOf(file.FullName) : FileStatus.Regular | (int)file.UnixFileMode;
    }

    private static FileSystemInfo InfoOf(string path) => Directory.Exists(path) ? new DirectoryInfo(path) : new FileInfo(path);

    private static void CreateLink(string path, string target)
    {
        const string Remedy = "turn on Windows' Developer Mode, or copy to - to get an archive";
        try
        {
            File.CreateSymbolicLink(path, target.Replace('/', Path.DirectorySeparatorChar));
            _ = File.GetAttributes(path);
        }
        catch (Exception error) when (OperatingSystem.IsWindows() && error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"the symbolic link {path} cannot be created ({error.Message}): {Remedy}", error);
        }
    }

    /// <summary>.NET does not tell a socket or a device from a file. <c>struct stat</c> starts with a device of 4 bytes.</summary>
    [SupportedOSPlatform("macos")]
    private static int DarwinModeOf(string path)
    {
        Span<ushort> status = stackalloc ushort[128];
        var result = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? LStat64(path, status) : LStat(path, status);
        return result == 0 ? status[2] : throw new IOException($"lstat {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "lstat", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int LStat(string path, Span<ushort> status);

    [LibraryImport("libc", EntryPoint = "lstat64", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int LStat64(string path, Span<ushort> status);
}
