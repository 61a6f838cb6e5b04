using System.Buffers;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>
/// A member of a pax archive that can be copied under another name. Unlike an <see cref="ArchiveEntry"/>, it keeps all else byte for
/// byte, such as times in nanoseconds and sparse maps of any size. Whatever is malformed throws <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class TarMember
{
    private const int MaxPaxBytes = 1 << 20;
    private const string SparseName = "GNU.sparse.name";

    private static readonly byte[] s_zeros = new byte[TarBlock.Bytes];

    private readonly Stream _source;
    private readonly byte[] _header;
    private readonly OrderedDictionary<string, byte[]> _pax;

    private TarMember(Stream source, byte[] header, OrderedDictionary<string, byte[]> pax)
    {
        (_source, _header, _pax) = (source, header, pax);
        Name = TextOf(pax.ContainsKey(SparseName) ? SparseName : "path", TarBlock.Name).TrimEnd('/');
        Size = NotNegative(
            pax.TryGetValue("size", out var size) ? PaxRecords.Decimal(size) : TarBlock.Number(header.AsSpan(TarBlock.Size)));
    }

    public string Name { get; }

    /// <summary>The bytes that the archive stores for it.</summary>
    public long Size { get; }

    public ArchiveEntryType Type => (ArchiveEntryType)_header[TarBlock.TypeFlag];

    public string LinkName => TextOf("linkpath", TarBlock.LinkName);

    public long ModifiedSeconds => NotNegative(TarBlock.Number(_header.AsSpan(TarBlock.Modified)));

    /// <summary>Reads the next member's headers. Null after the first end block.</summary>
    public static TarMember? Read(Stream source)
    {
        OrderedDictionary<string, byte[]> pax = [];
        while (ReadBlock(source) is var header && header.AsSpan().ContainsAnyExcept((byte)0))
        {
            TarBlock.VerifyChecksum(header);
            var member = new TarMember(source, header, pax);
            if ((char)member.Type is not ('x' or 'g'))
            {
                return Enum.IsDefined(member.Type) && (member.Type == ArchiveEntryType.File || member.Size == 0) ? member
                    : throw TarBlock.Invalid("its type is unknown or cannot have content");
            }

            var records = ParsePax(member.ReadContent(MaxPaxBytes));
            pax = (char)member.Type == 'x' ? records : [];
        }

        return null;
    }

    public static byte[] ReadBlock(Stream source)
    {
        var block = new byte[TarBlock.Bytes];
        Fill(source, block);
        return block;
    }

    public byte[] ReadContent(int maxBytes)
    {
        var content = Size <= maxBytes ? new byte[Size] : throw new InvalidDataException($"{Name} has more than {maxBytes} bytes");
        CopyContent(new MemoryStream(content));
        return content;
    }

    /// <summary>Copies the stored bytes, and moves to the next member.</summary>
    public void CopyContent(Stream target)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(256 << 10);
        for (var left = Size; left > 0; left -= buffer.Length)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(left, buffer.Length));
            Fill(_source, part);
            target.Write(part);
        }

        Fill(_source, buffer.AsSpan(0, TarBlock.Padding(Size)));
        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Copies the whole member, once. <paramref name="rename"/> gets its name, and the target of a hard link.</summary>
    public void CopyTo(Stream target, Func<string, string> rename)
    {
        var name = rename(Name) + (Type == ArchiveEntryType.Directory ? "/" : "");
        if (_pax.ContainsKey(SparseName))
        {
            // A tar that knows no sparse files must not take the map for the file's content.
            _pax[SparseName] = PathEncoding.GetBytes(name);
            name = name.Insert(name.LastIndexOf('/') + 1, "GNUSparseFile.0/");
        }

        SetText("path", TarBlock.Name, name);
        if (Type == ArchiveEntryType.HardLink)
        {
            SetText("linkpath", TarBlock.LinkName, rename(LinkName));
        }

        _header.AsSpan(TarBlock.Prefix).Clear();
        TarBlock.WriteChecksum(_header);
        WritePax(target);
        target.Write(_header);
        CopyContent(target);
        target.Write(s_zeros, 0, TarBlock.Padding(Size));
    }

    private static long NotNegative(long number) => number >= 0 ? number : throw TarBlock.Invalid("a number is negative");

    private static void Fill(Stream source, Span<byte> buffer)
    {
        if (source.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) < buffer.Length)
        {
            throw new InvalidDataException("it is cut off");
        }
    }

    private static OrderedDictionary<string, byte[]> ParsePax(ReadOnlySpan<byte> bytes)
    {
        OrderedDictionary<string, byte[]> records = [];
        foreach (var (key, value) in PaxRecords.Split(bytes))
        {
            // GNU tar skips blanks before a key, so it would take " path" for a name that nobody has checked.
            records[key] = key[0] > ' ' ? value : throw TarBlock.Invalid("a pax key starts with a blank");
        }

        return records;
    }

    private void WritePax(Stream target)
    {
        using var records = new MemoryStream();
        foreach (var (key, value) in _pax)
        {
            PaxRecords.Write(records, key, value);
        }

        if (records.Length > MaxPaxBytes)
        {
            throw new InvalidDataException($"the attributes of {Name} have more than {MaxPaxBytes} bytes");
        }

        if (records.Length > 0)
        {
            records.Position = 0;
            new ArchiveWriter(target).Add(new((ArchiveEntryType)'x', "PaxHeaders.0/entry") { Size = records.Length }, records);
        }
    }

    private string TextOf(string key, Range field) => TarBlock.Text(_pax.TryGetValue(key, out var value) ? value : _header.AsSpan(field));

    private void SetText(string key, Range field, string text)
    {
        var room = _header.AsSpan(field);
        TarBlock.Write(room, text);
        _pax.Remove(key);
        if (PathEncoding.GetBytes(text) is var bytes && bytes.Length > room.Length)
        {
            _pax[key] = bytes;
        }
    }
}
