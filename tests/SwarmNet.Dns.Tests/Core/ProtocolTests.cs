using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using static SwarmNet.Dns.Tests.Core.Asking;

namespace SwarmNet.Dns.Tests.Core;

public class ProtocolTests
{
    // Counts of the four sections; the question "A. A"; its answer; OPT with 4096 and with 1232 bytes, up to its TTL.
    private const string None = " 0000 0000 0000 0000 ";
    private const string Plain = " 0001 0000 0000 0000 ";
    private const string Edns = " 0001 0000 0000 0001 ";
    private const string Question = " 014100 0001 0001 ";
    private const string Answer = " c00c 0001 0001 0000012c 0004 0a000001 ";
    private const string Theirs = " 00 0029 1000 ";
    private const string Ours = " 00 0029 04d0 ";

    private static readonly DnsZone s_zone = new("a")
    {
        "@ A 10.0.0.1", "@ MX 1 many", "child NS many", string.Concat(Enumerable.Range(0, 200).Select(i => $"many A 10.0.1.{i}\n")),
    };

    [TestCase("case, RD and CD are kept, other bits are not", "07ff" + Plain + Question, "8510 0001 0001 0000 0000" + Question + Answer)]
    [TestCase("a response", "8000" + Plain + Question, "")]
    [TestCase("half a header", "0000 0001", "")]
    [TestCase("no question", "0000" + None, "8001" + None)]
    [TestCase("two questions", "0000 0002 0000 0000 0000" + Question + Question, "8001" + None)]
    [TestCase("half a question", "0000" + Plain + "0141", "8001" + None)]
    [TestCase("a pointer for a name", "0000" + Plain + "c00c 0001 0001", "8001" + None)]
    [TestCase("counts without records", "0000 0001 ffff ffff ffff" + Question, "8001" + Plain + Question)]
    [TestCase("UPDATE", "2800" + Plain + Question, "a804" + Plain + Question)]
    [TestCase("AXFR", "0000" + Plain + "014100 00fc 0001", "8004" + Plain + "014100 00fc 0001")]
    [TestCase("class CH", "0000" + Plain + "014100 0001 0003", "8005" + Plain + "014100 0001 0003")]
    public void Headers(string what, string query, string expected) => Assert.That(Ask(s_zone, Hex("abcd" + query)), Is.EqualTo(expected == "" ? [] : Hex("abcd" + expected)), what);

    [TestCase("DO is kept, unknown flags and options are not", Theirs + "0000ffff 0005 0064000161", "8400 0001 0001 0000 0001" + Question + Answer + Ours + "00008000 0000")]
    [TestCase("version 1", Theirs + "00010000 0000", "8000" + Edns + Question + Ours + "01000000 0000")]
    [TestCase("an option longer than the record", Theirs + "00000000 0004 00640001", "8001" + Edns + Question + Ours + "00000000 0000")]
    [TestCase("a cookie of one byte", Theirs + "00000000 0005 000a000161", "8001" + Edns + Question + Ours + "00000000 0000")]
    [TestCase("another owner than the root", "0161" + Theirs + "00000000 0000", "8001" + Edns + Question + Ours + "00000000 0000")]
    public void Edns_records(string what, string opt, string expected) => Headers(what, "0000" + Edns + Question + opt, expected);

    [Test]
    public void Two_OPT_are_malformed() =>
        Headers("", "0000 0001 0000 0000 0002" + Question + Theirs + "00000000 0000" + Theirs + "00000000 0000", "8001" + Edns + Question + Ours + "00000000 0000");

    [TestCase(null, 512)]
    [TestCase(0, 512)]
    [TestCase(800, 800)]
    [TestCase(65535, 1232)]
    public void What_is_too_long_for_UDP_is_truncated_and_keeps_its_OPT(int? offered, int limit)
    {
        var answer = Ask(s_zone, Query("many.a", payloadSize: offered));
        Assert.That(answer, Has.Length.InRange(limit - 15, limit));
        Assert.That(Show(answer), Does.StartWith("NoError Truncated"));
        Assert.That(new DnsReader(answer).Count(DnsSection.Additional), Is.EqualTo(offered is null ? 0 : 1));
        Assert.That(new DnsReader(Ask(s_zone, Query("many.a", payloadSize: offered), transport: DnsTransport.Tcp)).Count(DnsSection.Answer), Is.EqualTo(200));
    }

