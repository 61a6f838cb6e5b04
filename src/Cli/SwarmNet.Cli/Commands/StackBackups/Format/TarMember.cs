using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>
/// A member of a pax archive that can be copied under another name. Unlike an <see cref="ArchiveEntry"/>, it keeps all else byte for
/// byte, such as times in nanoseconds and sparse maps of any size. Whatever is malformed throws <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class TarMember
{
    public const int BlockBytes = 512;

    private const int MaxPaxBytes = 1 << 20;
    private const int TypeFlag = 156;
    private const string SparseName = "GNU.sparse.name";

    private static readonly byte[] s_zeros = new byte[BlockBytes];
    private static readonly Range s_name = 0..100;
    private static readonly Range s_size = 124..136;
    private static readonly Range s_modified = 136..148;
    private static readonly Range s_checksum = 148..156;
    private static readonly Range s_linkName = 157..257;
    private static readonly Range s_prefix = 345..500;

    private readonly Stream _source;
    private readonly byte[] _header;
    private readonly OrderedDictionary<string, byte[]> _pax;

    private TarMember(Stream source, byte[] header, OrderedDictionary<string, byte[]> pax)
    {
        (_source, _header, _pax) = (source, header, pax);
        Name = TextOf(pax.ContainsKey(SparseName) ? SparseName : "path", s_name).TrimEnd('/');
        Size = pax.TryGetValue("size", out var size) ? Decimal(size) : Number(header.AsSpan(s_size));
    }

    public string Name { get; }

    /// <summary>The bytes that the archive stores for it.</summary>
    public long Size { get; }

    public ArchiveEntryType Type => (ArchiveEntryType)_header[TypeFlag];

    public string LinkName => TextOf("linkpath", s_linkName);

    public long ModifiedSeconds => Number(_header.AsSpan(s_modified));

    /// <summary>Reads the next member's headers. Null after the first end block.</summary>
    public static TarMember? Read(Stream source)
    {
        OrderedDictionary<string, byte[]> pax = [];
        while (ReadBlock(source) is var header && header.AsSpan().ContainsAnyExcept((byte)0))
        {
            if (Number(header.AsSpan(s_checksum)) != SumOf(header))
            {
                throw Malformed();
            }

            var member = new TarMember(source, header, pax);
            if ((char)member.Type is not ('x' or 'g'))
            {
                return Enum.IsDefined(member.Type) && (member.Type == ArchiveEntryType.File || member.Size == 0) ? member
                    : throw Malformed();
            }

            var records = ParsePax(member.ReadContent(MaxPaxBytes));
            pax = (char)member.Type == 'x' ? records : [];
        }

        return null;
    }

    public static byte[] ReadBlock(Stream source)
    {
        var block = new byte[BlockBytes];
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

        Fill(_source, buffer.AsSpan(0, PaddingOf(Size)));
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

        SetText("path", s_name, name);
        if (Type == ArchiveEntryType.HardLink)
        {
            SetText("linkpath", s_linkName, rename(LinkName));
        }

        _header.AsSpan(s_prefix).Clear();
        Encoding.ASCII.GetBytes(Convert.ToString(SumOf(_header), 8).PadLeft(6, '0') + "\0 ", _header.AsSpan(s_checksum));
        WritePax(target);
        target.Write(_header);
        CopyContent(target);
        target.Write(s_zeros, 0, PaddingOf(Size));
    }

    private static InvalidDataException Malformed() => new("a tar header is malformed");

    private static int PaddingOf(long size) => (int)(-size & (BlockBytes - 1));

    private static void Fill(Stream source, Span<byte> buffer)
    {
        if (source.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) < buffer.Length)
        {
            throw new InvalidDataException("it is cut off");
        }
    }

    private static int SumOf(byte[] header)
    {
        var sum = 0;
        for (var i = 0; i < BlockBytes; i++)
        {
            sum += i >= s_checksum.Start.Value && i < s_checksum.End.Value ? ' ' : header[i];
        }

        return sum;
    }

    /// <summary>Octal digits, or with the first bit set a big-endian number.</summary>
    private static long Number(ReadOnlySpan<byte> field)
    {
        if (field[0] == 0x80)
        {
            return BinaryPrimitives.ReadInt64BigEndian(field[^sizeof(long)..]) is >= 0 and var wide ? wide : throw Malformed();
        }

        var value = 0L;
        foreach (var digit in field.Trim(" \0"u8))
        {
            value = digit is >= (byte)'0' and <= (byte)'7' ? (value * 8) + (digit - '0') : throw Malformed();
        }

        return value;
    }

    private static long Decimal(ReadOnlySpan<byte> digits) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : throw Malformed();

    /// <summary>Each record is <c>LENGTH KEY=VALUE</c> and a line feed.</summary>
    private static OrderedDictionary<string, byte[]> ParsePax(ReadOnlySpan<byte> bytes)
    {
        OrderedDictionary<string, byte[]> records = [];
        while (!bytes.IsEmpty)
        {
            var (space, equals) = (bytes.IndexOf((byte)' '), bytes.IndexOf((byte)'='));
            var length = space > 0 && equals > space ? Decimal(bytes[..space]) : throw Malformed();
            if (length < equals + 2 || length > bytes.Length || bytes[space + 1] <= ' ' || bytes[..equals].Contains((byte)0))
            {
                throw Malformed();
            }

            records[PathEncoding.GetString(bytes[(space + 1)..equals])] = bytes[(equals + 1)..((int)length - 1)].ToArray();
            bytes = bytes[(int)length..];
        }

        return records;
    }

    private void WritePax(Stream target)
    {
        using var records = new MemoryStream();
        foreach (var (key, value) in _pax)
        {
            // The length counts its own digits.
            byte[] rest = [(byte)' ', .. PathEncoding.GetBytes(key), (byte)'=', .. value, (byte)'\n'];
            var length = rest.Length + $"{rest.Length + $"{rest.Length}".Length}".Length;
            records.Write([.. Encoding.ASCII.GetBytes($"{length}"), .. rest]);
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

    private string TextOf(string key, Range field)
    {
        var bytes = _pax.TryGetValue(key, out var value) ? value : _header.AsSpan(field);
        return PathEncoding.GetString(bytes.IndexOf((byte)0) is >= 0 and var end ? bytes[..end] : bytes);
    }

    private void SetText(string key, Range field, string text)
    {
        var bytes = PathEncoding.GetBytes(text);
        var room = _header.AsSpan(field);
        room.Clear();
        bytes.AsSpan(0, Math.Min(bytes.Length, room.Length)).CopyTo(room);
        _pax.Remove(key);
        if (bytes.Length > room.Length)
        {
            _pax[key] = bytes;
        }
    }
}
