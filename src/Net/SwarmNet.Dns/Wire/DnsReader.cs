using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>Walks a message's entries (RFC 1035 §4.1). Allocates nothing, throws for no input, and looks at each byte once whatever the counts claim.</summary>
public ref struct DnsReader
{
    private readonly ReadOnlySpan<byte> _message;
    private DnsSection _section;
    private int _read;

    /// <summary>Reads the header; a message that is too short for one has no entries and is never <see cref="IsComplete"/>.</summary>
    public DnsReader(ReadOnlySpan<byte> message)
    {
        if (message.Length >= DnsHeader.Length)
        {
            var word = ReadUInt16BigEndian(message[2..]);
            _message = message;
            Header = new(ReadUInt16BigEndian(message), (DnsFlags)(word & 0x87b0), (DnsResponseCode)(word & 0xf), (byte)((word >> 11) & 0xf));
            Offset = DnsHeader.Length;
        }
    }

    /// <summary>The header.</summary>
    public DnsHeader Header { get; }

    /// <summary>Bytes read so far.</summary>
    public int Offset { get; private set; }

    /// <summary>Once <see cref="TryRead"/> has said no: whether that was the end, and not something malformed. Bytes may follow.</summary>
    public readonly bool IsComplete => _section > DnsSection.Additional && !_message.IsEmpty;

    /// <summary>How many entries the header claims.</summary>
    public readonly int Count(DnsSection section) => _message.IsEmpty ? 0 : ReadUInt16BigEndian(_message[(4 + (2 * (int)section))..]);

    /// <summary>The next entry, questions first.</summary>
    public bool TryRead(out DnsEntry entry)
    {
        entry = default;
        while (_section <= DnsSection.Additional && _read == Count(_section))
        {
            (_section, _read) = (_section + 1, 0);
        }

        if (_section > DnsSection.Additional)
        {
            return false;
        }

        var fields = Offset + WireName.Measure(_message[Offset..], mayBeCompressed: true);
        var end = _section == DnsSection.Question ? fields + 4 : fields + 10 + (fields + 10 <= _message.Length ? ReadUInt16BigEndian(_message[(fields + 8)..]) : 0);
        if (fields == Offset || end > _message.Length)
        {
            return false;
        }

        entry = new DnsEntry(_message[..end], _section, Offset, fields);
        (Offset, _read) = (end, _read + 1);
        return true;
    }
}
