using System.Net;
using static SwarmNet.Dns.Tests.Core.Asking;

namespace SwarmNet.Dns.Tests.Core;

public class ZoneReloadTests
{
    private string _folder = null!;

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("swarmnet-zone-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public void Removing_what_a_new_file_lacks_keeps_the_live_names()
    {
        var (before, after) = (ZoneFile.Parse("x 5 A 10.0.0.1\ny A 10.0.0.2", "a"), ZoneFile.Parse("X 9 A 10.0.0.1", "a"));

        Assert.That(before.Except(after), Is.EqualTo(new[] { DnsRecord.Parse("y.a. A 10.0.0.2") }));
    }

    [Test]
    public async Task Each_answer_is_from_one_version_of_a_zone()
    {
        string[] versions = ["w CNAME x\nx A 10.0.0.1", "w CNAME y\ny A 10.0.0.2"];
        var zone = new DnsZone("a") { versions[1] };
        var replacing = Task.Run(() => Enumerable.Range(0, 500).ToList().ForEach(round => zone.Replace(versions[round % 2])));
        while (!replacing.IsCompleted)
        {
            Assert.That(Show(Ask(zone, Query("w.a"))), Does.Contain(" A 10.0.0."));
        }

        await replacing;
        Assert.That(() => zone.Replace("z A 10.0.0.3\nz CNAME w"), Throws.TypeOf<FormatException>());
        Assert.That(zone.Select(record => $"{record.Name}"), Is.EquivalentTo(["a.", "w.a.", "y.a."]));
    }

    [Test]
    public void A_file_includes_others_relative_to_itself()
    {
        Write("sub/keys", "$ORIGIN other\n@ DS 60485 5 1 2BB183AF5F22588179A53B0A 98631FAD1A292118");
        Write("sub/my hosts", "@ A 10.0.0.2\r\n$INCLUDE keys\r\n");
        var zone = new DnsZone("a") { "old A 10.0.0.9" };

        zone.Load(Write("zone", "\uFEFF$TTL 7\nx A 10.0.0.1\n$include \"sub/my hosts\" lab ; comment\n  TXT x\ny A 10.0.0.3"));

        Assert.That(zone.Where(record => record.Type != DnsType.SOA).Select(record => $"{record}"), Is.EquivalentTo([
            "x.a. 7 IN A 10.0.0.1", "lab.a. 7 IN A 10.0.0.2", "x.a. 7 IN TXT \"x\"", "y.a. 7 IN A 10.0.0.3",
            "other.lab.a. 7 IN DS 60485 5 1 2BB183AF5F22588179A53B0A98631FAD1A292118"]));
    }

    [TestCase("iso-8859-1", "\\233")]
    [TestCase("utf-8", "\\195\\169")]
    [TestCase("utf-16", "\\195\\169")]
    public void The_octets_of_a_file_are_served_as_they_are(string encoding, string octets)
    {
        var path = Path.Combine(_folder, "zone");
        File.WriteAllText(path, "; é\né 7 TXT \"é \\é \\\\é\"", System.Text.Encoding.GetEncoding(encoding));
        Assert.That($"{ZoneFile.Load(path, "a").Single()}", Is.EqualTo($"{octets}.a. 7 IN TXT \"{octets} {octets} \\\\{octets}\""));
    }

    [TestCase("$INCLUDE zone", "does zone include itself")]
    [TestCase("\n$INCLUDE none", "zone, line 2: none cannot be included")]
    public void A_wrong_include_is_refused(string text, string expected) =>
        Assert.That(() => ZoneFile.Load(Write("zone", text), "a"), Throws.TypeOf<FormatException>().With.Message.Contains(expected));

    [Test]
    public void Record_data_is_typed()
    {
        const string Text = "@ A 10.0.0.1\n@ NS n\n@ MX 5 m\n@ SRV 1 2 80 w\n@ SOA n h 1 2 3 4 5\n@ TXT \\195 \\169\n@ CAA 0 issue ca";
        DnsRecordData[] expected =
        [
            new DnsRecordData.Address(IPAddress.Parse("10.0.0.1")), new DnsRecordData.Host("n.a"), new DnsRecordData.Mx(5, "m.a"),
            new DnsRecordData.Srv(1, 2, 80, "w.a"), new DnsRecordData.Soa("n.a", "h.a", 1, 2, 3, 4, 5), new DnsRecordData.Txt("é"),
            new DnsRecordData.Caa(0, "issue", "ca"),
        ];

        Assert.That(ZoneFile.Parse(Text, "a").Select(record => record.GetData()), Is.EqualTo(expected));
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
