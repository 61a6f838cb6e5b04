using Microsoft.Extensions.Logging;
using SwarmNet.Features.FileSets;
using SwarmNet.Linux;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>
/// Carries a merge out while other tasks may write to the volume. A file is moved out of their reach and compared once more before it
/// is deleted. After a crash or on a full disk, each file has its old or its new content once <see cref="Recover"/> has run.
/// </summary>
internal sealed partial class PlaceWriter(PlaceFolder place, string volume, ILogger logger)
{
    private const string Staging = "project-incoming";
    private const string Exchanging = "project-exchange";

    /// <summary>Called before each step that changes the content. Tests write to the volume or interrupt the merge here.</summary>
    public Action<string>? BeforeStep { get; init; }

    /// <summary>Returns when the merge is on disk.</summary>
    /// <param name="merge">Has no conflicts.</param>
    /// <param name="source">The unpacked files.</param>
    /// <exception cref="MergeConflictException">A task has written to a file since the merge was planned.</exception>
    public void Apply(PlaceMerge merge, string source)
    {
        if (merge.Writes.Count + merge.Removals.Count + merge.OwnerChanges.Count == 0)
        {
            return;
        }

        Stage(merge, source);
        place.Begin(merge.Next.Base);
        FileRenames.Move(Own(Staging), Own(Exchanging));
        using (var staged = place.Tree.OpenFolder("/" + Exchanging))
        {
            foreach (var (index, old) in merge.Removals.Index())
            {
                Remove(old, $"{staged.Path}/removed-{index}", merge.Next.Base.Sequence);
            }

            foreach (var (index, entry) in merge.Writes.Index())
            {
                Install($"{staged.Path}/{index}", entry, merge);
            }
        }

        foreach (var entry in merge.OwnerChanges)
        {
            BeforeStep?.Invoke(entry.Path);
            using var file = place.Find(entry.Path);
            file?.SetOwner(entry.Uid, entry.Gid, (ushort)entry.Mode);
        }

        DurableFile.SyncTree(place.Folder);
        FileTree.Remove(Own(Exchanging));
    }

    /// <summary>Cleans up after a merge that broke off. A file that neither version of the project has is rescued, not deleted.</summary>
    public void Recover()
    {
        FileTree.Remove(Own(Staging));
        if (!place.Has(Exchanging))
        {
            return;
        }

        var pending = place.ReadPending()?.Entries ?? [];
        var ours = PlaceStates.Known(place.ReadStoredState()).Values.Concat(pending).ToLookup(entry => entry.Sha256);
        using (var staged = place.Tree.FindPlain(Exchanging))
        {
            RestoreSingleFile();
            foreach (var name in staged is { IsFolder: true } ? staged.List() : [])
            {
                using var file = FindStaged(name)!;
                var entry = PlaceFolder.Describe(file, "")!;
                if (file.IsFolder ? file.List().Count > 0 : !ours[entry.Sha256].Any(one => FileManifests.HaveSameContent(one, entry)))
                {
                    Rescue($"{staged!.Path}/{name}");
                }
            }
        }

        FileTree.Remove(Own(Exchanging));
    }

    private static bool IsFile(ScopedFile? file) => file is not null && Tmds.Linux.LibC.S_ISREG(file.Status.stx_mode);

