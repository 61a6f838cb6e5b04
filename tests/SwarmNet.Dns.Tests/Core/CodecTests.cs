using System.Net;
using static SwarmNet.Dns.Tests.Core.Asking;

namespace SwarmNet.Dns.Tests.Core;

public class CodecTests
{
    /// <summary>The owner is <c>a.</c>, at offset 12.</summary>
    [TestCase("A 192.0.2.1", "0001", "c0000201")]
    [TestCase("AAAA 2001:db8::1", "001c", "20010db8 00000000 00000000 00000001")]
    [TestCase("NS b.a.", "0002", "0162 c00c")]
    [TestCase("CNAME b.", "0005", "0162 00")]
    [TestCase("PTR a.", "000c", "c00c")]
    [TestCase("MX 10 a.", "000f", "000a c00c")]
    [TestCase("SOA b.a. c.b.a. 1 2 3 4 5", "0006", "0162 c00c 0163 c019 00000001 00000002 00000003 00000004 00000005")]
    [TestCase("TXT \"a b\" \"\" \"\\000\\\"\"", "0010", "03612062 00 020022")]
    [TestCase("SRV 1 2 80 a.", "0021", "0001 0002 0050 016100")]
    [TestCase("NAPTR 1 2 \"u\" \"s\" \"\" a.", "0023", "0001 0002 0175 0173 00 016100")]
    [TestCase("CAA 128 issue \"ca\"", "0101", "80 056973737565 6361")]
    [TestCase("HTTPS 0 a.", "0041", "0000 016100")]
    [TestCase("SVCB 1 . mandatory=\"port\" no-default-alpn port=\"53\" key667=\"h\\210\"", "0040", "0001 00 000000020003 00020000 000300020035 029b000268d2")]
    [TestCase(@"SVCB 1 . alpn=""f\\\\oo\\,bar,h2""", "0040", "0001 00 0001000c 08665c6f6f2c626172 026832")]
    [TestCase(@"TYPE731 \# 2 C00C", "02db", "c00c")]
    public void Records_have_these_bytes_and_only_the_old_types_are_compressed(string text, string type, string data)
    {
        var record = DnsRecord.Parse("a. 60 " + text);
        var writer = new DnsWriter();
        writer.TryAdd(DnsSection.Answer, record.Name.Wire, record.Type, record.Ttl, record.Data);
        var message = Hex($"1234 8403 0000 0001 0000 0000 016100 {type} 0001 0000003c {Hex(data).Length:x4} {data}");

        Assert.That(writer.Finish(new(0x1234, DnsFlags.Response | DnsFlags.Authoritative, DnsResponseCode.NameError)).ToArray(), Is.EqualTo(message));
        Assert.That(Show(message), Is.EqualTo("NameError Authoritative |1 a. 60 " + text));
        Assert.That(Enumerable.Range(0, message.Length).Select(length => Show(message[..length])), Is.All.EqualTo("malformed"));
    }

    [Test]
    public void Records_are_made_in_code() => Assert.That(
        new[]
        {
            DnsRecord.Address("A", IPAddress.IPv6Loopback, ttl: 1), DnsRecord.Ptr(IPAddress.Parse("192.0.2.1"), "a"), DnsRecord.Cname(@"a\.b\032c", "a"),
            DnsRecord.Srv("a", "b", port: 3, priority: 1, weight: 2), DnsRecord.Txt("a", new string('x', 256)),
        }.Select(record => record.ToString()),
        Is.EqualTo(
            ["a. 1 IN AAAA ::1", "1.2.0.192.in-addr.arpa. 300 IN PTR a.", @"a\.b\ c. 300 IN CNAME a.", "a. 300 IN SRV 1 2 3 b.", $"a. 300 IN TXT \"{new string('x', 255)}\" \"x\""]));

    [TestCase("63", true)]
    [TestCase("64", false)]
    [TestCase("63 63 63 61", true)]
    [TestCase("63 63 63 62", false)]
    [TestCase("1 0 1", false)]
    public void Names_and_labels_have_their_limits(string lengths, bool isName)
    {
        var labels = lengths.Split(' ').Select(length => new string('a', int.Parse(length))).ToList();
        byte[] wire = [.. labels.SelectMany(label => (char)label.Length + label).Select(c => (byte)c), 0];
        Assert.That(new[] { DnsName.TryParse(string.Join('.', labels), out _), WireName.Measure(wire) == wire.Length, WireName.Expand(wire, 0, new byte[300]) == wire.Length }, Is.All.EqualTo(isName));
    }

    [Test]
    public void Pointers_lead_backwards_into_the_message([Values("c00c", "0161 c00c", "c00e 00", "c000", "ffff", "c0", "4100")] string name) =>
        Assert.That(WireName.Expand([.. new byte[12], .. Hex(name)], 12, new byte[255]), Is.Zero);

    [TestCase(127, 1)]
    [TestCase(128, 0)]
    public void A_chain_of_pointers_is_bounded(int pointers, int length) => Assert.That(
        WireName.Expand([.. new byte[14], .. Enumerable.Range(0, pointers).SelectMany(i => Hex($"{0xc00c + (2 * i):x}"))], 12 + (2 * pointers), new byte[255]), Is.EqualTo(length));

    [Test]
    public void Nothing_points_beyond_what_a_pointer_can_say() => Assert.That(
        () => Invariants.Check(System.Text.Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, 20).Select(i =>
            $"n{i} TYPE999 \\# 3000 {new string('0', 6000)}\n MX 1 n{i}\n")))),
        Throws.Nothing);

    [Test]
    public void Damaged_input_breaks_no_invariant([Values("example.zone", "query.bin", "response.bin")] string file)
    {
        var random = new Random(TestSeed.Next());
        var whole = File.ReadAllBytes(Path.Combine(CorpusFolder, file));
        for (var round = 0; round < 2000; round++)
        {
            var input = whole[..(random.Next(4) == 0 ? random.Next(1, whole.Length) : whole.Length)];
            for (var changes = random.Next(3); changes > 0; changes--)
            {
                input[random.Next(input.Length)] = random.Next(2) == 0 ? (byte)random.Next(256) : whole[random.Next(whole.Length)];
            }

            Assert.That(() => Invariants.Check(input), Throws.Nothing, Convert.ToHexString(input));
        }
    }
}
