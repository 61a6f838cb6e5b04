namespace SwarmNet.Dns.Forwarding;

/// <summary>A query or a response, to make and to look at.</summary>
internal sealed record Message(byte[] Bytes)
{
    public const string Soa = "test. 600 IN SOA ns.test. admin.test. 1 1 1 1 20";

    private static readonly DnsResponder s_responder = new();

    /// <summary>Ends the wait of a test that has failed.</summary>
    public static TimeSpan Patience => TimeSpan.FromSeconds(60);

    public DnsFlags Flags => new DnsReader(Bytes).Header.Flags;

    public DnsResponseCode Code => new DnsReader(Bytes).Header.Code;

    public ParsedQuery AsQuery => ParsedQuery.TryParse(Bytes, out var query) ? query : throw new InvalidDataException();

    public List<DnsRecord> Records
    {
        get
        {
            List<DnsRecord> records = [];
            for (var reader = new DnsReader(Bytes); reader.TryRead(out var entry);)
            {
                records.AddRange(entry.ToRecord() is { } record ? [record] : []);
            }

            return records;
        }
    }

    public string Text => Bytes.Length == 0 ? "nothing" : string.Join("; ", [$"{Code}", .. Records.Select(record => $"{record}")]);

    public static string A(int host = 1, uint ttl = 60) => $"a.test. {ttl} IN A 10.0.0.{host}";

    public static Message Query(string name = "a.test", DnsType type = DnsType.A, DnsFlags flags = 0, bool dnssec = false)
    {
        var writer = new DnsWriter();
        writer.TryAdd(DnsSection.Question, DnsName.Parse(name).Wire, type);
        _ = dnssec && writer.TryAdd(DnsSection.Additional, [0], DnsType.OPT, ParsedQuery.DnssecOk, dnsClass: (DnsClass)1232);
        return new(writer.Finish(new(7, flags | DnsFlags.RecursionDesired)).ToArray());
    }

    public static DnsSection SectionOf(DnsRecord record) => record.Type is DnsType.SOA or DnsType.NS ? DnsSection.Authority : DnsSection.Answer;

    public byte[] Response(string[] records, DnsResponseCode code = 0, DnsFlags flags = 0)
    {
        var writer = new DnsWriter();
        writer.TryAdd(DnsSection.Question, AsQuery.Name, AsQuery.Type);
        foreach (var record in records.Select(text => DnsRecord.Parse(text)))
        {
            writer.TryAdd(SectionOf(record), record.Name.Wire, record.Type, record.Ttl, record.Data);
        }

        return writer.Finish(new(AsQuery.Header.Id, flags | DnsFlags.Response | DnsFlags.RecursionDesired, code)).ToArray();
    }

    public async Task<Message> To(IDnsHandler handler, uint client = 1, DnsTransport transport = DnsTransport.Udp, CancellationToken token = default) =>
        new((await s_responder.RespondAsync(Bytes, new(client, 1), transport, handler, new(client), token).AsTask().WaitAsync(Patience, CancellationToken.None)).ToArray());
}
