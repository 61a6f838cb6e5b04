using SwarmNet.Engine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes.Copying;
using static Tmds.Linux.LibC;
using FileStatus = SwarmNet.Features.Volumes.Copying.FileStatus;

namespace SwarmNet.Features.SlotVolumes;

/// <param name="Contents">What the volume holds.</param>
/// <param name="HasCopies">Whether it has copies of the image's files beside its data.</param>
internal readonly record struct Inspection(VolumeContents Contents, bool HasCopies = false);

/// <summary>Finds out what tasks have made of a volume that an image has filled. Its methods block.</summary>
/// <param name="folder">The volume's data.</param>
/// <param name="image">Null if the container runs in a Docker Engine, whose images are out of reach.</param>
internal sealed class VolumeInspector(string folder, ImageFolder? image)
{
    // Once there is data, only a database or copies are of interest. Both are near the top.
    private const int MaxExamined = 10_000;
    private const int MaxPidBytes = 4096;
    private const int SqlitePageBytes = 512;

    /// <summary>Whether copies of the image's files are told from data.</summary>
    public bool FindsCopies { get; init; }

    /// <summary>The paths in the volume at which the runtime has made an empty file, to mount something there.</summary>
    public IReadOnlyCollection<string> MountPoints { get; init; } = [];

    /// <summary>Without an image: files that are older came from it, because a Docker Engine copies them with their times.</summary>
    public DateTimeOffset FilledAt { get; init; } = DateTimeOffset.MinValue;

    public static bool IsPidFile(string path) => path.EndsWith(".pid", StringComparison.Ordinal) || Path.GetFileName(path) == "pid";

    /// <summary>Whether an entry holds nothing that a task could miss.</summary>
    public static bool IsTransient(string path, FileStatus status) =>
        status.IsFolder || status.IsSocketOrPipe || (IsPidFile(path) && status.Size <= MaxPidBytes);

    /// <summary>Whether a failure means that a volume cannot be read. It then counts as data.</summary>
    public static bool IsUnreadable(Exception e) =>
        e is IOException or UnauthorizedAccessException or InvalidDataException or CopyException or ContainerException;

    public Inspection Inspect()
    {
        using var volume = new PlaceFolder(folder, isPlain: true);
        var copied = FindsCopies && image is not null ? new CopiedFiles(image, volume) : null;
        var isOneDatabase = volume.List("").Intersect(DatabaseFiles.FolderMarkers).Any();
        var (hasData, hasDatabase, examined) = (false, false, 0);
        List<string> copies = [];
        List<string> databaseFolders = [];
        foreach (var (path, status) in Changes())
        {
            if (isOneDatabase)
            {
                return new(VolumeContents.Database);
            }

            if (DatabaseFiles.FolderMarkers.Contains(Path.GetFileName(path)))
            {
                databaseFolders.Add(FileManifests.ParentOf(path));
            }

            var likeness = status is null || copied is null ? Likeness.Own : copied.Compare(path, status.Value);
            copies.AddRange(likeness == Likeness.Copy ? [path] : []);
            hasData |= likeness == Likeness.Own;
            hasDatabase = hasDatabase || (likeness == Likeness.Own && status is not null && IsOfDatabase(volume, path, status.Value));
            if (hasData && ++examined > MaxExamined)
            {
                break;
            }
        }

        // A new database has the files of one that its package has made in the image.
        copies.RemoveAll(path => databaseFolders.Exists(database => FileManifests.IsWithin(path, database)));
        if (hasDatabase || databaseFolders.Count > 0)
        {
            return new(VolumeContents.Database, copies.Count > 0);
        }

        if (hasData)
        {
            return new(VolumeContents.Data, copies.Count > 0);
        }

        return new(copies.Count > 0 ? VolumeContents.Copies : VolumeContents.Unchanged);
    }

    /// <summary>An entrypoint that only gives the files to its user has written nothing that could be lost.</summary>
    private static bool IsSame(FileStatus present, FileStatus original) => present.Type == original.Type
        && (present.IsFolder || (present.Size, present.ModifiedSeconds) == (original.Size, original.ModifiedSeconds));

    private static bool IsOfDatabase(PlaceFolder volume, string path, FileStatus status)
    {
        if (path.Split('/').Intersect(DatabaseFiles.Names).Any())
        {
            return true;
        }

        using var file = status is { IsRegular: true, Size: > 0 } && status.Size % SqlitePageBytes == 0 ? volume.Find(path[1..]) : null;
        if (file is null || !S_ISREG(file.Status.stx_mode))
        {
            return false;
        }

        using var handle = File.OpenHandle(file.Path, share: FileShare.ReadWrite);
        Span<byte> start = stackalloc byte[DatabaseFiles.SqliteHeader.Length];
        return start[..RandomAccess.Read(handle, start, 0)].SequenceEqual(DatabaseFiles.SqliteHeader);
    }

    /// <summary>The entries that tasks have added or changed, and then those that they have removed, which have no status.</summary>
    private IEnumerable<(string Path, FileStatus? Status)> Changes()
    {
        var seed = image?.Statuses() ?? [];
        foreach (var (path, status) in FileListing.Walk(folder, isLive: true))
        {
            var isAsSeeded = seed.Remove(path, out var original) ? IsSame(status, original)
                : image is null && status.ModifiedSeconds < FilledAt.ToUnixTimeSeconds();
            var isOfRuntime = VolumeImageFiles.IsOwnName(path.Split('/')[1]) || (status.Size == 0 && MountPoints.Contains(path));
            if (!isAsSeeded && !isOfRuntime && !IsTransient(path, status))
            {
                yield return (path, status);
            }
        }

        foreach (var (path, _) in seed.Where(removed => !IsTransient(removed.Key, removed.Value)))
        {
            yield return (path, null);
        }
    }
}