    private static void CopyInto(ScopedFile from, ScopedFile to)
    {
        if (!IsFile(from) || !IsFile(to))
        {
            throw new MergeConflictException([""]);
        }

        using var source = File.OpenRead(from.Path);
        using var target = new FileStream(to.Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        source.CopyTo(target);
        target.SetLength(source.Position);
        to.SetOwner(from.Status.stx_uid, from.Status.stx_gid, from.Status.stx_mode);
        DiskSync.Flush(target);
    }

    private string Own(string name) => Path.Combine(place.Folder, name);

    private ScopedFile? FindStaged(string path) => place.Tree.FindPlain($"{Exchanging}/{Path.GetFileName(path)}");

    private bool Matches(string staged, FileEntry expected)
    {
        using var file = FindStaged(staged);
        return FileManifests.HaveSameContent(PlaceFolder.Describe(file, ""), expected);
    }

    /// <summary>A full disk shows here, before anything has changed.</summary>
    private void Stage(PlaceMerge merge, string source)
    {
        using var sync = new TreeSync(place.Folder);
        using var staging = place.Tree.OpenFolder("/" + Staging);
        foreach (var (index, entry) in merge.Writes.Index())
        {
            var original = Path.Join(source, entry.Path);
            using var content = entry.Kind == Kind.File ? FileNodes.OpenRead(original) : Stream.Null;
            FileSetUnpacker.Create($"{staging.Path}/{index}", entry, content, File.GetLastWriteTimeUtc(original));
        }

        sync.Flush();
    }

    /// <summary>Gives the action a name for the path in which only the last part is looked up.</summary>
    private void InFolderOf(string path, Action<string> action)
    {
        var whole = FileManifests.Join(PlaceNames.Content, path);
        using var parent = place.Tree.FindPlain("/" + FileManifests.ParentOf(whole));
        action(parent is { IsFolder: true } ? $"{parent.Path}/{Path.GetFileName(whole)}" : throw new MergeConflictException([path]));
    }

    private void Remove(FileEntry old, string held, ulong version)
    {
        if (!FileManifests.HaveSameContent(place.At(old.Path), old) || place.List(old.Path).Count > 0)
        {
            return;
        }

        BeforeStep?.Invoke(old.Path);
        InFolderOf(old.Path, name =>
        {
            if (old.Kind == Kind.Folder)
            {
                Directory.Delete(name);
                return;
            }

            FileRenames.Move(name, held);
            BeforeStep?.Invoke(old.Path);
            if (Matches(held, old))
            {
                LogRemoved(logger, Wording.Plain(old.Path), volume, version);
            }
            else if (!FileRenames.TryMove(held, name))
            {
                Rescue(held);
            }
        });
    }

    private void Install(string staged, FileEntry entry, PlaceMerge merge)
    {
        var expected = merge.Expected(entry.Path);
        if (expected is null || expected.Kind == Kind.Folder || entry.Kind == Kind.Folder)
        {
            if (expected is not null && expected.Kind != entry.Kind)
            {
                Remove(expected, staged + "-replaced", merge.Next.Base.Sequence);
            }

            Create(staged, entry);
        }
        else if (!FileManifests.HaveSameContent(place.At(entry.Path), expected))
        {
            throw new MergeConflictException([entry.Path]);
        }
        else if (entry.Path == "")
        {
            Overwrite(staged, expected);
        }
        else
        {
            Replace(staged, expected);
        }
    }

    private void Create(string staged, FileEntry entry) => InFolderOf(entry.Path, name =>
    {
        BeforeStep?.Invoke(entry.Path);
        if (!FileRenames.TryMove(staged, name) && !FileManifests.HaveSameContent(place.At(entry.Path), entry))
        {
            throw new MergeConflictException([entry.Path]);
        }
    });

    private void Replace(string staged, FileEntry expected) => InFolderOf(expected.Path, name =>
    {
        BeforeStep?.Invoke(expected.Path);
        FileRenames.Exchange(staged, name);
        BeforeStep?.Invoke(expected.Path);
        if (!Matches(staged, expected))
        {
            FileRenames.Exchange(staged, name);
            throw new MergeConflictException([expected.Path]);
        }
    });

    /// <summary>Other running tasks have mounted this very file, and what they write must not go to one that was replaced.</summary>
    private void Overwrite(string staged, FileEntry expected)
    {
        using var present = place.Find("")!;
        using var wanted = FindStaged(staged)!;
        SaveCopy(present, PlaceFolder.UndoFile);
        BeforeStep?.Invoke("");
        if (!FileManifests.HaveSameContent(PlaceFolder.Describe(present, ""), expected))
        {
            DurableFile.Delete(Own(PlaceFolder.UndoFile));
            throw new MergeConflictException([""]);
        }

        try
        {
            CopyInto(wanted, present);
        }
        catch (IOException)
        {
            // A file system that copies on write needs room even for the old content.
            wanted.Dispose();
            File.Delete(staged);
            using var undo = place.Tree.FindPlain(PlaceFolder.UndoFile)!;
            CopyInto(undo, present);
            DurableFile.Delete(Own(PlaceFolder.UndoFile));
            throw;
        }

        BeforeStep?.Invoke("");
        DurableFile.Delete(Own(PlaceFolder.UndoFile));
    }

    /// <summary>The file may be torn, or a task may have written to it since. Nothing tells these apart, so a copy is rescued.</summary>
    private void RestoreSingleFile()
    {
        using var undo = place.Tree.FindPlain(PlaceFolder.UndoFile);
        using var present = place.Find("");
        using var staged = place.Tree.FindPlain(Exchanging);
        if (staged is { IsFolder: true } && IsFile(undo) && IsFile(present))
        {
            SaveCopy(present!, $"{Exchanging}/content-{Identifiers.New()}");
            CopyInto(undo!, present!);
            DurableFile.Delete(Own(PlaceFolder.UndoFile));
        }
    }

    private void SaveCopy(ScopedFile file, string name)
    {
        FileNodes.Create(Own(Staging)).Dispose();
        using (var copy = place.Tree.FindPlain(Staging)!)
        {
            CopyInto(file, copy);
        }

        using var folder = place.Tree.OpenFolder("/" + FileManifests.ParentOf(name));
        FileRenames.Move(Own(Staging), $"{folder.Path}/{Path.GetFileName(name)}");
        DurableFile.SyncTree(place.Folder);
    }

    private void Rescue(string staged)
    {
        using var rescued = place.Tree.OpenFolder("/" + PlaceNames.Rescued);
        var name = Identifiers.New();
        FileRenames.Move(staged, $"{rescued.Path}/{name}");
        LogRescued(logger, volume, $"{PlaceNames.Rescued}/{name}");
    }

    [LoggerMessage(LogLevel.Information, "Removed {Path} from volume {Volume}, because version {Version} of the project's files drops it")]
    private static partial void LogRemoved(ILogger logger, string path, string volume, ulong version);

    [LoggerMessage(LogLevel.Warning, "A merge into volume {Volume} broke off at a file that a task may have written. It is kept as {Path}")]
    private static partial void LogRescued(ILogger logger, string volume, string path);
}
