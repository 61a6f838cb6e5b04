using System.Buffers;
using System.Text;

namespace SwarmNet.Linux;

/// <summary>
/// Reads tar archives in the V7, ustar, pax, GNU and star formats, with GNU's four sparse formats. Names and attributes keep their bytes,
/// and the end blocks are optional. The reader never reads ahead, and leaves the stream open.
/// </summary>
/// <remarks>
/// A malformed or truncated archive throws <see cref="InvalidDataException"/>. So does a long name, a pax header or a sparse map of more
/// than 1 MiB, and a sparse file of more than 1 TiB.
/// </remarks>
/// <param name="archive">The uncompressed archive.</param>
public sealed class ArchiveReader(Stream archive)
{
    private const int MaxMetadataBytes = 1 << 20;
    private const long MaxSparseBytes = 1L << 40;
    private const ArchiveEntryType GnuSparse = (ArchiveEntryType)'S';

    private readonly byte[] _block = new byte[TarBlock.Bytes];
    private long _size;
    private long _unread;
    private int _padding;
    private bool _isAtEnd;

    /// <summary>The ranges of the current file that the archive stores, in order. The rest of the file is holes.</summary>
    public IReadOnlyList<(long Offset, long Length)> Extents { get; private set; } = [];

    /// <summary>Moves to the next entry; null at the end.</summary>
    public ArchiveEntry? Next()
    {
        var (pax, name, link) = ((PaxRecords?)null, "", "");
        while (NextHeader() is { } entry)
        {
            StartContent(entry);
            switch ((char)entry.Type)
            {
                case 'x':
                    pax = new PaxRecords(ReadMetadata());
                    break;
                case 'g':
                    // Docker does not apply global headers either.
                    (pax, name, link) = (null, "", "");
                    break;
                case 'L':
                    name = TarBlock.Text(ReadMetadata());
                    break;
                case 'K':
                    link = TarBlock.Text(ReadMetadata());
                    break;
                default:
                    entry = pax?.Apply(entry) ?? entry;
                    entry = entry with { Name = name.Length > 0 ? name : entry.Name, LinkName = link.Length > 0 ? link : entry.LinkName };
                    return Complete(entry, pax);
            }
        }

        return null;
    }

    /// <summary>Copies the content of the current entry, once.</summary>
    /// <param name="file">An empty stream. For a sparse file it must be seekable.</param>
    /// <param name="afterPart">Called every few megabytes of a large file.</param>
    public void CopyTo(Stream file, Action? afterPart = null)
    {
        const long PartBytes = 8 << 20;
        var end = 0L;
        foreach (var (offset, length) in Extents)
        {
            if (offset != end)
            {
                file.Position = offset;
            }

            var left = length;
            for (; left > PartBytes; left -= PartBytes)
            {
                Copy(file, PartBytes);
                afterPart?.Invoke();
            }

            Copy(file, left);
            end = offset + length;
        }

        if (end < _size)
        {
            file.SetLength(_size);
        }
    }

    private static bool HasContent(ArchiveEntry entry) => entry.Type is < ArchiveEntryType.HardLink or > ArchiveEntryType.Fifo;

    private static InvalidDataException Truncated() => new("unexpected EOF");

    private ArchiveEntry? NextHeader()
    {
        Copy(Stream.Null, _unread);
        _isAtEnd = _isAtEnd || archive.ReadAtLeast(_block.AsSpan(0, _padding), _padding, throwOnEndOfStream: false) < _padding
            || !TryReadBlock();
        if (!_isAtEnd && !_block.AsSpan().ContainsAnyExcept((byte)0))
        {
            _isAtEnd = true;
            if (TryReadBlock() && _block.AsSpan().ContainsAnyExcept((byte)0))
            {
                throw TarBlock.Invalid("data follows a single end block");
            }
        }

        return _isAtEnd ? null : TarBlock.Parse(_block);
    }

    private void StartContent(ArchiveEntry entry)
    {
        _unread = !HasContent(entry) ? 0 : entry.Size >= 0 ? entry.Size : throw TarBlock.Invalid("a size is negative");
        _padding = TarBlock.Padding(_unread);
    }

    private ArchiveEntry Complete(ArchiveEntry entry, PaxRecords? pax)
    {
        var isGnuSparse = entry.Type == GnuSparse;
        entry = (char)entry.Type switch
        {
            '\0' when entry.Name.EndsWith('/') => entry with { Type = ArchiveEntryType.Directory },
            '\0' or '7' or 'S' => entry with { Type = ArchiveEntryType.File },
            _ => entry,
        };
        StartContent(entry);
        _size = _unread;
        if (isGnuSparse)
        {
            _size = TarBlock.IsGnu(_block) ? TarBlock.Number(_block.AsSpan(483..495)) : throw TarBlock.Invalid("a sparse file has no map");
            SetExtents(ReadGnuMap());
        }
        else if (pax is not null && HasContent(entry) && ReadPaxMap(pax) is { } map)
        {
            entry = entry with { Name = pax.Text("GNU.sparse.name") ?? entry.Name };
            _size = pax.Number("GNU.sparse.size") ?? pax.Number("GNU.sparse.realsize") ?? entry.Size;
            SetExtents(map);
        }
        else
        {
            Extents = _size > 0 ? [(0, _size)] : [];
        }

        return entry with { Size = _size };
    }

