using SwarmNet.Features.FileSets;
using SwarmNet.Linux;
using SwarmNet.Portable;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Tests.Projects;

/// <summary>Folders on disk as manifests and archives.</summary>
internal static class Trees
{
    public static FileManifest ManifestOf(string root) =>
        new() { Entries = { EntriesOf(root, "").OrderBy(entry => entry.Path, StringComparer.Ordinal) } };

    public static byte[] ArchiveOf(FileManifest manifest, string root)
    {
        using var archive = new MemoryStream();
        FileSetArchive.Write(manifest, root, archive);
        return archive.ToArray();
    }

    public static Task AddAsync(this FileSetStore store, FileSet files, byte[] archive) =>
        store.AddAsync(files, archive.Chunk(1000).Select(chunk => (ReadOnlyMemory<byte>)chunk).ToAsyncEnumerable(), CancellationToken.None);

    private static List<FileEntry> EntriesOf(string root, string path)
    {
        using var file = new ScopedFile(FileDescriptor.Open(Path.Join(root, path), O_PATH | O_NOFOLLOW));
        var names = file.IsFolder ? file.List() : [];
        return [FileManifests.Describe(LinuxFiles.StatusOf(file), path, () => File.OpenRead(file.Path)),
            .. names.SelectMany(name => EntriesOf(root, FileManifests.Join(path, name)))];
    }
}
