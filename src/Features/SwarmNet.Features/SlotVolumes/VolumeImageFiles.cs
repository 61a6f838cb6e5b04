using Google.Protobuf;
using Microsoft.Extensions.Logging;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Makes the files that a written volume has from its image follow a new image. What tasks have added, changed or removed stays so, and
/// so does a whole database. No task of the slot runs meanwhile, but tasks choose what is in the volume, so no link is followed.
/// </summary>
internal sealed partial class VolumeImageFiles(string folder, string volume, ImageFolder image) : IDisposable
{
    /// <summary>The <see cref="ImageFiles"/>. A volume that no image has put anything into lacks it.</summary>
    public const string ListName = ".swarmnet-image";

    /// <summary>The largest list, which is enough for half a million files.</summary>
    public const int MaxListBytes = 64 << 20;

    private const string NewListName = ".swarmnet-image.new";
    private const string Staging = ".swarmnet-incoming";

    private readonly PlaceFolder _content = new(folder, isPlain: true);

    public static bool IsOwnName(string path) => path is ListName or NewListName or Staging;

    /// <summary>Notes which files the volume has from the image of the task that has just ended, unless that is known.</summary>
    public void Remember(ILogger logger)
    {
        if (!_content.Has(ListName) && !image.IsEmpty)
        {
            Write(new ImageFiles { ImageId = image.ImageId, State = new() { Base = image.Manifest() } }, logger);
        }
    }

    /// <summary>Brings the volume to the image of the task that is about to start. After a crash, the next task completes that.</summary>
    public void Follow(ILogger logger)
    {
        var known = Read(logger);
        if ((known.ImageId == image.ImageId && known.Pending is null) || (known is { State: null, Pending: null } && image.IsEmpty))
        {
            return;
        }

        var state = known.State ?? new();
        state = known.Pending is { } interrupted ? PlaceStates.Resumed(state, interrupted, _content) : state;
        var files = image.Manifest();
        files.DataPaths.AddRange(Databases(files.Entries.Concat(PlaceStates.Known(state).Values)));
        var merge = new PlaceMerge(state, files, _content);
        FileTree.Remove(Own(Staging));
        try
        {
            Stage(merge);
            Write(new ImageFiles { State = state, Pending = files }, logger);
            Apply(merge, new DataPaths(files), logger);
            DurableFile.SyncTree(folder);
        }
        finally
        {
            FileTree.Remove(Own(Staging));
        }

        foreach (var path in merge.Conflicts)
        {
            LogKept(logger, Wording.Plain(path), volume);
        }

        files.DataPaths.Clear();
        Write(new ImageFiles { ImageId = image.ImageId, State = new() { Base = files } }, logger);
    }

    public void Dispose() => _content.Dispose();

    private static bool IsSound(FileManifest? files) => files is null
        || (files.Entries.All(entry => entry.Path == "" || (FileManifests.IsPlain(entry.Path) && !IsOwnName(entry.Path)))
            && files.Entries.DistinctBy(entry => entry.Path).Count() == files.Entries.Count);

    [LoggerMessage(LogLevel.Warning, "{Path} in volume {Volume} does not follow the new image, because a task has changed it")]
    private static partial void LogKept(ILogger logger, string path, string volume);

    [LoggerMessage(LogLevel.Information, "Removed {Path} from volume {Volume}, because only the earlier image had it")]
    private static partial void LogRemoved(ILogger logger, string path, string volume);

    [LoggerMessage(LogLevel.Warning, "The files that volume {Volume} has now will not follow a new image, because their list {Flaw}")]
    private static partial void LogNoList(ILogger logger, string volume, string flaw);

    private string Own(string name) => Path.Combine(folder, name);

    /// <summary>The files of a database fit only each other, also those that no task has changed yet.</summary>
    private IEnumerable<string> Databases(IEnumerable<FileEntry> entries) => entries.DistinctBy(entry => (entry.Path, entry.Kind))
        .Where(entry => DatabaseFiles.Names.Contains(Path.GetFileName(entry.Path)) ? _content.Has(entry.Path)
            : entry.Kind == Kind.Folder ? _content.List(entry.Path).Intersect(DatabaseFiles.FolderMarkers).Any()
            : Path.GetFileName(entry.Path).Length < 240 && DatabaseFiles.SqliteSuffixes.Any(suffix => _content.Has(entry.Path + suffix)))
        .Select(entry => entry.Path);