    /// <param name="map">Offsets and lengths in turn.</param>
    private void SetExtents(List<long> map)
    {
        if (_size is < 0 or > MaxSparseBytes)
        {
            throw TarBlock.Invalid($"a sparse file has {_size} bytes; the limit is 1 TiB");
        }

        var extents = new List<(long, long)>();
        var (end, stored) = (0L, 0L);
        for (var i = 0; i < map.Count; i += 2)
        {
            var (offset, length) = (map[i], map[i + 1]);
            if (offset < end || length < 0 || length > _size - offset)
            {
                throw TarBlock.Invalid("a sparse map overlaps itself or exceeds its file");
            }

            (end, stored) = (offset + length, stored + length);
            if (length > 0)
            {
                extents.Add((offset, length));
            }
        }

        Extents = stored == _unread ? extents : throw TarBlock.Invalid("a sparse map does not match the stored data");
    }

    // Four pairs are in the header and 21 in each extension block. The byte after them says whether another block follows.
    private List<long> ReadGnuMap()
    {
        var map = new List<long>();
        for (var (start, end, bytes) = (386, 482, 0); ; (start, end, bytes) = (0, 504, bytes + TarBlock.Bytes))
        {
            for (var at = start; at < end && _block[at] != 0; at += 24)
            {
                map.Add(TarBlock.Number(_block.AsSpan(at, 12)));
                map.Add(TarBlock.Number(_block.AsSpan(at + 12, 12)));
            }

            if (_block[end] == 0)
            {
                return map;
            }

            ReadMapBlock(bytes);
        }
    }

    /// <summary>Null when the file is not sparse, or in an unknown format.</summary>
    private List<long>? ReadPaxMap(PaxRecords pax)
    {
        var text = pax.Text(PaxRecords.SparseMap);
        switch (pax.Text("GNU.sparse.major"), pax.Text("GNU.sparse.minor"))
        {
            case ("1", "0"):
                return ReadLeadingMap();
            case ("0", "0" or "1"):
            case (null, null) when text is not null:
                var map = (text?.Split(',') ?? []).Select(number => PaxRecords.Decimal(Encoding.UTF8.GetBytes(number))).ToList();
                return map.Count % 2 == 0 && map.Count / 2 == pax.Number("GNU.sparse.numblocks") ? map
                    : throw TarBlock.Invalid("a sparse map has the wrong length");
            default:
                return null;
        }
    }

    // Format 1.0: the content starts with the number of extents and their offsets and lengths, one number a line, padded to whole blocks.
    private List<long> ReadLeadingMap()
    {
        var (numbers, digits) = (new List<long>(), new List<byte>());
        for (var bytes = 0; ; bytes += TarBlock.Bytes)
        {
            _unread -= _unread >= TarBlock.Bytes ? TarBlock.Bytes : throw TarBlock.Invalid("a sparse map has the wrong length");
            ReadMapBlock(bytes);
            foreach (var next in _block)
            {
                if (next != '\n')
                {
                    digits.Add(next);
                    continue;
                }

                numbers.Add(PaxRecords.Decimal([.. digits]));
                digits.Clear();
                if (numbers.Count % 2 == 1 && numbers.Count / 2 == numbers[0])
                {
                    return numbers[1..];
                }
            }
        }
    }

    private void ReadMapBlock(int bytesSoFar)
    {
        if (bytesSoFar >= MaxMetadataBytes)
        {
            throw TarBlock.Invalid("a sparse map has more than 1 MiB");
        }

        if (!TryReadBlock())
        {
            throw Truncated();
        }
    }

    private byte[] ReadMetadata()
    {
        var bytes = _unread <= MaxMetadataBytes ? new byte[_unread] : throw TarBlock.Invalid("a name or pax header has more than 1 MiB");
        Copy(new MemoryStream(bytes), _unread);
        return bytes;
    }

    private bool TryReadBlock() => archive.ReadAtLeast(_block, TarBlock.Bytes, throwOnEndOfStream: false) switch
    {
        0 => false,
        TarBlock.Bytes => true,
        _ => throw Truncated(),
    };

    private void Copy(Stream target, long length)
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(length, 1 << 18));
        try
        {
            while (length > 0)
            {
                // A socket or a decompressor gives small pieces, and large writes cost less.
                var part = buffer.AsSpan(0, (int)Math.Min(length, buffer.Length));
                var count = archive.ReadAtLeast(part, part.Length, throwOnEndOfStream: false);
                length -= count > 0 ? count : throw Truncated();
                _unread -= count;
                target.Write(buffer, 0, count);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
