using System.Formats.Tar;
using System.Text;
using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Unpacks one layer archive (OCI image-spec <c>layer.md</c>) into a folder in overlayfs's form: a whiteout
/// <c>.wh.name</c> becomes the character device 0:0 <c>name</c>, an opaque marker the attribute <c>trusted.overlay.opaque</c>.
/// Keeps owners, modes, times, hard links, devices and attributes. Writes nothing outside the folder, whatever the archive says.
/// </summary>
/// <param name="root">The folder.</param>
/// <param name="record">Is told which bytes of the archive become which file.</param>
internal sealed class LayerUnpacker(string root, LayerRecord record)
{
    private const string WhiteoutPrefix = ".wh.";
    private const string OpaqueMarker = ".wh..wh..opq";
    internal const string AttributePrefix = "SCHILY.xattr.";
    private const UnixFileMode FolderMode = (UnixFileMode)0x1ED; // 0755

    // Writing into a folder changes its time, so folders get theirs at the end.
    private readonly List<(string Path, DateTimeOffset Time)> _folderTimes = [];

    /// <summary>Bytes of all regular files so far.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Unpacks <paramref name="archive"/>, which is read to its last entry. Blocks.</summary>
    /// <exception cref="ImageException">The archive is damaged, or names something impossible.</exception>
    public void Unpack(Stream archive, CancellationToken cancellationToken)
    {
        try
        {
            using var reader = new TarReader(archive, leaveOpen: true);
            while (reader.GetNextEntry() is { } entry)
            {
                cancellationToken.ThrowIfCancellationRequested();
                Write(entry);
            }
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or FormatException or NotSupportedException)
        {
            throw new ImageException(ImageError.Invalid, $"a layer is not a tar archive that can be read: {e.Message}", e);
        }

        foreach (var (path, time) in Enumerable.Reverse(_folderTimes))
        {
            // A later entry may have put a link, which can lead anywhere, or a file in the place of a folder on the way.
            if (Directory.Exists(path) && ScopedPath.Resolve(root, path[root.Length..], followLast: true) == path)
            {
                FileNodes.ChangeTimes(path, time);
            }
        }
    }

    private void Write(TarEntry entry)
    {
        if (entry.EntryType is TarEntryType.GlobalExtendedAttributes)
        {
            return;
        }

        var path = ScopedPath.Resolve(root, entry.Name, followLast: false);
        if (path == root)
        {
            WriteOwner(root, entry);
            return;
        }

        var parent = Path.GetDirectoryName(path)!;
        Directory.CreateDirectory(parent, FolderMode);
        var name = Path.GetFileName(path);
        if (name.StartsWith(WhiteoutPrefix, StringComparison.Ordinal))
        {
            WriteWhiteout(parent, name);
            return;
        }

        if (WriteNode(entry, path))
        {
            WriteOwner(path, entry);
        }
    }

    private void WriteWhiteout(string parent, string name)
    {
        if (name == OpaqueMarker)
        {
            FileNodes.SetAttribute(parent, "trusted.overlay.opaque", "y"u8);
        }
        else if (!name.StartsWith(WhiteoutPrefix + WhiteoutPrefix, StringComparison.Ordinal))
        {
            var path = Path.Combine(parent, name[WhiteoutPrefix.Length..]);
            if (path == parent || Path.GetFileName(path) is ".." or ".")
            {
                throw new ImageException(ImageError.Invalid, $"a layer has the whiteout {name}, which names no file");
            }

            Clear(path);
            FileNodes.Make(path, S_IFCHR);
        }
    }

