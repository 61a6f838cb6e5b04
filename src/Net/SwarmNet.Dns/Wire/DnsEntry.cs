using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>A question or a resource record where it stands in a message (RFC 1035 §4.1.2, §4.1.3). Its pointers are checked only when they are followed.</summary>
public readonly ref struct DnsEntry
{
    private readonly ReadOnlySpan<byte> _message;
    private readonly int _fields;

    internal DnsEntry(ReadOnlySpan<byte> messageToItsEnd, DnsSection section, int offset, int fields)
    {
        _message = messageToItsEnd;
        (Section, Offset, _fields) = (section, offset, fields);
    }

    /// <summary>Where it belongs.</summary>
    public DnsSection Section { get; }

    /// <summary>Of its first byte in the message.</summary>
    public int Offset { get; }

    /// <summary>TYPE or QTYPE.</summary>
    public DnsType Type => (DnsType)ReadUInt16BigEndian(_message[_fields..]);

    /// <summary>CLASS or QCLASS.</summary>
    public DnsClass Class => (DnsClass)ReadUInt16BigEndian(_message[(_fields + 2)..]);

    /// <summary>Seconds; 0 for a question. For OPT: extended code, version and flags.</summary>
    public uint Ttl => Section == DnsSection.Question ? 0 : ReadUInt32BigEndian(_message[(_fields + 4)..]);

    /// <summary>RDATA as it is, so names in it may be compressed; empty for a question.</summary>
    public ReadOnlySpan<byte> RawData => Section == DnsSection.Question ? [] : _message[(_fields + 10)..];

    /// <summary>Copies the owner as a <see cref="WireName"/>; its length, or 0 when it is malformed or does not fit.</summary>
    public int CopyName(Span<byte> name) => WireName.Expand(_message, Offset, name);

    /// <summary>Copies RDATA with its names expanded, which makes it at most two names longer. False when it is not as its type wants it, or does not fit.</summary>
    public bool TryCopyData(Span<byte> data, out int length)
    {
        length = 0;
        var rest = RawData;
        var fields = RecordLayout.Of(Type) is { IsEmpty: false } known && (Class == DnsClass.IN || Type is not (DnsType.A or DnsType.AAAA)) ? known : [Field.Rest];
        foreach (var field in fields)
        {
            var taken = RecordLayout.Measure(field, rest, mayBeCompressed: true);
            var written = field == Field.Name ? WireName.Expand(_message, _message.Length - rest.Length, data[length..]) : taken;
            if (taken < 0 || (field == Field.Name ? written == 0 : !rest[..taken].TryCopyTo(data[length..])))
            {
                return false;
            }

            rest = rest[taken..];
            length += written;
        }

        return rest.IsEmpty;
    }

    /// <summary>A copy that outlives the message; null for a question, OPT, another class than IN, and what is malformed.</summary>
    public DnsRecord? ToRecord()
    {
        Span<byte> name = stackalloc byte[WireName.MaxLength];
        var data = new byte[Math.Min(RawData.Length + (2 * WireName.MaxLength), ushort.MaxValue)];
        return Section != DnsSection.Question && Class == DnsClass.IN && DnsRecord.IsData(Type) && CopyName(name) is > 0 and var nameLength && TryCopyData(data, out var length)
            ? new DnsRecord(new DnsName(name[..nameLength]), Type, data.AsSpan(0, length), Ttl > int.MaxValue ? 0 : Ttl)
            : null;
    }
}