    [TestCase("a", "NoError Authoritative |1 a. 300 MX 1 many.a.")]
    [TestCase("child.a", "NoError Truncated |2 child.a. 300 NS many.a.")]
    public void Additional_records_that_do_not_fit_set_TC_only_as_glue(string name, string expected) => Assert.That(Show(Ask(s_zone, Query(name, DnsType.MX))), Is.EqualTo(expected));

    [Test]
    public void A_cookie_is_good_for_one_client_and_an_hour()
    {
        var clock = new Clock();
        var options = new DnsServerOptions { RequireCookies = true, Time = clock, CookieSecret = new byte[16] };
        byte[] With(byte[]? option, DnsPeer client = default, DnsTransport transport = DnsTransport.Udp) =>
            Ask(s_zone, Query("a", payloadSize: 512, options: option), new(options), transport, client);

        var own = Hex("000a 0008 0102030405060708");
        var whole = With(own)[^28..];
        Assert.That(whole[..12], Is.EqualTo(Hex("000a 0018 0102030405060708")));
        Assert.That(Show(With(null)), Is.EqualTo("NoError Truncated"));
        Assert.That(new[] { With(own), With(whole, new(1, 0)), With([.. whole[..4], 9, .. whole[5..]]) }.Select(Show), Is.All.EqualTo("BadCookie None"));

        clock.Now += TimeSpan.FromHours(1);
        Assert.That(new[] { With(whole, new(0, 99)), With(own, transport: DnsTransport.Tcp) }.Select(Show), Is.All.EndsWith("10.0.0.1"));
        clock.Now += TimeSpan.FromSeconds(1);
        Assert.That(Show(With(whole)), Is.EqualTo("BadCookie None"));
    }

    [Test]
    public void A_cookie_can_be_asked_for_alone()
    {
        var answer = Ask(s_zone, Hex("abcd 0000 0000 0000 0000 0001" + Theirs + "00000000 000c 000a 0008 0102030405060708"));
        Assert.That(answer[..^16], Is.EqualTo(Hex("abcd 8000 0000 0000 0000 0001" + Ours + "00000000 001c 000a 0018 0102030405060708")));
    }

    [Test]
    public void Handlers_are_chained_and_logged_and_one_that_throws_is_a_server_failure()
    {
        var log = new Lines();
        var responder = new DnsResponder(new() { Logger = log, Time = new Clock() });
        var chain = DnsHandler.Chain(s_zone.Logged(log), DnsHandler.From(exchange => exchange.Add(DnsRecord.Txt("b", "half")) ? throw new IOException() : true));

        Assert.That(
            new[] { "a", "b", "c" }.Select(name => Show(Ask(chain, Query(name), responder, client: new(0xffff_0a00_0009, 5)))).ToList(),
            Is.EqualTo(["NoError Authoritative |1 a. 300 A 10.0.0.1", "ServerFailure None", "ServerFailure None"]));
        Assert.That(log, Is.EqualTo(["10.0.0.9:5 a. A NoError", "The handler failed for b. A."]));
    }

    [Test]
    public void Answering_is_counted_and_allocates_nothing()
    {
        var counted = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, own) => own.EnableMeasurementEvents(instrument);
        listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => counted += instrument.Name == "swarmnet.dns.responses" ? value : 0);
        listener.Start();
        var (responder, exchange, chain) = (new DnsResponder(), new DnsExchange(1), DnsHandler.Chain(s_zone, Example()));
        byte[][] queries =
        [
            Query("many.a"), Query("alias.example"), Query("none.example"), Query("x.wild.example", DnsType.TXT), Query("example", DnsType.MX), Query("other"),
            Query("a", payloadSize: 512, options: Hex("000a 0008 0102030405060708")), Query("a")[..14],
        ];

        var least = Enumerable.Range(0, 5).Min(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < 1000; i++)
            {
                var answer = responder.RespondAsync(queries[i % queries.Length], default, DnsTransport.Udp, chain, exchange);
                before -= answer.IsCompletedSuccessfully && !answer.Result.IsEmpty ? 0 : 1;
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        });

        Assert.That((least, counted), Is.EqualTo((0L, 5000L)));
    }

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(50);

        public override DateTimeOffset GetUtcNow() => Now;
    }

    private sealed class Lines : List<string>, ILogger
    {
        IDisposable? ILogger.BeginScope<TState>(TState state) => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Add(formatter(state, exception));
    }
}
