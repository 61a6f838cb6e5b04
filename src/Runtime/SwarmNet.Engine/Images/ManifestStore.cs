using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// The indexes and manifests by which registries know the images here, byte for byte: they prove to another host that an image is the one of a digest. A folder for each
/// image, a file for each document. Whoever writes holds the image store's lock.
/// </summary>
internal sealed class ManifestStore(string folder)
{
    public void Add(string imageId, IEnumerable<byte[]> documents)
    {
        Directory.CreateDirectory(FolderOf(imageId));
        foreach (var document in documents)
        {
            DurableFile.Replace(Path.Combine(FolderOf(imageId), Name(ImageStore.Digest(document))), document, DurableFile.Public);
        }
    }

    /// <summary>The file of one of an image's documents; null when there is none. <paramref name="digest"/> may be any text.</summary>
    public string? Find(string imageId, string digest) =>
        Name(digest).All(char.IsAsciiHexDigitLower) && Path.Combine(FolderOf(imageId), Name(digest)) is var path && File.Exists(path) ? path : null;

    public void Remove(string imageId) => FileTree.Remove(FolderOf(imageId));

    /// <summary>Deletes what a crash has left of other images than these.</summary>
    public void RemoveOthers(IEnumerable<string> imageIds)
    {
        foreach (var left in Directory.Exists(folder) ? Directory.GetDirectories(folder).Except(imageIds.Select(FolderOf)) : [])
        {
            FileTree.Remove(left);
        }
    }

    private string FolderOf(string imageId) => Path.Combine(folder, Name(imageId));

    private static string Name(string digest) => digest.Replace("sha256:", "", StringComparison.Ordinal);
}