    /// <summary>False when the entry shares its inode, owner and mode with another.</summary>
    private bool WriteNode(TarEntry entry, string path)
    {
        switch (entry.EntryType)
        {
            case TarEntryType.Directory:
                if (!Directory.Exists(path) || new FileInfo(path).LinkTarget is not null)
                {
                    Clear(path);
                    Directory.CreateDirectory(path, FolderMode);
                }

                return true;
            case TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.ContiguousFile:
                Clear(path);
                using (var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, 1))
                {
                    if (entry.DataStream is { } content)
                    {
                        record.Copy(content, file, path[root.Length..]);
                    }

                    SizeBytes += file.Length;
                }

                return true;
            case TarEntryType.SymbolicLink:
                Clear(path);
                FileNodes.LinkSymbolically(entry.LinkName, path);
                return true;
            case TarEntryType.HardLink:
                var existing = ScopedPath.Resolve(root, entry.LinkName, followLast: false);
                if (existing != path)
                {
                    Clear(path);
                    FileNodes.Link(existing, path);
                }

                return false;
            case TarEntryType.CharacterDevice or TarEntryType.BlockDevice or TarEntryType.Fifo:
                Clear(path);
                MakeNode((PosixTarEntry)entry, path);
                return true;
            default:
                throw new ImageException(ImageError.Invalid, $"a layer has an entry of type {entry.EntryType} ({entry.Name}), which no image should have");
        }
    }

    // What is there came out of this very archive.
    private void Clear(string path)
    {
        if (FileNodes.TryGetStatus(path) is { } there)
        {
            if (S_ISREG(there.stx_mode) || S_ISDIR(there.stx_mode))
            {
                record.Break();
            }

            FileTree.Remove(path);
        }
    }

    private static void MakeNode(PosixTarEntry entry, string path)
    {
        var type = entry.EntryType switch
        {
            TarEntryType.CharacterDevice => S_IFCHR,
            TarEntryType.BlockDevice => S_IFBLK,
            _ => S_IFIFO,
        };
        var device = type == S_IFIFO ? 0 : makedev((uint)entry.DeviceMajor, (uint)entry.DeviceMinor);
        FileNodes.Make(path, type, device);
    }

    private void WriteOwner(string path, TarEntry entry)
    {
        FileNodes.ChangeOwner(path, (uint)entry.Uid, (uint)entry.Gid);
        if (entry.EntryType != TarEntryType.SymbolicLink)
        {
            FileNodes.ChangeMode(path, (ushort)entry.Mode);
        }

        foreach (var (name, value) in Attributes(entry))
        {
            FileNodes.SetAttribute(path, name, value);
        }

        if (entry.EntryType == TarEntryType.Directory)
        {
            _folderTimes.Add((path, entry.ModificationTime));
        }
        else
        {
            FileNodes.ChangeTimes(path, entry.ModificationTime);
        }
    }

    /// <summary>Extended attributes that an archive may give a file.</summary>
    /// <exception cref="ImageException">One that the archive's reader has damaged.</exception>
    internal static IEnumerable<(string Name, byte[] Value)> Attributes(TarEntry entry) =>
        from attribute in (entry as PaxTarEntry)?.ExtendedAttributes ?? new Dictionary<string, string>()
        where attribute.Key.StartsWith(AttributePrefix, StringComparison.Ordinal)
        let name = attribute.Key[AttributePrefix.Length..]
        where IsKept(name)
        select (name, AttributeBytes(name, attribute.Value));

    /// <summary>trusted.* belongs to overlayfs: a layer must not make its own whiteouts or redirects.</summary>
    internal static bool IsKept(string attribute) => attribute == "security.capability" || attribute.StartsWith("user.", StringComparison.Ordinal);

    // The reader decodes records as UTF-8, but a capability is binary: one with a byte above 0x7f (for example setuid's)
    // arrives damaged, and is refused rather than written wrong.
    private static byte[] AttributeBytes(string name, string value) =>
        name != "security.capability" || !value.Contains('\uFFFD', StringComparison.Ordinal)
            ? Encoding.UTF8.GetBytes(value)
            : throw new ImageException(ImageError.Invalid, "a layer has a file capability that this tar reader cannot read (bytes above 0x7f)");
}
