using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>
/// One question and its answer in the making; EDNS, cookies and truncation are done around the handler. Keeps nothing of the query's buffer, and is used
/// again and again, so that answering allocates nothing. For one thread at a time.
/// </summary>
/// <param name="seed">Of <see cref="Random"/>.</param>
public sealed class DnsExchange(ulong seed)
{
    private const int OptLength = 11;

    private readonly DnsWriter _writer = new();
    private readonly byte[] _name = new byte[WireName.MaxLength];
    private readonly byte[] _options = new byte[4 + DnsCookies.Length];
    private DnsRandom _random = new(seed);
    private DnsHeader _query;
    private DnsWriter.Position _empty;
    private DnsWriter.Position? _beforeAdditional;
    private int _nameLength;
    private int _optionsLength;
    private ushort? _payloadSize;
    private bool _isFull;

    /// <summary>Who asks.</summary>
    public DnsPeer Client { get; private set; }

    /// <summary>How.</summary>
    public DnsTransport Transport { get; private set; }

    /// <summary>QNAME as a <see cref="WireName"/> in lower case. The answer has it in the client's own spelling.</summary>
    public ReadOnlySpan<byte> Name => _name.AsSpan(0, _nameLength);

    /// <summary>QTYPE.</summary>
    public DnsType Type { get; private set; }

    /// <summary>QCLASS, which is the class of the records that are added.</summary>
    public DnsClass Class { get; private set; }

    /// <summary>Those of the query's header.</summary>
    public DnsFlags QueryFlags => _query.Flags;

    /// <summary>DO (RFC 3225).</summary>
    public bool IsDnssecOk { get; private set; }

    /// <summary>Of the answer; at first NOERROR.</summary>
    public DnsResponseCode Code { get; set; }

    /// <summary>Of the answer: AA, AD, RA and TC. QR, RD and CD are set by themselves.</summary>
    public DnsFlags Flags { get; set; }

    /// <summary>For the order of records; not for secrets.</summary>
    public ref DnsRandom Random => ref _random;

    /// <summary>Whether the name is <paramref name="domain"/> or below it.</summary>
    public bool IsWithin(DnsName domain) => WireName.IsWithin(Name, domain.Wire);

    /// <summary>Adds a record as the other overload does.</summary>
    public bool Add(DnsRecord record, DnsSection section = DnsSection.Answer) => Add(section, record.Name.Wire, record.Type, record.Ttl, record.Data);

    /// <summary>
    /// Adds a record as <see cref="DnsWriter.TryAdd"/> does; false when the answer is full. It then has TC and the records that fit, which is all that clients
    /// without TCP get. If only additional records do not fit, it has none of those and no TC (RFC 2181 §9).
    /// </summary>
    public bool Add(DnsSection section, ReadOnlySpan<byte> name, DnsType type, uint ttl, ReadOnlySpan<byte> data)
    {
        _beforeAdditional ??= section == DnsSection.Additional ? _writer.Mark() : null;
        if (_isFull || _writer.TryAdd(section, name, type, ttl, data, Class))
        {
            return !_isFull;
        }

        _isFull = true;
        _writer.Rewind(_beforeAdditional ?? _writer.Mark());
        Flags |= _beforeAdditional is null ? DnsFlags.Truncated : 0;
        return false;
    }

    /// <summary>Makes the answer one without records and flags. True, so that a handler can return it.</summary>
    public bool Clear(DnsResponseCode code)
    {
        _writer.Rewind(_empty);
        (Code, Flags, _isFull, _beforeAdditional) = (code, DnsFlags.None, false, null);
        return true;
    }

    /// <summary>The question, like <c>example.org. A</c>.</summary>
    public override string ToString() => Name.IsEmpty ? "" : $"{new DnsName(Name)} {RecordText.NameOf(Type)}";

    /// <summary>Starts with a query.</summary>
    /// <param name="query">Its parts.</param>
    /// <param name="client">Who asks.</param>
    /// <param name="transport">How.</param>
    /// <param name="payloadSize">The server's own limit for UDP.</param>
    /// <param name="cookie">For the answer; may be empty.</param>
    internal void Begin(scoped in ParsedQuery query, DnsPeer client, DnsTransport transport, ushort payloadSize, ReadOnlySpan<byte> cookie)
    {
        (_query, Client, Transport, Type, Class, IsDnssecOk) = (query.Header, client, transport, query.Type, query.Class, query.IsDnssecOk);
        (_nameLength, _optionsLength, _payloadSize) = (query.Name.Length, cookie.IsEmpty ? 0 : 4 + cookie.Length, query.HasEdns ? payloadSize : null);
        query.Name.CopyTo(_name);
        WireName.ToLower(_name.AsSpan(0, _nameLength));
        WriteInt32BigEndian(_options, (DnsCookies.OptionCode << 16) | cookie.Length);
        cookie.CopyTo(_options.AsSpan(4));

        _writer.Reset();
        _writer.Limit = (transport == DnsTransport.Tcp ? ushort.MaxValue : Math.Clamp((int)query.PayloadSize, 512, payloadSize)) - (query.HasEdns ? OptLength + _optionsLength : 0);
        _ = !query.Name.IsEmpty && _writer.TryAdd(DnsSection.Question, query.Name, Type, dnsClass: Class);
        _empty = _writer.Mark();
        Clear(query.Code);
    }

    internal ReadOnlyMemory<byte> Finish()
    {
        if (_payloadSize is { } size)
        {
            _writer.Limit = ushort.MaxValue;
            _writer.TryAdd(DnsSection.Additional, [0], DnsType.OPT, ((uint)Code >> 4 << 24) | (IsDnssecOk ? ParsedQuery.DnssecOk : 0), _options.AsSpan(0, _optionsLength), (DnsClass)size);
        }
        else if ((int)Code > 0xf)
        {
            Clear(DnsResponseCode.ServerFailure);
        }

        return _writer.Finish(_query with { Flags = Flags | DnsFlags.Response | (QueryFlags & (DnsFlags.RecursionDesired | DnsFlags.CheckingDisabled)), Code = Code });
    }
}
