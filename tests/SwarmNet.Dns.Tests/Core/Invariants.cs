using System.Text;

namespace SwarmNet.Dns.Tests.Core;

/// <summary>What holds for any bytes, taken as a query, as a response and as a zone file; property tests and the fuzzer share it.</summary>
internal static class Invariants
{
    private static readonly DnsResponder s_responder = new();
    private static readonly DnsZone s_zone = new("example") { "www A 192.0.2.1", "* CNAME www", "@ MX 1 www", "child NS www" };

    public static void Check(byte[] input)
    {
        var answer = Asking.Ask(s_zone, input, s_responder);
        var shown = answer.Length == 0 ? "" : Asking.Show(answer);
        Require(shown != "malformed" && !shown.StartsWith("ServerFailure", StringComparison.Ordinal), "the answer is " + shown);
        Require(shown.Contains('|', StringComparison.Ordinal) || answer.Length <= input.Length + 16, "an answer without records is longer than its query and a cookie");

        List<DnsRecord> records = Records(input);
        try
        {
            var zone = new DnsZone("example") { Encoding.UTF8.GetString(input) };
            records.AddRange(zone);
            records.ForEach(record => Require(Asking.Show(Asking.Ask(zone, Asking.Query(record.Name, record.Type), s_responder)) != "malformed", $"no answer for {record}"));
        }
        catch (FormatException)
        {
            // No zone file.
        }

        var writer = new DnsWriter();
        var written = records.FindAll(record => writer.TryAdd(DnsSection.Answer, record.Name.Wire, record.Type, record.Ttl, record.Data)).ConvertAll(record => record.ToString());
        Require(Records(writer.Finish(default).Span).Select(record => record.ToString()).SequenceEqual(written), "records change on the wire");
        records.ForEach(record => Require(DnsRecord.Parse(record.ToString()) is var again && again.Name.Equals(record.Name) && WireName.AreEqual(again.Data, record.Data), $"{record} changes as text"));
    }

    private static List<DnsRecord> Records(ReadOnlySpan<byte> message)
    {
        List<DnsRecord?> records = [];
        for (var reader = new DnsReader(message); reader.TryRead(out var entry);)
        {
            records.Add(entry.ToRecord());
        }

        return [.. records.OfType<DnsRecord>()];
    }

    private static void Require(bool holds, string otherwise) => _ = holds ? 0 : throw new InvalidOperationException(otherwise);
}
