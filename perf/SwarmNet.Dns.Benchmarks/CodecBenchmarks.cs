using BenchmarkDotNet.Attributes;

namespace SwarmNet.Dns.Benchmarks;

/// <summary>An answer of an alias and eight addresses, with compressed names.</summary>
[MemoryDiagnoser]
public class CodecBenchmarks
{
    private readonly DnsWriter _writer = new();
    private readonly byte[] _buffer = new byte[WireName.MaxLength];
    private readonly DnsRecord[] _records =
        [DnsRecord.Cname("www.example.org", "web.example.org"), .. Enumerable.Range(1, 8).Select(static n => DnsRecord.Parse($"web.example.org. A 192.0.2.{n}"))];

    private byte[] _message = [];

    [GlobalSetup]
    public void Setup() => _message = Write().ToArray();

    [Benchmark]
    public ReadOnlyMemory<byte> Write()
    {
        _writer.Reset();
        _writer.TryAdd(DnsSection.Question, _records[0].Name.Wire, DnsType.A);
        foreach (DnsRecord record in _records)
        {
            _writer.TryAdd(DnsSection.Answer, record.Name.Wire, record.Type, record.Ttl, record.Data);
        }

        return _writer.Finish(new DnsHeader(1, DnsFlags.Response));
    }

    [Benchmark]
    public int Read()
    {
        var reader = new DnsReader(_message);
        int bytes = 0;
        while (reader.TryRead(out DnsEntry entry))
        {
            bytes += entry.CopyName(_buffer) + (entry.Section == DnsSection.Answer && entry.TryCopyData(_buffer, out int length) ? length : 0);
        }

        return reader.IsComplete ? bytes : throw new InvalidOperationException("The message was not read to its end.");
    }
}
