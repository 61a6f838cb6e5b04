using Google.Protobuf;
using SwarmNet.Features.FileSets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>
/// The volume of a project's writable path. Tasks mount its <c>content</c>, which is a file or a folder. The <see cref="PlaceState"/>
/// lies beside that, so it goes along with every move, copy and export. Tasks choose what is in here, so no link is followed.
/// </summary>
/// <param name="folder">The volume's data.</param>
internal sealed class PlaceFolder(string folder) : IPlaceContent, IDisposable
{
    public const string Content = "content";

    private const string StateFile = "project-state";
    private const string Staging = "project-incoming";

    private readonly ScopedTree _tree = new(FileDescriptor.Open(folder, O_PATH | O_DIRECTORY));

    /// <exception cref="InvalidDataException">The state is unreadable, or the volume has files that tasks would not see.</exception>
    public PlaceState ReadState()
    {
        using var file = _tree.FindPlain(StateFile);
        if (file is null)
        {
            var names = FileNodes.List(folder);
            return names.Contains(Content) || names.All(name => name.StartsWith("project-", StringComparison.Ordinal))
                ? new()
                : throw new InvalidDataException(
                    $"it has files, but none named {Content}: import an archive that has them below that name");
        }

        try
        {
            var isSound = S_ISREG(file.Status.stx_mode) && file.Status.stx_size <= 2 * FileManifests.MaxManifestBytes;
            if (isSound && PlaceState.Parser.ParseFrom(File.ReadAllBytes(file.Path)) is { Base: { } known } state
                && FileManifests.Flaw(known) is null)
            {
                return state;
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // Reported below.
        }

        throw new InvalidDataException($"its file {StateFile} is unreadable: export the volume, and import it without that file");
    }

    public void WriteState(PlaceState state) =>
        DurableFile.Replace(Path.Combine(folder, StateFile), state.ToByteArray(), DurableFile.Secret);

    public FileEntry? At(string path)
    {
        using var file = Find(path);
        if (file is null)
        {
            return null;
        }

        // No project has so large a file, so reading it would tell nothing.
        return file.Status.stx_size > FileManifests.MaxContentBytes ? new() { Kind = Kind.Special } : FileManifests.Describe(file, path);
    }

    public IReadOnlyList<string> List(string path)
    {
        using var file = Find(path);
        return file is { IsFolder: true } ? file.List() : [];
    }

    /// <summary>Whether a mount of this subpath of the volume would find something.</summary>
    public bool Has(string subpath)
    {
        using var file = _tree.Find(subpath);
        return file is not null;
    }

    /// <summary>Makes a folder where a mount finds nothing, as Docker does for a bind mount.</summary>
    public void Ensure(string subpath)
    {
        if (!Has(subpath))
        {
            _tree.OpenFolder("/" + subpath).Dispose();
        }
    }

    /// <summary>
    /// Returns when the merge is on disk. After a crash, each file of a folder has its old or its new content. A path that is a single
    /// file is overwritten in place, so a crash can leave it partly written.
    /// </summary>
    /// <param name="merge">Has no conflicts.</param>
    /// <param name="source">The unpacked files.</param>
    public void Apply(PlaceMerge merge, string source)
    {
        if (merge.Writes.Count + merge.Removals.Count + merge.OwnerChanges.Count == 0)
        {
            return;
        }

        FileTree.Remove(Path.Combine(folder, Staging));
        using (var staging = _tree.OpenFolder("/" + Staging))
        {
            foreach (var (index, entry) in merge.Writes.Index())
            {
                var original = Path.Join(source, entry.Path);
                using var content = entry.Kind == Kind.File ? FileNodes.OpenRead(original) : Stream.Null;
                FileSetArchive.Create($"{staging.Path}/{index}", entry, content, File.GetLastWriteTimeUtc(original));
            }

            DurableFile.SyncTree(folder);
            merge.Removals.ForEach(Remove);
            foreach (var (index, entry) in merge.Writes.Index())
            {
                Install($"{staging.Path}/{index}", entry, Path.Join(source, entry.Path));
            }
        }

        foreach (var entry in merge.OwnerChanges)
        {
            using var file = Find(entry.Path);
            file?.SetOwner(entry.Uid, entry.Gid, (ushort)entry.Mode);
        }

        FileTree.Remove(Path.Combine(folder, Staging));
        DurableFile.SyncTree(folder);
    }

    public void Dispose() => _tree.Dispose();

    private static unsafe void Rename(string from, string to)
    {
        using CString source = new(from);
        using CString target = new(to);
        if (LibCExtras.renameat(AT_FDCWD, source, AT_FDCWD, target) != 0)
        {
            LinuxException.ThrowLast($"rename to {Path.GetFileName(to)}");
        }
    }

    /// <summary>Other running tasks have mounted this very file, and what they write must not go to one that was replaced.</summary>
    private static void Overwrite(ScopedFile file, FileEntry entry, string original)
    {
        using (var source = FileNodes.OpenRead(original))
        using (var target = new FileStream(file.Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            source.CopyTo(target);
            target.SetLength(entry.SizeBytes);
        }

        file.SetOwner(entry.Uid, entry.Gid, (ushort)entry.Mode);
    }

    private ScopedFile? Find(string path) => _tree.FindPlain(FileManifests.Join(Content, path));

    /// <summary>Gives the action a name for the path in which only the last part is looked up.</summary>
    private void InFolderOf(string path, Action<string> action)
    {
        var whole = FileManifests.Join(Content, path);
        using var parent = _tree.FindPlain("/" + FileManifests.ParentOf(whole))
            ?? throw new IOException($"a task has just removed the folder of {Wording.Plain(path)}");
        action($"{parent.Path}/{Path.GetFileName(whole)}");
    }

    private void Remove(string path)
    {
        using var file = Find(path);
        if (file is { IsFolder: false })
        {
            InFolderOf(path, File.Delete);
        }
        else if (file?.List().Count == 0)
        {
            InFolderOf(path, name => Directory.Delete(name));
        }
    }

    private void Install(string staged, FileEntry entry, string original)
    {
        using var present = Find(entry.Path);
        if (entry is { Path: "", Kind: Kind.File } && present is not null && S_ISREG(present.Status.stx_mode))
        {
            Overwrite(present, entry, original);
            return;
        }

        if (present is not null && present.IsFolder != (entry.Kind == Kind.Folder))
        {
            Remove(entry.Path);
        }

        InFolderOf(entry.Path, name => Rename(staged, name));
    }
}
