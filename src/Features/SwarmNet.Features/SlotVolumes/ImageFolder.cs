using SwarmNet.Engine.Images;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;
using FileStatus = SwarmNet.Features.Volumes.Copying.FileStatus;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>What an image has where a volume is mounted.</summary>
/// <param name="tree">The image.</param>
/// <param name="imageId">Its ID.</param>
/// <param name="target">The mount's target; null if the mount takes nothing from the image.</param>
internal sealed class ImageFolder(LayerView tree, string imageId, string? target)
{
    private readonly string? _folder = target is null ? null : tree.FindFolder(target);

    public string ImageId => imageId;

    /// <summary>The whole image.</summary>
    public LayerView Tree => tree;

    /// <summary>Whether a path of the image is in this folder.</summary>
    public bool Contains(string path) => _folder is not null && FileSets.FileManifests.IsWithin(path, _folder);

    public bool IsEmpty => !Files().Any();

    /// <summary>The entries by their paths, as <see cref="FileListing"/> gives those of a volume.</summary>
    public Dictionary<string, FileStatus> Statuses() =>
        Files().ToDictionary(file => "/" + file.Path, file => FileListing.StatusOf(file.Source)!.Value, StringComparer.Ordinal);

    /// <summary>This reads every file. Devices and files above 1 GiB are left out, so they never follow an image.</summary>
    public FileManifest Manifest()
    {
        var entries = Files().Select(file => Describe(file.Path, file.Source)).Where(entry => entry.Kind != FileEntry.Types.Kind.Special);
        var root = new FileEntry { Kind = FileEntry.Types.Kind.Folder };
        return new() { Entries = { root, entries.OrderBy(entry => entry.Path, StringComparer.Ordinal) } };
    }

    public void CopyTo(string folder)
    {
        if (_folder is not null)
        {
            ImageFolderCopy.Run(tree, _folder, folder);
        }
    }

    private static FileEntry Describe(string path, string source)
    {
        using var file = new ScopedFile(FileDescriptor.Open(source, O_PATH | O_NOFOLLOW));
        return PlaceFolder.Describe(file, path)!;
    }

    private IEnumerable<(string Path, string Source)> Files()
    {
        var folders = new Stack<string>(_folder is null ? [] : [""]);
        while (folders.TryPop(out var parent))
        {
            foreach (var path in tree.List(_folder + parent).Select(name => $"{parent}/{name}"))
            {
                if (tree.Locate(_folder + path) is not { } source || VolumeImageFiles.IsOwnName(path[1..]))
                {
                    continue;
                }

                yield return (path[1..], source);
                if (FileListing.StatusOf(source) is { IsFolder: true })
                {
                    folders.Push(path);
                }
            }
        }
    }
}
