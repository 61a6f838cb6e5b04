using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Projects;

/// <summary>Converts a new copy of a volume, which no task has mounted, between a plain volume and a <see cref="PlaceFolder"/>.</summary>
internal static class PlaceLayout
{
    public static void Wrap(string folder)
    {
        var names = FileNodes.List(folder);
        var content = Path.Combine(folder, Identifiers.New());
        FileNodes.CreateDirectory(content);
        MoveAll(names, folder, content);
        FileRenames.Move(content, Path.Combine(folder, PlaceNames.Content));
        DurableFile.SyncTree(folder);
    }

    public static void Unwrap(string folder)
    {
        var original = Path.Combine(folder, PlaceNames.Content);
        if (FileNodes.TryGetStatus(original) is not { } status || !S_ISDIR(status.stx_mode))
        {
            throw new ApiException(400, "the path is a single file, and a named volume holds a folder: mount a path of the project");
        }

        foreach (var name in FileNodes.List(folder).Where(name => name != PlaceNames.Content))
        {
            FileTree.Remove(Path.Combine(folder, name));
        }

        var content = Path.Combine(folder, Identifiers.New());
        FileRenames.Move(original, content);
        MoveAll(FileNodes.List(content), content, folder);
        Directory.Delete(content);
        DurableFile.SyncTree(folder);
    }

    /// <summary>The folder's own permissions go along, because a database checks them.</summary>
    private static void MoveAll(IReadOnlyList<string> names, string from, string to)
    {
        foreach (var name in names)
        {
            FileRenames.Move($"{from}/{name}", $"{to}/{name}");
        }

        using var source = new ScopedFile(FileDescriptor.Open(from, O_PATH));
        using var target = new ScopedFile(FileDescriptor.Open(to, O_PATH));
        target.SetOwner(source.Status.stx_uid, source.Status.stx_gid, source.Status.stx_mode);
        foreach (var (name, value) in source.ReadAttributes())
        {
            target.SetAttribute(name, value);
        }
    }
}