    /// <summary>Without a sound list, every file in the volume counts as a task's.</summary>
    private ImageFiles Read(ILogger logger)
    {
        using var file = _content.Find(ListName);
        if (file is null)
        {
            return new();
        }

        try
        {
            if (S_ISREG(file.Status.stx_mode) && file.Status.stx_size <= MaxListBytes
                && ImageFiles.Parser.ParseFrom(File.ReadAllBytes(file.Path)) is var known
                && IsSound(known.State?.Base) && IsSound(known.Pending) && IsSound(new() { Entries = { known.State?.Kept ?? [] } }))
            {
                return known;
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // Reported below.
        }

        LogNoList(logger, volume, "is unreadable");
        return new();
    }

    /// <summary>The list has the volume's owner, so that an entrypoint which takes over all files does not fail at it.</summary>
    private void Write(ImageFiles known, ILogger logger)
    {
        if (known.CalculateSize() > MaxListBytes)
        {
            LogNoList(logger, volume, $"would have more than {Wording.Bytes(MaxListBytes)}");
            known = new ImageFiles { ImageId = known.ImageId };
        }

        FileTree.Remove(Own(NewListName));
        using (var stream = FileNodes.Create(Own(NewListName)))
        {
            known.WriteTo(stream);
            DiskSync.Flush(stream);
        }

        using (var root = _content.Find("")!)
        using (var list = _content.Find(NewListName))
        {
            list?.SetOwner(root.Status.stx_uid, root.Status.stx_gid, S_IRUSR | S_IWUSR);
        }

        DurableFile.Rename(Own(NewListName), Own(ListName));
    }

    /// <summary>A full disk shows here, before anything has changed.</summary>
    private void Stage(PlaceMerge merge)
    {
        if (merge.Writes.Count > 0)
        {
            using var sync = new TreeSync(folder);
            using var staging = _content.Tree.OpenFolder("/" + Staging);
            image.CopyTo(staging.Path + "/.");
            sync.Flush();
        }
    }

    private void Apply(PlaceMerge merge, DataPaths databases, ILogger logger)
    {
        foreach (var old in merge.Removals.Where(old => old.Path != "" && _content.List(old.Path).Count == 0))
        {
            InFolderOf(old.Path, FileTree.Remove);
            LogRemoved(logger, Wording.Plain(old.Path), volume);
        }

        foreach (var entry in merge.Writes.Where(entry => entry.Path != "" && !databases.Contains(entry.Path)))
        {
            InFolderOf(entry.Path, name => Install(entry, name));
        }

        foreach (var entry in merge.OwnerChanges.Where(entry => entry.Path != ""))
        {
            SetOwner(entry.Path, entry);
        }
    }

    /// <summary>The merge has found nothing at the name but the earlier image's file.</summary>
    private void Install(FileEntry entry, string name)
    {
        if (entry.Kind == Kind.Folder)
        {
            File.Delete(name);
            FileNodes.CreateDirectory(name);
            SetOwner(entry.Path, entry);
            return;
        }

        if (FileNodes.TryGetStatus(name) is { } present && S_ISDIR(present.stx_mode))
        {
            Directory.Delete(name);
        }

        var staged = $"{Staging}/{entry.Path}";
        SetOwner(staged, entry);
        InFolderOf(staged, source =>
        {
            if (!FileRenames.TryMove(source, name))
            {
                FileRenames.Exchange(source, name);
            }
        });
    }

    /// <summary>A needless change of the owner would take a file's capabilities away.</summary>
    private void SetOwner(string path, FileEntry entry)
    {
        using var file = _content.Find(path);
        if (file is { Status: var status }
            && (status.stx_uid, status.stx_gid, status.stx_mode & 0xFFFu) != (entry.Uid, entry.Gid, entry.Mode))
        {
            file.SetOwner(entry.Uid, entry.Gid, (ushort)entry.Mode);
        }
    }

    /// <summary>Does nothing if a task has put something else in the place of the folder.</summary>
    private void InFolderOf(string path, Action<string> action)
    {
        using var parent = _content.Find(FileManifests.ParentOf(path));
        if (parent is { IsFolder: true })
        {
            action($"{parent.Path}/{Path.GetFileName(path)}");
        }
    }
}
