using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Unpacks one layer archive (OCI image-spec <c>layer.md</c>) into a folder in overlayfs's form: a whiteout
/// <c>.wh.name</c> becomes the character device 0:0 <c>name</c>, an opaque marker the attribute <c>trusted.overlay.opaque</c>.
/// Keeps owners, modes, times, hard links, devices and attributes. Writes nothing outside the folder, whatever the archive says.
/// </summary>
/// <remarks>Paths are in <see cref="PathEncoding"/>. <c>System.IO</c> would open another file than the one that was checked.</remarks>
/// <param name="root">The folder.</param>
/// <param name="record">Is told which bytes of the archive become which file.</param>
internal sealed class LayerUnpacker(string root, LayerRecord record)
{
    private const string WhiteoutPrefix = ".wh.";
    private const string OpaqueMarker = ".wh..wh..opq";

    // Writing into a folder changes its time, so folders get theirs at the end.
    private readonly List<(string Path, DateTimeOffset Time)> _folderTimes = [];
    private readonly HashSet<string> _whiteouts = new(StringComparer.Ordinal);
    private readonly HashSet<string> _implied = new(StringComparer.Ordinal);

    /// <summary>Bytes of all regular files so far.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Paths in the layer of the directories that have no entry of their own.</summary>
    public IEnumerable<string> Implied => _implied.Select(path => path[root.Length..]);

    /// <summary>Sets owner, attributes and mode in this order, because a change of owner drops capabilities and set-id bits.</summary>
    public static void SetMetadata(string path, uint uid, uint gid, ushort mode, IEnumerable<KeyValuePair<string, byte[]>> attributes)
    {
        var status = FileNodes.TryGetStatus(path)!.Value;
        if (status.stx_uid != uid || status.stx_gid != gid)
        {
            FileNodes.ChangeOwner(path, uid, gid);
        }

        ArchivedAttributes.Apply(attributes, (name, value) => FileNodes.SetAttribute(path, name, value));
        if (!S_ISLNK(status.stx_mode))
        {
            FileNodes.ChangeMode(path, mode);
        }
    }

    /// <summary>Unpacks <paramref name="archive"/>, which is read to its last entry. Blocks.</summary>
    /// <exception cref="InvalidDataException">The archive is damaged.</exception>
    /// <exception cref="ImageException">It names something impossible.</exception>
    public void Unpack(Stream archive, CancellationToken cancellationToken)
    {
        var reader = new ArchiveReader(archive);
        while (reader.Next() is { } entry)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Write(reader, entry);
        }

