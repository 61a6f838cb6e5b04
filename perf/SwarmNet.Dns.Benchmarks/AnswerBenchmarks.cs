using System.Net;
using BenchmarkDotNet.Attributes;

namespace SwarmNet.Dns.Benchmarks;

/// <summary>From a query's bytes to the answer's, with a zone of 10,000 names and a cache behind it. No sockets.</summary>
[MemoryDiagnoser]
public class AnswerBenchmarks
{
    private readonly DnsResponder _responder = new();
    private readonly DnsExchange _exchange = new(1);
    private readonly byte[] _known = Query("service-77.bench", DnsType.A);
    private readonly byte[] _withCookie = Query("service-77.bench", DnsType.A, [0, 10, 0, 8, 1, 2, 3, 4, 5, 6, 7, 8]);
    private readonly byte[] _empty = Query("service-77.bench", DnsType.AAAA);
    private readonly byte[] _unknown = Query("nobody.bench", DnsType.A);
    private readonly byte[] _cached = Query("www.far", DnsType.A);
    private IDnsHandler _handler = DnsHandler.Chain();

    [GlobalSetup]
    public async Task SetupAsync()
    {
        var zone = new DnsZone("bench") { string.Join('\n', Enumerable.Range(0, 10_000).Select(static n => $"service-{n} A 10.1.{n / 256}.{n % 256}")) };
        var record = DnsRecord.Address("www.far", IPAddress.Parse("192.0.2.1"), 3600);
        var far = new DnsZone("far") { record };
        _handler = DnsHandler.Chain(zone, new DnsCache(far));
        await _responder.RespondAsync(_cached, default, DnsTransport.Udp, _handler, _exchange);
        far.Remove(record); // from now on only the cache knows it
    }

    [Benchmark]
    public int ZoneHit() => Answer(_known, records: 1);

    [Benchmark]
    public int ZoneHitWithCookie() => Answer(_withCookie, records: 1);

    [Benchmark]
    public int ZoneEmpty() => Answer(_empty, records: 0);

    [Benchmark]
    public int ZoneUnknown() => Answer(_unknown, records: 0, DnsResponseCode.NameError);

    [Benchmark]
    public int CacheHit() => Answer(_cached, records: 1);

    private static byte[] Query(string name, DnsType type, byte[]? options = null)
    {
        var writer = new DnsWriter();
        writer.Reset();
        writer.TryAdd(DnsSection.Question, DnsName.Parse(name).Wire, type);
        writer.TryAdd(DnsSection.Additional, DnsName.Root.Wire, DnsType.OPT, 0, options, (DnsClass)1232);
        return writer.Finish(new DnsHeader(1, DnsFlags.RecursionDesired)).ToArray();
    }

    private int Answer(byte[] query, int records, DnsResponseCode code = DnsResponseCode.NoError)
    {
        ValueTask<ReadOnlyMemory<byte>> pending = _responder.RespondAsync(query, default, DnsTransport.Udp, _handler, _exchange);
        ReadOnlySpan<byte> answer = pending.IsCompletedSuccessfully ? pending.Result.Span : throw new InvalidOperationException("The answer did not come at once.");
        var reader = new DnsReader(answer);
        return reader.Header.Code == code && reader.Count(DnsSection.Answer) == records ? answer.Length : throw new InvalidOperationException("The answer is wrong.");
    }
}
