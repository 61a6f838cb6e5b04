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
    private readonly byte[] _options = new byte[4 + DnsCookies.Length];
    private DnsRandom _random = new(seed);
    private DnsHeader _query;
    private DnsWriter.Position _empty;
    private DnsWriter.Position? _beforeAdditional;

    // The question's name, then the targets of the aliases that were followed, then that of the open alias, if there is one.
    private byte[] _names = new byte[WireName.MaxLength];
    private int _nameStart;
    private int _nameLength;
    private int _namesEnd;
    private int _aliasLength;
    private int _aliasesFollowed;
    private int _optionsLength;
    private ushort? _payloadSize;
    private bool _isFull;

    /// <summary>Who asks.</summary>
    public DnsPeer Client { get; private set; }

    /// <summary>How.</summary>
    public DnsTransport Transport { get; private set; }

    /// <summary>
    /// QNAME as a <see cref="WireName"/> in lower case; the answer has it in the client's own spelling. While a
    /// <see cref="DnsHandler.Chain"/> follows a CNAME, this is the CNAME's target.
    /// </summary>
    public ReadOnlySpan<byte> Name => _names.AsSpan(_nameStart, _nameLength);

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

    /// <summary>Whether the answer ends in a CNAME, and the client wants that followed (RFC 1034 §4.3.2, step 3a).</summary>
    internal bool HasOpenAlias => _aliasLength > 0 && !_isFull && Code == DnsResponseCode.NoError && Class == DnsClass.IN
        && Type is not (DnsType.CNAME or DnsType.Any) && (QueryFlags & DnsFlags.RecursionDesired) != 0;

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
            _aliasLength = 0;
            if (type == DnsType.CNAME && section == DnsSection.Answer)
            {
                OpenAlias(data);
            }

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
        (Code, Flags, _isFull, _beforeAdditional, _aliasLength) = (code, DnsFlags.None, false, null, 0);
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
        (_nameStart, _namesEnd, _aliasesFollowed) = (0, _nameLength, 0);
        query.Name.CopyTo(_names);
        WireName.ToLower(_names.AsSpan(0, _nameLength));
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

    /// <summary>The answer is complete although it may end in a CNAME: a recursive server has followed that as far as it goes.</summary>
    internal void CloseAlias() => _aliasLength = 0;

    /// <summary>Asks a handler for the target of the open alias, and appends its answer. If it declines, the alias stays open.</summary>
    internal async ValueTask FollowAliasAsync(IDnsHandler handler, CancellationToken cancellationToken)
    {
        if (++_aliasesFollowed > DnsZone.MaxAliases)
        {
            Clear(DnsResponseCode.ServerFailure);
            return;
        }

        var (nameStart, nameLength, empty, flags) = (_nameStart, _nameLength, _empty, Flags);
        (_nameStart, _nameLength, _empty, Flags) = (_namesEnd, _aliasLength, _writer.Mark(), DnsFlags.None);
        (_namesEnd, _aliasLength) = (_namesEnd + _nameLength, 0);
        try
        {
            if (!await handler.HandleAsync(this, cancellationToken).ConfigureAwait(false))
            {
                (_namesEnd, _aliasLength, _aliasesFollowed) = (_nameStart, _nameLength, _aliasesFollowed - 1);
            }
            else if (Code == DnsResponseCode.Refused)
            {
                // This client gets no recursion, which takes nothing from the alias.
                Clear(DnsResponseCode.NoError);
            }
        }
        finally
        {
            (_nameStart, _nameLength, _empty) = (nameStart, nameLength, empty);
        }

        // AA is about the first name, and the code about the last (RFC 6604 §2.1, §3). AD needs both parts to be authentic.
        Flags = (flags & (Flags | ~DnsFlags.AuthenticData)) | (Flags & (DnsFlags.Truncated | DnsFlags.RecursionAvailable));
        if (Code == DnsResponseCode.ServerFailure)
        {
            Clear(Code);
        }
    }

    private void OpenAlias(ReadOnlySpan<byte> target)
    {
        if (_namesEnd + target.Length > _names.Length)
        {
            Array.Resize(ref _names, _namesEnd + target.Length);
        }

        _aliasLength = WireName.Measure(target);
        target.CopyTo(_names.AsSpan(_namesEnd));
        WireName.ToLower(_names.AsSpan(_namesEnd, _aliasLength));
    }
}
