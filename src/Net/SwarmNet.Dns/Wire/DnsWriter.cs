using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>
/// Writes messages with compressed names (RFC 1035 §4.1.4), one after the other into a buffer of its own, which grows to the largest: then it allocates nothing.
/// For one thread at a time.
/// </summary>
public sealed class DnsWriter
{
    private const int MaxPointer = 0x3fff;

    /// <summary>The first suffixes of the message, which later names may point to; <c>Length</c> is uncompressed.</summary>
    private readonly (ushort Offset, byte Length)[] _suffixes = new (ushort, byte)[48];
    private byte[] _buffer = new byte[512];
    private int _length = DnsHeader.Length;
    private int _suffixCount;
    private DnsSection _section;

    /// <summary>Bytes that the message may have, up to 65,535. May be raised on the way, to keep room for OPT.</summary>
    public int Limit { get; set => field = Math.Min(value, ushort.MaxValue); } = ushort.MaxValue;

    /// <summary>Starts the next message.</summary>
    public void Reset()
    {
        _buffer.AsSpan(0, DnsHeader.Length).Clear();
        (_length, _suffixCount, _section) = (DnsHeader.Length, 0, DnsSection.Question);
    }

    /// <summary>Appends an entry; false, and nothing of it written, when it does not fit.</summary>
    /// <param name="section">Not one before the last entry's.</param>
    /// <param name="name">A <see cref="WireName"/>.</param>
    /// <param name="type">TYPE or QTYPE.</param>
    /// <param name="ttl">Seconds; not for a question.</param>
    /// <param name="data">Uncompressed RDATA; not for a question.</param>
    /// <param name="dnsClass">CLASS or QCLASS.</param>
    /// <exception cref="InvalidOperationException">The sections are out of order.</exception>
    public bool TryAdd(DnsSection section, ReadOnlySpan<byte> name, DnsType type, uint ttl = 0, ReadOnlySpan<byte> data = default, DnsClass dnsClass = DnsClass.IN)
    {
        _section = section >= _section ? section : throw new InvalidOperationException("Entries are added in the order of their sections.");
        if (_length + name.Length + 10 + data.Length is var most && most > _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(most, 2 * _buffer.Length));
        }

        var before = (_length, _suffixCount);
        WriteName(name);
        WriteUInt16BigEndian(Take(2), (ushort)type);
        WriteUInt16BigEndian(Take(2), (ushort)dnsClass);
        if (section != DnsSection.Question)
        {
            WriteUInt32BigEndian(Take(4), ttl);
            WriteData(type, data);
        }

        if (_length > Limit)
        {
            (_length, _suffixCount) = before;
            return false;
        }

        var count = _buffer.AsSpan(4 + (2 * (int)section));
        WriteUInt16BigEndian(count, (ushort)(ReadUInt16BigEndian(count) + 1));
        return true;
    }

    /// <summary>The message so far under a header; valid until the writer is used again.</summary>
    public ReadOnlyMemory<byte> Finish(DnsHeader header)
    {
        WriteUInt16BigEndian(_buffer, header.Id);
        WriteUInt16BigEndian(_buffer.AsSpan(2), (ushort)((int)header.Flags | ((header.Opcode & 0xf) << 11) | ((int)header.Code & 0xf)));
        return _buffer.AsMemory(0, _length);
    }

    internal Position Mark() => new(_length, _suffixCount, _section, ReadUInt64BigEndian(_buffer.AsSpan(4)));

    /// <summary>Forgets what was added since.</summary>
    internal void Rewind(Position position)
    {
        (_length, _suffixCount, _section, _) = position;
        WriteUInt64BigEndian(_buffer.AsSpan(4), position.Counts);
    }

    private Span<byte> Take(int count) => _buffer.AsSpan((_length += count) - count, count);

    private void WriteData(DnsType type, ReadOnlySpan<byte> data)
    {
        var length = Take(2);
        var start = _length;
        foreach (var field in RecordLayout.IsCompressible(type) && RecordLayout.Fits(type, data) ? RecordLayout.Of(type) : [Field.Rest])
        {
            var value = data[..RecordLayout.Measure(field, data)];
            if (field == Field.Name)
            {
                WriteName(value);
            }
            else
            {
                value.CopyTo(Take(value.Length));
            }

            data = data[value.Length..];
        }

        WriteUInt16BigEndian(length, (ushort)(_length - start));
    }

    private void WriteName(ReadOnlySpan<byte> name)
    {
        var earlier = _suffixes.AsSpan(0, _suffixCount);
        for (; name[0] != 0; name = WireName.Parent(name))
        {
            foreach (var (offset, length) in earlier)
            {
                if (length == name.Length && StandsAt(offset, name))
                {
                    WriteUInt16BigEndian(Take(2), (ushort)(0xc000 | offset));
                    return;
                }
            }

            if (_suffixCount < _suffixes.Length && _length <= MaxPointer)
            {
                _suffixes[_suffixCount++] = ((ushort)_length, (byte)name.Length);
            }

            name[..(name[0] + 1)].CopyTo(Take(name[0] + 1));
        }

        Take(1)[0] = 0;
    }

    private bool StandsAt(int offset, ReadOnlySpan<byte> name)
    {
        for (; name[0] != 0; offset += name[0] + 1, name = WireName.Parent(name))
        {
            offset = _buffer[offset] >= 0xc0 ? ReadUInt16BigEndian(_buffer.AsSpan(offset)) & MaxPointer : offset;
            if (!WireName.AreEqual(_buffer.AsSpan(offset, _buffer[offset] + 1), name[..(name[0] + 1)]))
            {
                return false;
            }
        }

        return true;
    }

    internal readonly record struct Position(int Length, int SuffixCount, DnsSection Section, ulong Counts);
}
