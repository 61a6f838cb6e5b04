using System.Buffers;
using System.Globalization;
using System.Text;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>Writes a tar archive in the pax format. Names and attributes keep their bytes; times are whole seconds.</summary>
/// <param name="archive">Where it goes; stays open.</param>
public sealed class ArchiveWriter(Stream archive)
{
    // A file that keeps shrinking is then archived as empty.
    private const int MaxRepeats = 3;

    private static readonly byte[] s_zeros = new byte[2 * TarBlock.Bytes];

    private readonly Dictionary<(uint Major, uint Minor, ulong Inode), string> _names = [];

    /// <summary>
    /// If set, a file that shrinks does not end the archive, and the caller must fail once the other files are written. Each such file
    /// is added again with its new size, so that unpacking leaves no zeros.
    /// </summary>
    internal ShrunkFiles? Shrunk { get; init; }

    /// <summary>
    /// Adds a file, or a directory without its content. A second name of a file becomes a hard link. Sockets are left out.
    /// </summary>
    /// <param name="file">The file.</param>
    /// <param name="name">Its name in the archive.</param>
    /// <param name="isKept">Selects the extended attributes by name.</param>
    /// <param name="isEmpty">Leaves out the content of a regular file.</param>
    /// <exception cref="IOException">The file shrank while it was read.</exception>
    [SupportedOSPlatform("linux")]
    public void Add(ScopedFile file, string name, Func<string, bool> isKept, bool isEmpty = false)
    {
        var status = file.Status;
        ArchiveEntryType? type = file.IsFolder ? ArchiveEntryType.Directory
            : S_ISREG(status.stx_mode) ? ArchiveEntryType.File
            : file.IsLink ? ArchiveEntryType.SymbolicLink
            : S_ISCHR(status.stx_mode) ? ArchiveEntryType.CharacterDevice
            : S_ISBLK(status.stx_mode) ? ArchiveEntryType.BlockDevice
            : S_ISFIFO(status.stx_mode) ? ArchiveEntryType.Fifo : null;
        if (type is null)
        {
            return;
        }

        var link = file.IsLink ? file.ReadLink() : "";
        if (!file.IsFolder && status.stx_nlink > 1 && !_names.TryAdd(file.Identity, name))
        {
            (type, link) = (ArchiveEntryType.HardLink, _names[file.Identity]);
        }

        var entry = new ArchiveEntry(type.Value, file.IsFolder ? name.TrimEnd('/') + "/" : name)
        {
            LinkName = link,
            Size = type == ArchiveEntryType.File && !isEmpty ? (long)(ulong)status.stx_size : 0,
            Mode = (ushort)(status.stx_mode & 0xFFF),
            Uid = status.stx_uid,
            Gid = status.stx_gid,
            Modified = TarBlock.Time(status.stx_mtime.tv_sec, 0),
            Device = (status.stx_rdev_major, status.stx_rdev_minor),

            // A pax key cannot have an equals sign.
            Attributes = [.. file.ReadAttributes().Where(one => isKept(one.Key) && !one.Key.Contains('=', StringComparison.Ordinal))],
        };

        // Opened by its descriptor, because its name may belong to a device by now.
        using var content = entry.Size > 0 ? File.OpenRead(file.Path) : null;
        Add(entry, content);
    }

    /// <summary>Adds an entry.</summary>
    /// <param name="entry">Its header.</param>
    /// <param name="content">Its first <see cref="ArchiveEntry.Size"/> bytes are written.</param>
    /// <exception cref="IOException">The content is shorter. The archive then ends within this entry, so no reader accepts it.</exception>
    public void Add(ArchiveEntry entry, Stream? content = null)
    {
        var read = AddOnce(entry, content);
        if (read == entry.Size || Shrunk is null || content is null)
        {
            return;
        }

        Shrunk.Add(entry.Name);
        for (var repeat = 1; read < entry.Size; repeat++)
        {
            entry = entry with { Size = repeat <= MaxRepeats ? Math.Min(read, content.Length) : 0 };
            content.Position = 0;
            read = AddOnce(entry, content);
        }
    }

    /// <summary>Writes the end blocks.</summary>
    public void Finish() => archive.Write(s_zeros);

    /// <summary>Returns how many bytes the content had before its first end.</summary>
    private long AddOnce(ArchiveEntry entry, Stream? content)
    {
        using var pax = new MemoryStream();
        AddName("path", entry.Name);
        AddName("linkpath", entry.LinkName);
        AddNumber("size", entry.Size, 33);
        AddNumber("uid", entry.Uid, 21);
        AddNumber("gid", entry.Gid, 21);
        foreach (var (name, value) in entry.Attributes)
        {
            PaxRecords.Write(pax, PaxRecords.AttributePrefix + name, value);
        }

        if (pax.Length > 0)
        {
            pax.Position = 0;
            Write(new ArchiveEntry((ArchiveEntryType)'x', "PaxHeaders.0/entry") { Size = pax.Length }, pax);
        }

        return Write(entry, content ?? Stream.Null);

        void AddName(string key, string name)
        {
            if (PathEncoding.GetBytes(name) is { Length: > 100 } bytes)
            {
                PaxRecords.Write(pax, key, bytes);
            }
        }

        void AddNumber(string key, long value, int fieldBits)
        {
            if (value >> fieldBits != 0)
            {
                PaxRecords.Write(pax, key, Encoding.ASCII.GetBytes(value.ToString(CultureInfo.InvariantCulture)));
            }
        }
    }

    private long Write(ArchiveEntry entry, Stream content)
    {
        var length = entry.Size;
        archive.Write(TarBlock.Format(entry));
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(entry.Size, 1 << 17));
        try
        {
            for (var rest = entry.Size; rest > 0; rest -= buffer.Length)
            {
                var part = buffer.AsSpan(0, (int)Math.Min(rest, buffer.Length));
                var count = content.ReadAtLeast(part, part.Length, throwOnEndOfStream: false);
                if (count < part.Length)
                {
                    if (Shrunk is null)
                    {
                        throw new IOException(ShrunkFiles.Describe(entry.Name));
                    }

                    length = Math.Min(length, entry.Size - rest + count);
                    part[count..].Clear();
                }

                archive.Write(part);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        archive.Write(s_zeros, 0, TarBlock.Padding(entry.Size));
        return length;
    }
}
