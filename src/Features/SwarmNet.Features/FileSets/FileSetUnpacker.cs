using SwarmNet.Linux;
using static SwarmNet.Features.FileSets.FileSetArchive;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.FileSets;

/// <summary>Creates the files of a <see cref="FileSetArchive"/> on a node.</summary>
internal static class FileSetUnpacker
{
    private const long LatestTime = 253_402_300_799;

    /// <summary>Creates the entries at <paramref name="root"/>, where nothing is yet and nobody else writes.</summary>
    /// <param name="archive">Is read from behind its manifest.</param>
    /// <param name="manifest">What to create.</param>
    /// <param name="root">Where to create it.</param>
    /// <param name="borrow">Finds the file with the content of an entry that the archive leaves out.</param>
    public static void Unpack(Stream archive, FileManifest manifest, string root, Func<FileEntry, string>? borrow = null)
    {
        foreach (var entry in manifest.Entries)
        {
            var time = entry.Kind == Kind.File ? ReadNumber(archive) : 0;
            if (time == Borrowed && borrow?.Invoke(entry) is { } original)
            {
                using var content = FileNodes.OpenRead(original);
                Create(Path.Join(root, entry.Path), entry, content, File.GetLastWriteTimeUtc(original));
            }
            else
            {
                Create(Path.Join(root, entry.Path), entry, archive, DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(time, 0, LatestTime)));
            }
        }
    }

    /// <summary>Creates one entry where nothing is, without following a link at the path's end.</summary>
    public static void Create(string path, FileEntry entry, Stream content, DateTimeOffset modified)
    {
        switch (entry.Kind)
        {
            case Kind.Folder:
                FileNodes.CreateDirectory(path);
                break;
            case Kind.Link:
                FileNodes.LinkSymbolically(entry.LinkTarget, path);
                break;
            default:
                using (var file = FileNodes.Create(path))
                {
                    Copy(content, file, entry);
                }

                FileNodes.ChangeTimes(path, modified);
                break;
        }

        using var made = new ScopedFile(FileDescriptor.Open(path, Tmds.Linux.LibC.O_PATH | Tmds.Linux.LibC.O_NOFOLLOW));
        made.SetOwner(entry.Uid, entry.Gid, (ushort)entry.Mode);
    }
}
