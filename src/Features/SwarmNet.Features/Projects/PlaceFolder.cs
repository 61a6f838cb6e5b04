using Google.Protobuf;
using SwarmNet.Features.FileSets;
using SwarmNet.Linux;
using SwarmNet.Portable;
using static SwarmNet.Features.Projects.PlaceNames;
using static Tmds.Linux.LibC;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>
/// The volume of a project's writable path. Tasks mount its <c>content</c>, which is a file or a folder. The <see cref="PlaceState"/>
/// lies beside that, so it goes along with every move, copy and export. Tasks choose what is in here, so no link is followed.
/// </summary>
/// <param name="folder">The volume's data.</param>
/// <param name="isPlain">Reads an ordinary volume as if all of it were the content.</param>
internal sealed class PlaceFolder(string folder, bool isPlain = false) : IPlaceContent, IDisposable
{
    /// <summary>The old content of a single file, for as long as that is being overwritten.</summary>
    public const string UndoFile = "project-undo";

    // The manifest of a merge that has begun.
    private const string PendingFile = "project-pending";

    public string Folder => folder;

    public ScopedTree Tree { get; } = new(FileDescriptor.Open(folder, O_PATH | O_DIRECTORY));

    public bool IsInterrupted => !isPlain && Has(PendingFile);

    /// <summary>Null for no file.</summary>
    public static FileEntry? Describe(ScopedFile? file, string path)
    {
        if (file is null)
        {
            return null;
        }

        // No project has so large a file, so reading it would tell nothing.
        return file.Status.stx_size > FileManifests.MaxContentBytes
            ? new() { Kind = Kind.Special }
            : FileManifests.Describe(LinuxFiles.StatusOf(file), path, () => File.OpenRead(file.Path));
    }

    /// <exception cref="InvalidDataException">The state is unreadable, or the volume has files that tasks would not see.</exception>
    public PlaceState ReadState()
    {
        var state = ReadStoredState();
        return ReadPending() is { } pending ? PlaceStates.Resumed(state, pending, this) : state;
    }

    /// <summary>The state without what an interrupted merge has done.</summary>
    public PlaceState ReadStoredState()
    {
        if (Read(StateFile, PlaceState.Parser, IsSound) is { } state)
        {
            return state;
        }

        var names = FileNodes.List(folder);
        return isPlain || names.Contains(Content) || names.All(name => name.StartsWith("project-", StringComparison.Ordinal))
            ? new()
            : throw new InvalidDataException($"it has files, but none named {Content}: import an archive that has them below that name");
    }

    public FileManifest? ReadPending() => Read(PendingFile, FileManifest.Parser, manifest => FileManifests.Flaw(manifest) is null);

    public void Begin(FileManifest pending) =>
        DurableFile.Replace(Path.Combine(folder, PendingFile), pending.ToByteArray(), DurableFile.Secret);

    public void WriteState(PlaceState state)
    {
        if (state.Base is null)
        {
            DurableFile.Delete(Path.Combine(folder, StateFile));
            return;
        }

        DurableFile.Replace(Path.Combine(folder, StateFile), state.ToByteArray(), DurableFile.Secret);
    }

    public void Finish() => DurableFile.Delete(Path.Combine(folder, PendingFile));

    /// <summary>A single file that may be torn counts with its old content, which the next merge restores first.</summary>
    public FileEntry? At(string path)
    {
        using var file = (path == "" && !isPlain ? Tree.FindPlain(UndoFile) : null) ?? Find(path);
        return Describe(file, path);
    }

    public IReadOnlyList<string> List(string path)
    {
        using var file = Find(path);
        return file is { IsFolder: true } ? file.List() : [];
    }

    public ScopedFile? Find(string path) => Tree.FindPlain(FileManifests.Join(isPlain ? "." : Content, path));

    /// <summary>Whether a mount of this subpath of the volume would find something.</summary>
    public bool Has(string subpath)
    {
        using var file = Tree.Find(subpath);
        return file is not null;
    }

    /// <summary>Makes a folder where a mount finds nothing, as Docker does for a bind mount.</summary>
    public void Ensure(string subpath)
    {
        if (!Has(subpath))
        {
            Tree.OpenFolder("/" + subpath).Dispose();
        }
    }

    public void Dispose() => Tree.Dispose();

    // After an interrupted merge the state has files of two versions, so a manifest's limits on size do not hold for it.
    private static bool IsSound(PlaceState state) => state.Base?.Entries is [{ Path: "" }, ..] entries
        && entries.DistinctBy(entry => entry.Path).Count() == entries.Count
        && entries.Concat(state.Kept).Concat(state.Uploaded).All(entry => entry.Path == "" || FileManifests.IsPlain(entry.Path));

    private T? Read<T>(string name, MessageParser<T> parser, Func<T, bool> isSound)
        where T : class, IMessage<T>
    {
        using var file = isPlain ? null : Tree.FindPlain(name);
        if (file is null)
        {
            return null;
        }

        try
        {
            if (S_ISREG(file.Status.stx_mode) && file.Status.stx_size <= 4 * FileManifests.MaxManifestBytes
                && parser.ParseFrom(File.ReadAllBytes(file.Path)) is var value && isSound(value))
            {
                return value;
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // Reported below.
        }

        throw new InvalidDataException($"its file {name} is unreadable: export the volume, and import it without that file");
    }
}
