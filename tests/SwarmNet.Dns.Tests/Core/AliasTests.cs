using System.Net;
using static SwarmNet.Dns.Tests.Core.Asking;

namespace SwarmNet.Dns.Tests.Core;

public class AliasTests
{
    private const string Recursion = "RecursionAvailable, RecursionDesired";
    private const string Yes = $"NoError {Recursion}, Authoritative";
    private const string No = $"NameError {Recursion}, Authoritative";

    [TestCase("out", Yes + " |1 out.a. 300 CNAME www.net. |1 www.net. 300 A 192.0.2.7")]
    [TestCase("twice", Yes + " |1 twice.a. 300 CNAME x.b. |1 x.b. 300 CNAME www.net. |1 www.net. 300 A 192.0.2.7")]
    [TestCase("gone", No + " |1 gone.a. 300 CNAME no.net. |2 net. 60 SOA net. nobody.invalid. 1 3600 1200 604800 60")]
    [TestCase("blocked", No + " |1 blocked.a. 300 CNAME ads.net.")]
    [TestCase("refused", Yes + " |1 refused.a. 300 CNAME private.net.")]
    [TestCase("loop", "ServerFailure " + Recursion)]
    [TestCase("thrown", "ServerFailure " + Recursion)]
    public async Task A_chain_follows_an_alias_out_of_its_zone(string name, string expected)
    {
        await using var upstream = DnsServer.Start(new IPEndPoint(IPAddress.Loopback, 0), new DnsZone("net") { "www A 192.0.2.7" });
        await using var forwarder = new DnsForwarder([upstream.EndPoint]);
        var zones = DnsHandler.Chain(
            new DnsZone("a")
            {
                "out CNAME www.net.\ntwice CNAME x.b.\ngone CNAME no.net.\nblocked CNAME ads.net.",
                "refused CNAME private.net.\nloop CNAME loop.b.\nthrown CNAME bug.net.",
            },
            new DnsZone("b") { "x CNAME www.net.", "loop CNAME loop.a." });
        var chain = DnsHandler.Chain(
            zones,
            DnsHandler.From(exchange => exchange.IsWithin("ads.net") && exchange.Clear(DnsResponseCode.NameError)),
            DnsHandler.From(exchange => exchange.IsWithin("private.net") && exchange.Clear(DnsResponseCode.Refused)),
            DnsHandler.From(exchange => exchange.IsWithin("bug.net") ? throw new InvalidOperationException() : false),
            new DnsCache(forwarder));
        var responder = new DnsResponder(new() { IsRecursionAvailable = true });

        Assert.That(Show(Ask(chain, Recursive($"{name}.a", DnsType.A), responder)), Is.EqualTo(expected));
    }

    [Test]
    public void An_alias_is_left_to_a_client_that_asks_for_it_or_wants_no_recursion()
    {
        var chain = DnsHandler.Chain(new DnsZone("a") { "x CNAME x.b." }, new DnsZone("b") { "x A 192.0.2.7" });

        Assert.That(Show(Ask(chain, Query("x.a"))), Does.EndWith("CNAME x.b."));
        Assert.That(Show(Ask(chain, Recursive("x.a", DnsType.CNAME))), Does.EndWith("CNAME x.b."));
    }

    private static byte[] Recursive(string name, DnsType type)
    {
        var query = Query(name, type);
        query[2] |= 1;
        return query;
    }
}