        foreach (var (path, time) in _folderTimes)
        {
            // A later entry may have put a link, which can lead anywhere, or a file in the place of a folder on the way.
            if (IsFolder(FileNodes.TryGetStatus(path)) && ScopedPath.Resolve(root, path[root.Length..], followLast: true) == path)
            {
                FileNodes.ChangeTimes(path, time);
            }
        }
    }

    private static bool IsFolder(statx? status) => status is { } there && S_ISDIR(there.stx_mode);

    private static void MakeOpaque(string folder) => FileNodes.SetAttribute(folder, "trusted.overlay.opaque", "y"u8);

    // As in Docker, ".." is removed from the text before any link is followed.
    private string Resolve(string name) => ScopedPath.Resolve(root, Path.GetFullPath("/" + name), followLast: false);

    private void Write(ArchiveReader reader, ArchiveEntry entry)
    {
        var path = Resolve(entry.Name);
        if (path != root)
        {
            var (parent, name) = (Path.GetDirectoryName(path)!, Path.GetFileName(path));
            MakeParents(parent);
            if (name.StartsWith(WhiteoutPrefix, StringComparison.Ordinal))
            {
                WriteWhiteout(parent, name);
                return;
            }

            WriteNode(reader, entry, path);
        }
        else if (entry.Type != ArchiveEntryType.Directory)
        {
            return;
        }

        // A hard link shares its metadata with its file. Docker applies the link's, which breaks archives that leave it at a default.
        if (entry.Type == ArchiveEntryType.HardLink)
        {
            return;
        }

        _implied.Remove(path);
        SetMetadata(path, entry.Uid, entry.Gid, entry.Mode, entry.Attributes);
        if (entry.Type == ArchiveEntryType.Directory)
        {
            _folderTimes.Add((path, entry.Modified));
        }
        else
        {
            FileNodes.ChangeTimes(path, entry.Modified);
        }
    }

    private void MakeParents(string folder)
    {
        var missing = new Stack<string>();
        for (; folder != root && !IsFolder(FileNodes.TryGetStatus(folder)); folder = Path.GetDirectoryName(folder)!)
        {
            missing.Push(folder);
        }

        foreach (var path in missing)
        {
            if (!_whiteouts.Contains(path))
            {
                _implied.Add(FileNodes.TryGetStatus(path) is null ? path
                    : throw new ImageException(ImageError.Invalid,
                        $"a layer has files in {path[root.Length..]}, which is not a directory"));
            }

            MakeFolder(path);
            SetMetadata(path, 0, 0, 0x1ED, []);
        }
    }

    private void MakeFolder(string path)
    {
        var isDeletedBelow = _whiteouts.Contains(path);
        Clear(path);
        FileNodes.CreateDirectory(path);
        if (isDeletedBelow)
        {
            MakeOpaque(path);
        }
    }

    // A whiteout hides only what lower layers have, wherever it stands in the archive.
    private void WriteWhiteout(string parent, string name)
    {
        var hidden = name[WhiteoutPrefix.Length..];
        if (name == OpaqueMarker)
        {
            MakeOpaque(parent);
        }
        else if (hidden is "" or "." or "..")
        {
            throw new ImageException(ImageError.Invalid, $"a layer has the whiteout {name}, which names no file");
        }
        else if (!hidden.StartsWith(WhiteoutPrefix, StringComparison.Ordinal))
        {
            var path = $"{parent}/{hidden}";
            var own = FileNodes.TryGetStatus(path);
            if (own is null)
            {
                FileNodes.Make(path, S_IFCHR);
                _whiteouts.Add(path);
            }
            else if (IsFolder(own))
            {
                MakeOpaque(path);
                _implied.Remove(path);
            }
        }
    }

    private void WriteNode(ArchiveReader reader, ArchiveEntry entry, string path)
    {
        switch (entry.Type)
        {
            case ArchiveEntryType.Directory:
                if (!IsFolder(FileNodes.TryGetStatus(path)))
                {
                    MakeFolder(path);
                }

                break;
            case ArchiveEntryType.File:
                Clear(path);
                using (var file = FileNodes.Create(path))
                {
                    record.Copy(reader, file, path[root.Length..]);
                }

                SizeBytes += entry.Size;
                break;
            case ArchiveEntryType.SymbolicLink:
                Clear(path);
                FileNodes.LinkSymbolically(entry.LinkName, path);
                break;
            case ArchiveEntryType.HardLink:
                if (Resolve(entry.LinkName) is var existing && (existing != path || FileNodes.TryGetStatus(path) is null))
                {
                    Clear(path);
                    FileNodes.Link(existing, path);
                }

                break;
            case ArchiveEntryType.CharacterDevice or ArchiveEntryType.BlockDevice or ArchiveEntryType.Fifo:
                Clear(path);
                FileNodes.Make(path, entry.FileType, makedev(entry.Device.Major, entry.Device.Minor));
                break;
            default:
                throw new ImageException(ImageError.Invalid, $"unhandled tar header type {(int)entry.Type} in a layer ({entry.Name})");
        }
    }

    // What is there came out of this very archive.
    private void Clear(string path)
    {
        _whiteouts.Remove(path);
        if (FileNodes.TryGetStatus(path) is { } there)
        {
            if ((S_ISREG(there.stx_mode) && there.stx_size > 0) || (S_ISDIR(there.stx_mode) && FileNodes.List(path).Count > 0))
            {
                record.Break();
            }

            FileTree.Remove(path);
        }
    }
}
