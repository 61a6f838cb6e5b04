using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>
/// Writes files of a tree that a container may change meanwhile into a tar archive: with owners, modes, times, devices, hard links and attributes. Links are archived as
/// what they say, and none is followed.
/// </summary>
internal sealed class TreeArchive(ScopedTree tree, Stream target, ShrunkFiles? shrunk = null)
{
    private readonly ArchiveWriter _tar = new(target) { Shrunk = shrunk };

    /// <summary>Adds what is at a path, a folder with all that is in it.</summary>
    /// <param name="path">In the tree, free of links.</param>
    /// <param name="name">In the archive.</param>
    /// <param name="isShown">Whether what is mounted at a place belongs to it; otherwise it is empty.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    public void AddAll(string path, string name, Func<ScopedFile, bool> isShown, CancellationToken cancellationToken)
    {
        // Without recursion: how deep its folders are is the container's choice.
        var todo = new Stack<(string Path, string Name)>([(path, name)]);
        while (todo.TryPop(out var next))
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var file = tree.FindPlain(next.Path);
            if (file is null)
            {
                continue; // gone meanwhile
            }

            var isEmpty = file.IsMountPoint && !isShown(file);
            Add(file, next.Name, isEmpty);
            if (file.IsFolder && !isEmpty)
            {
                foreach (var inner in file.List().Reverse())
                {
                    todo.Push(($"{next.Path}/{inner}", $"{next.Name.TrimEnd('/')}/{inner}"));
                }
            }
        }
    }

    /// <summary>Adds one file, or a folder without what is in it.</summary>
    public void Add(ScopedFile file, string name, bool isEmpty = false) => _tar.Add(file, name, ArchivedAttributes.IsKept, isEmpty);

    /// <summary>Adds an empty file, for what its name says.</summary>
    public void AddMark(string name) => _tar.Add(new ArchiveEntry(ArchiveEntryType.File, name) { Mode = 0x180 });

    /// <summary>Ends a whole archive. If a file has shrunk, it ends with the report of that instead, and this throws.</summary>
    public void Finish()
    {
        if (shrunk is { Count: > 0 })
        {
            _tar.Add(shrunk.ToEntry());
            throw new ContainerException(shrunk.Describe(), ContainerError.Conflict);
        }

        _tar.Finish();
    }
}
