using static SwarmNet.Dns.Tests.Core.Asking;

namespace SwarmNet.Dns.Tests.Core;

public class ZoneTests
{
    private const string Soa = " |2 example. 60 SOA ns.example. hostmaster.example. 2026 7200 1800 604800 60";
    private const string Dname = " |1 old.example. 3600 DNAME wild.example.";
    private const string Yes = "NoError Authoritative";

    [TestCase("www", DnsType.A, Yes + " |1 www.example. 30 A 192.0.2.1")]
    [TestCase("www", DnsType.Any, Yes + " |1 www.example. 30 A 192.0.2.1")]
    [TestCase("www", DnsType.TXT, Yes + Soa)]
    [TestCase("none", DnsType.A, "NameError Authoritative" + Soa)]
    [TestCase("_tcp", DnsType.A, Yes + Soa)]
    [TestCase("alias", DnsType.AAAA, Yes + " |1 alias.example. 3600 CNAME www.example. |1 www.example. 90 AAAA 2001:db8::1")]
    [TestCase("alias", DnsType.CNAME, Yes + " |1 alias.example. 3600 CNAME www.example.")]
    [TestCase("away", DnsType.A, Yes + " |1 away.example. 3600 CNAME example.net.")]
    [TestCase("broken", DnsType.A, "NameError Authoritative |1 broken.example. 3600 CNAME none.example." + Soa)]
    [TestCase("loop", DnsType.A, "ServerFailure None")]
    [TestCase("x.y.wild", DnsType.TXT, Yes + " |1 x.y.wild.example. 3600 TXT \"wild\"")]
    [TestCase("x.wild", DnsType.A, Yes + Soa)]
    [TestCase("b.wild", DnsType.TXT, Yes + Soa)]
    [TestCase("x.b.wild", DnsType.TXT, "NameError Authoritative" + Soa)]
    [TestCase("ns.child", DnsType.A, "NoError None |2 child.example. 3600 NS ns.child.example. |3 ns.child.example. 3600 A 192.0.2.54")]
    [TestCase("child", DnsType.DS, Yes + Soa)]
    [TestCase("_http._tcp", DnsType.SRV, Yes + " |1 _http._tcp.example. 3600 SRV 0 5 80 www.example. |3 www.example. 30 A 192.0.2.1 |3 www.example. 90 AAAA 2001:db8::1")]
    [TestCase("x.old", DnsType.TXT, Yes + Dname + " |1 x.old.example. 3600 CNAME x.wild.example. |1 x.wild.example. 3600 TXT \"wild\"")]
    [TestCase("x.old", DnsType.CNAME, Yes + Dname + " |1 x.old.example. 3600 CNAME x.wild.example.")]
    [TestCase("x.b.old", DnsType.A, "NameError Authoritative" + Dname + " |1 x.b.old.example. 3600 CNAME x.b.wild.example." + Soa)]
    [TestCase("x.old", DnsType.Any, Yes + Dname + " |1 x.old.example. 3600 CNAME x.wild.example.")]
    [TestCase("x.old", DnsType.DNAME, Yes + Dname + " |1 x.old.example. 3600 CNAME x.wild.example." + Soa)]
    [TestCase("old", DnsType.CNAME, Yes + Soa)]
    [TestCase("old", DnsType.DNAME, Yes + Dname)]
    [TestCase("old", DnsType.TXT, Yes + Soa)]
    [TestCase("signed", DnsType.A, Yes + " |1 signed.example. 3600 CNAME www.example. |1 www.example. 30 A 192.0.2.1")]
    [TestCase("signed", DnsType.NSEC, Yes + " |1 signed.example. 3600 NSEC www.example. CNAME RRSIG NSEC TYPE1234")]
    [TestCase(@"x\007example.", DnsType.A, "Refused None")]
    public void A_zone_answers(string name, DnsType type, string expected) => Assert.That(Show(Ask(Example(), Query(DnsName.Parse(name, "example"), type))), Is.EqualTo(expected));

    [Test]
    public void A_DNAME_that_makes_too_long_a_name_answers_YXDOMAIN([Values(DnsType.A, DnsType.CNAME)] DnsType type)
    {
        var name = string.Join('.', Enumerable.Repeat(new string('x', 60), 3)) + ".long.example";

        Assert.That(
            Show(Ask(Example(), Query(name, type))), Does.StartWith("NameExists Authoritative |1 long.example.").And.Not.Contain("CNAME"));
    }

    [Test]
    public void A_set_has_one_TTL_no_duplicates_and_a_changing_order()
    {
        var zone = new DnsZone("a") { "@ 9 A 10.0.0.1", "@ 5 A 10.0.0.2", "@ 7 A 10.0.0.1" };
        Assert.That(
            Enumerable.Range(0, 64).Select(_ => Show(Ask(zone, Query("a")))).Distinct(),
            Is.EquivalentTo([Yes + " |1 a. 5 A 10.0.0.1 |1 a. 5 A 10.0.0.2", Yes + " |1 a. 5 A 10.0.0.2 |1 a. 5 A 10.0.0.1"]));
    }

    [Test]
    public void Names_exist_as_long_as_something_is_below_them()
    {
        DnsRecord one = DnsRecord.Txt("one.c.b.a", ""), two = DnsRecord.Txt("two.b.a", "");
        var zone = new DnsZone("a") { one, two };
        string Codes() => string.Join(' ', new[] { "c.b.a", "b.a", "a" }.Select(name => Show(Ask(zone, Query(name))).Split(' ')[0]));

        Assert.That((zone.Remove(one), Codes()), Is.EqualTo((true, "NameError NoError NoError")));
        Assert.That((zone.Remove(one), zone.Remove(two), zone.Remove(zone.Single()), Codes()), Is.EqualTo((false, true, false, "NameError NameError NoError")));
    }

    [TestCase("b A 10.1", "expected an IPv4 address")]
    [TestCase("b AAA ::1", "expected a type")]
    [TestCase("b MX mail", "expected a number")]
    [TestCase("b SRV 1 2 3", "expected more")]
    [TestCase("b TXT \"open\n\"", "a \" is not closed")]
    [TestCase("b TXT (\na", "a ( is not closed")]
    [TestCase("b 2147483648 TXT a", "expected a TTL")]
    [TestCase(@"b A \# 1 00", "these 1 bytes are not the data")]
    [TestCase("b SVCB 1 . mandatory=port", "expected other parameters")]
    [TestCase("b. TXT a", "b. is outside of the zone a.")]
    [TestCase("first CNAME b", "first.a. cannot have a CNAME and other records")]
    [TestCase("@ CNAME b", "a. cannot have a CNAME and other records")]
    [TestCase("$INCLUDE other", "$INCLUDE works only in a file")]
    [TestCase("$GENERATE 1-2 a$ A 10.0.0.$", "expected $ORIGIN NAME, $TTL SECONDS or $INCLUDE FILE")]
    [TestCase("b SSHFP 1 1 abc", "expected pairs of hexadecimal digits")]
    [TestCase("b LOC 90 1 N 0 E 0", "expected at most 90 degrees")]
    public void A_wrong_file_is_refused_whole_with_its_line(string line, string expected)
    {
        var zone = new DnsZone("a");
        Assert.That(() => zone.Add("first TXT a\n\n" + line), Throws.TypeOf<FormatException>().With.Message.StartsWith("line 3: " + expected));
        Assert.That(zone.Single().Type, Is.EqualTo(DnsType.SOA));
    }
}
