using System.Diagnostics.Metrics;
using static SwarmNet.Dns.DnsResponseCode;
using static SwarmNet.Dns.Forwarding.Message;

namespace SwarmNet.Dns.Forwarding;

[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class CacheTests
{
    private const string Alias = "w.test. 60 IN CNAME a.test.";

    private readonly Clock _clock = new();
    private string[] _records = [A()];
    private DnsResponseCode _code;
    private Task<bool> _handled = Task.FromResult(true);
    private int _asked;

    [Test]
    public async Task The_TTL_is_counted_down()
    {
        var cache = Cache();
        foreach (var (seconds, ttl, asked) in new[] { (0, 60u, 1), (20, 40u, 1), (39.5, 0u, 1), (0.5, 60u, 2) })
        {
            _clock.Advance(seconds);
            Assert.That(((await Query().To(cache)).Text, _asked, _clock.Timers), Is.EqualTo(($"NoError; {A(ttl: ttl)}", asked, 0)));
        }
    }

    [TestCase(NameError, 20, Soa)]
    [TestCase(NoError, 20, Soa)]
    [TestCase(NoError, 20, Alias, Soa)]
    [TestCase(NameError, 9, "test. 9 IN SOA ns. admin. 1 1 1 1 20")]
    [TestCase(NameError, 900, "test. 9000 IN SOA ns. admin. 1 1 1 1 9000")]
    [TestCase(NoError, 86_400, "a.test. 999999 IN A 10.0.0.1")]
    [TestCase(NoError, 10, Alias, "a.test. 10 IN A 10.0.0.1")]
    public async Task An_answer_is_kept_for_its_least_TTL(DnsResponseCode code, int seconds, params string[] records)
    {
        (_code, _records, var cache) = (code, records, Cache());
        Assert.That((await Query().To(cache)).Records[^1].Ttl, Is.EqualTo(seconds));
        _clock.Advance(seconds - 1);
        var hit = await Query().To(cache);
        Assert.That((hit.Code, hit.Records[^1].Ttl, hit.Flags.HasFlag(DnsFlags.Authoritative), _asked), Is.EqualTo((code, 1, false, 1)));
        _clock.Advance(1);
        await Query().To(cache);
        Assert.That(_asked, Is.EqualTo(2));
    }

    [TestCase(NameError)]
    [TestCase(NoError, Alias)]
    [TestCase(NoError, "a.test. 0 IN A 10.0.0.1")]
    public async Task What_has_no_TTL_is_not_kept_and_ends_the_stale_answer(DnsResponseCode code, params string[] records)
    {
        var cache = await WithStaleAnswerAsync();
        (_code, _records) = (code, records);
        Assert.That((await Query().To(cache)).Code, Is.EqualTo(code));
        _code = ServerFailure;
        Assert.That((await Query().To(cache)).Code, Is.EqualTo(ServerFailure));
    }

    [Test]
    public async Task Type_DO_and_CD_tell_questions_apart_but_case_and_AD_do_not()
    {
        var (cache, upper) = (Cache(), Query());
        upper.Bytes[13] = (byte)'A';
        foreach (var (query, asked) in new[] { (Query(), 1), (upper, 1), (Query(flags: DnsFlags.AuthenticData), 1), (Query(dnssec: true), 2), (Query(flags: DnsFlags.CheckingDisabled), 3), (Query(type: DnsType.MX), 4) })
        {
            await query.To(cache);
            Assert.That(_asked, Is.EqualTo(asked));
        }
    }

    [Test]
    public async Task The_whole_answer_is_kept_and_its_addresses_rotate()
    {
        (_records, var cache) = ([Alias, .. Enumerable.Range(1, 100).Select(i => A(i)), "test. 60 IN NS ns.test."], Cache());
        Assert.That((await Query("w.test").To(cache)).Flags.HasFlag(DnsFlags.Truncated));
        var hits = await Task.WhenAll(Enumerable.Range(0, 20).Select(async i => (await Query("w.test").To(cache, (uint)i, DnsTransport.Tcp)).Records.ConvertAll(record => $"{record}")));
        Assert.That(hits, Is.All.EquivalentTo(_records));
        Assert.That(hits.Select(hit => (hit[0], _asked)), Is.All.EqualTo((Alias, 1)));
        Assert.That(hits.DistinctBy(hit => hit[1]).Count(), Is.GreaterThan(10));
    }

    [Test]
    public async Task Failures_are_kept_longer_each_time([Values] bool throws)
    {
        (_code, _handled, var cache) = (ServerFailure, throws ? Task.FromException<bool>(new IOException()) : _handled, Cache());
        List<int> askedAt = [];
        for (var second = 0; second < 30; second++, _clock.Advance(1))
        {
            Assert.That((await Query().To(cache)).Code, Is.EqualTo(ServerFailure));
            askedAt.AddRange(_asked > askedAt.Count ? [second] : []);
        }

        Assert.That(askedAt, Is.EqualTo(new[] { 0, 1, 3, 7, 15, 23 }));
    }

    [Test]
    public async Task A_stale_answer_stands_in_for_a_failure_for_a_day([Values(ServerFailure, Refused)] DnsResponseCode code)
    {
        var cache = await WithStaleAnswerAsync();
        _code = code;
        _clock.Advance(86_399);
        var stale = await Query(flags: DnsFlags.AuthenticData).To(cache);
        Assert.That((stale.Text, stale.Flags.HasFlag(DnsFlags.AuthenticData), _asked), Is.EqualTo(($"NoError; {A(ttl: 30)}", false, 2)));
        _clock.Advance(1);
        Assert.That((await Query().To(cache)).Code, Is.EqualTo(code));
    }

    [Test]
    public async Task A_stale_answer_stands_in_for_a_late_one_which_is_then_kept()
    {
        var (cache, late) = (await WithStaleAnswerAsync(), new TaskCompletionSource<bool>());
        (_records, _handled) = ([A(2)], late.Task);
        var asking = Query().To(cache);
        _clock.Advance(1.799);
        Assert.That(_clock.Timers, Is.EqualTo(1));
        _clock.Advance(0.001);
        Assert.That(new[] { (await asking).Text, (await Query().To(cache)).Text }, Is.All.EqualTo($"NoError; {A(ttl: 30)}"));

        await Task.Run(() => late.SetResult(true)); // Where there is no context, all that waits goes on within the call.
        Assert.That(((await Query().To(cache)).Records[0].Data[3], _asked), Is.EqualTo((2, 2)));
    }

    [Test]
    public async Task A_cancelled_question_gets_what_is_known_and_all_is_counted()
    {
        var (outcomes, mine) = (new List<object?>(), new AsyncLocal<bool> { Value = true });
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) => listener.EnableMeasurementEvents(instrument);
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => (mine.Value && instrument.Name == "swarmnet.dns.cache.lookups" ? outcomes : null)?.Add(tags[0].Value));
        listener.Start();
        var cache = await WithStaleAnswerAsync();
        await Query("b.test").To(cache);

        var answers = await Task.WhenAll("abc".Select(async name => (await Query($"{name}.test").To(cache, token: new(true))).Text));

        Assert.That(answers, Is.EqualTo(new[] { $"NoError; {A(ttl: 30)}", $"NoError; {A()}", "nothing" }));
        Assert.That((string.Join(' ', outcomes), _asked), Is.EqualTo(("miss miss stale hit", 2)));
    }

    [Test]
    public async Task What_the_handler_declines_goes_to_the_next()
    {
        _handled = Task.FromResult(false);
        Assert.That((await Query().To(DnsHandler.Chain(Cache(), DnsHandler.From(_ => true)))).Text, Is.EqualTo("NoError"));
    }

    [Test]
    public async Task A_flood_stays_within_the_bytes_and_spares_what_is_in_use()
    {
        var cache = Cache(new() { MaxBytes = 10_000 });
        for (var i = 0; i < 500; i++)
        {
            await Query().To(cache);
            await Query($"n{i}.test").To(cache);
        }

        _records = [.. Enumerable.Repeat(A(), 1000)];
        await Query("n500.test").To(cache);

        var kept = await Task.WhenAll(Enumerable.Range(0, 501).Select(async i => (await Query($"n{i}.test").To(cache, token: new(true))).Bytes.Length > 0));
        Assert.That((_asked, kept.Count(isKept => isKept), kept[499], kept[500]), Is.EqualTo((502, 25, true, false)));
    }

    [Test]
    public async Task A_hit_allocates_nothing()
    {
        _records = [Alias, A(1), A(2)];
        var (cache, query, exchange) = (Cache(), Query("w.test"), new DnsExchange(1));
        await query.To(cache);
        var least = Enumerable.Range(0, 5).Min(_ =>
        {
            var (before, hits) = (GC.GetAllocatedBytesForCurrentThread(), 0);
            for (var i = 0; i < 1000; i++)
            {
                exchange.Begin(query.AsQuery, default, DnsTransport.Udp, 1232, []);
                var handling = cache.HandleAsync(exchange, default);
                hits += handling.IsCompletedSuccessfully && handling.Result ? 1 : 0;
            }

            return (GC.GetAllocatedBytesForCurrentThread() - before, hits);
        });
        Assert.That((least, _asked), Is.EqualTo(((0, 1000), 1)));
    }

    [Test]
    public void Options_out_of_range_are_named()
    {
        Assert.That(() => Cache(new() { MaxStale = TimeSpan.FromDays(8) }), Throws.ArgumentException.With.Message.StartsWith("MaxStale must"));
        Assert.That(() => new DnsForwarder([], new() { Timeout = TimeSpan.Zero }), Throws.ArgumentException.With.Message.StartsWith("Timeout must"));
    }

    private async Task<DnsCache> WithStaleAnswerAsync()
    {
        var cache = Cache();
        await Query().To(cache);
        _clock.Advance(60);
        return cache;
    }

    private DnsCache Cache(DnsCacheOptions? options = null) => new(DnsHandler.From(HandleAsync), (options ?? new()) with { Time = _clock });

    private ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken)
    {
        _asked++;
        (exchange.Code, exchange.Flags) = (_code, DnsFlags.Authoritative | DnsFlags.AuthenticData);
        _records.Select(text => DnsRecord.Parse(text)).ToList().ForEach(record => exchange.Add(record, SectionOf(record)));
        return new(_handled);
    }
}
