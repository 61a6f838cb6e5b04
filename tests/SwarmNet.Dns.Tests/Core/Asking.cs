namespace SwarmNet.Dns.Tests.Core;

/// <summary>Questions to a responder, without sockets.</summary>
internal static class Asking
{
    public static string CorpusFolder => Path.Combine(AppContext.BaseDirectory, "Corpus");

    public static DnsZone Example() => new("example") { File.ReadAllText(Path.Combine(CorpusFolder, "example.zone")) };

    public static byte[] Hex(string text) => Convert.FromHexString(text.Replace(" ", "", StringComparison.Ordinal));

    /// <summary>With OPT when <paramref name="payloadSize"/> is given.</summary>
    public static byte[] Query(DnsName name, DnsType type = DnsType.A, int? payloadSize = null, byte[]? options = null, ushort id = 1)
    {
        var writer = new DnsWriter();
        writer.TryAdd(DnsSection.Question, name.Wire, type);
        _ = payloadSize is { } size && writer.TryAdd(DnsSection.Additional, [0], DnsType.OPT, 0, options, (DnsClass)size);
        return writer.Finish(new(id, DnsFlags.None)).ToArray();
    }

    public static byte[] Ask(IDnsHandler handler, byte[] query, DnsResponder? responder = null, DnsTransport transport = DnsTransport.Udp, DnsPeer client = default)
    {
        responder ??= new();
        return responder.RespondAsync(query, client, transport, handler, responder.Rent()).AsTask().Result.ToArray();
    }

    /// <summary>Code and flags, then the records, each after the number of its section.</summary>
    public static string Show(byte[] answer)
    {
        var reader = new DnsReader(answer);
        var code = reader.Header.Code;
        List<string> records = [];
        while (reader.TryRead(out var entry))
        {
            code += entry.Type == DnsType.OPT ? (int)(entry.Ttl >> 24 << 4) : 0;
            records.AddRange(entry.ToRecord() is { } record ? [$" |{(int)entry.Section} {record}"] : []);
        }

        return !reader.IsComplete ? "malformed" : $"{code} {reader.Header.Flags & ~DnsFlags.Response}{string.Concat(records).Replace(" IN ", " ", StringComparison.Ordinal)}";
    }
}
