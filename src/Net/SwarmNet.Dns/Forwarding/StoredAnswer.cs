using System.Buffers;
using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>A checked response that can be given to any number of clients. It stays compressed, so it costs what it took on the wire. Immutable.</summary>
internal sealed class StoredAnswer
{
    /// <summary>Bounds the work of giving it to a client.</summary>
    private const int MaxExpandedBytes = 256 << 10;

    private readonly byte[] _message;
    private DnsClass _class;
    private DnsType _type;

    /// <summary>The set of addresses that rotates; <c>First</c> counts entries, from the question on.</summary>
    private (int First, int Count) _addresses;
    private uint _leastTtl = int.MaxValue;
    private bool _hasData;
    private bool _hasSoa;
    private bool _hasNs;

    private StoredAnswer(byte[] message) => _message = message;

    /// <summary>With the upper bits from OPT.</summary>
    public DnsResponseCode Code { get; private set; }

    public DnsFlags Flags { get; private set; }

    public bool HasEdns { get; private set; }

    public int Length => _message.Length;

    /// <summary>Whether it says something about the name, and not about the server. 6 is YXDOMAIN (RFC 6672 §2.2).</summary>
    public bool IsConclusive => Code is DnsResponseCode.NoError or DnsResponseCode.NameError or (DnsResponseCode)6;

    /// <summary>NXDOMAIN or NODATA, also at the end of aliases (RFC 2308 §2).</summary>
    public bool IsNegative => Code != DnsResponseCode.NoError || !_hasData;

    /// <summary>A referral where recursion was desired: the server does none for us.</summary>
    public bool IsLame => Code == DnsResponseCode.NoError && _hasNs && !_hasSoa && !_hasData
        && (Flags & (DnsFlags.RecursionDesired | DnsFlags.RecursionAvailable | DnsFlags.Authoritative)) == DnsFlags.RecursionDesired;

    /// <summary>Seconds for which all of it may be kept (RFC 2308 §5, RFC 1035 §7.4).</summary>
    public uint Ttl => (IsNegative && !_hasSoa) || (Flags & DnsFlags.Truncated) != 0 ? 0 : _leastTtl;

    private int MaxDataLength => Length + (2 * WireName.MaxLength);

    /// <summary>Copies a message; null when any part is malformed.</summary>
    public static StoredAnswer? Parse(ReadOnlySpan<byte> message)
    {
        var answer = new StoredAnswer(message.ToArray());
        var data = ArrayPool<byte>.Shared.Rent(answer.MaxDataLength);
        var isWellFormed = answer.Inspect(data);
        ArrayPool<byte>.Shared.Return(data);
        return isWellFormed ? answer : null;
    }

    /// <summary>Gives a client as much as it has room for, with each TTL brought into the range, in seconds. True, so that a handler can return it.</summary>
    public bool WriteTo(DnsExchange exchange, (uint Least, uint Most) ttl, DnsFlags without = DnsFlags.None, bool rotates = false)
    {
        // RFC 6840 §5.8.
        var authentic = exchange.IsDnssecOk ? DnsFlags.AuthenticData : exchange.QueryFlags & DnsFlags.AuthenticData;
        (exchange.Code, exchange.Flags) = (Code, Flags & ~without & (authentic | DnsFlags.Authoritative | DnsFlags.RecursionAvailable | DnsFlags.Truncated));

        var data = ArrayPool<byte>.Shared.Rent(MaxDataLength);
        var reader = new DnsReader(_message);
        if (rotates && _addresses.Count > 1)
        {
            Copy(ref reader, _addresses.First, exchange, ttl, data);
            var skipped = reader;
            var turn = exchange.Random.Next(_addresses.Count);
            for (var i = 0; i < turn; i++)
            {
                reader.TryRead(out _);
            }

            Copy(ref reader, _addresses.Count - turn, exchange, ttl, data);
            Copy(ref skipped, turn, exchange, ttl, data);
        }

        Copy(ref reader, int.MaxValue, exchange, ttl, data);
        if ((Flags & DnsFlags.RecursionAvailable) != 0)
        {
            exchange.CloseAlias();
        }

        ArrayPool<byte>.Shared.Return(data);
        return true;
    }

    /// <summary>RFC 2181 §8, and RFC 2308 §5 for the SOA of a negative answer.</summary>
    private static uint TtlOf(DnsEntry entry) => entry.Ttl > int.MaxValue ? 0
        : entry is { Type: DnsType.SOA, Section: DnsSection.Authority } ? Math.Min(entry.Ttl, ReadUInt32BigEndian(entry.RawData[^4..]))
        : entry.Ttl;

    private bool IsPassedOn(DnsEntry entry) => entry.Section != DnsSection.Question && entry.Class == _class && DnsRecord.IsData(entry.Type);

    private void Copy(ref DnsReader reader, int count, DnsExchange exchange, (uint Least, uint Most) ttl, byte[] data)
    {
        Span<byte> name = stackalloc byte[WireName.MaxLength];
        while (count-- > 0 && reader.TryRead(out var entry))
        {
            if (IsPassedOn(entry) && entry.TryCopyData(data, out var length)
                && !exchange.Add(entry.Section, name[..entry.CopyName(name)], entry.Type, Math.Clamp(TtlOf(entry), ttl.Least, ttl.Most), data.AsSpan(0, length)))
            {
                return;
            }
        }
    }

    private bool Inspect(Span<byte> data)
    {
        Span<byte> name = stackalloc byte[WireName.MaxLength];
        var reader = new DnsReader(_message);
        (Code, Flags) = (reader.Header.Code, reader.Header.Flags);
        for (int index = 0, expanded = 0; reader.TryRead(out var entry); index++)
        {
            if (entry.Section == DnsSection.Question)
            {
                (_type, _class) = (entry.Type, entry.Class);
            }
            else if (entry.Type == DnsType.OPT)
            {
                (HasEdns, Code) = (true, (DnsResponseCode)((uint)Code | (entry.Ttl >> 24 << 4)));
            }
            else if (IsPassedOn(entry))
            {
                if (entry.CopyName(name) is not (> 0 and var owner) || !entry.TryCopyData(data, out var length) || (expanded += owner + length) > MaxExpandedBytes)
                {
                    return false;
                }

                Note(entry, index);
            }
        }

        return reader.IsComplete;
    }

    private void Note(DnsEntry record, int index)
    {
        var isAskedFor = record.Section == DnsSection.Answer && (record.Type == _type || _type == DnsType.Any);
        _leastTtl = Math.Min(_leastTtl, TtlOf(record));
        _hasData |= isAskedFor;
        _hasSoa |= record is { Type: DnsType.SOA, Section: DnsSection.Authority };
        _hasNs |= record is { Type: DnsType.NS, Section: DnsSection.Authority };
        if (isAskedFor && _type is DnsType.A or DnsType.AAAA)
        {
            _addresses = _addresses.First + _addresses.Count == index ? (_addresses.First, _addresses.Count + 1) : (index, 1);
        }
    }
}
