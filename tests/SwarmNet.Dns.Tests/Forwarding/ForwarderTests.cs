using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using static SwarmNet.Dns.DnsResponseCode;
using static SwarmNet.Dns.Forwarding.Message;

namespace SwarmNet.Dns.Forwarding;

/// <summary>Real sockets, and a clock that stands still: nothing is repeated unless a test moves it.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class ForwarderTests : IDisposable
{
    private static readonly string s_found = $"NoError; {A()}";

    private readonly Clock _clock = new();
    private readonly ScriptedServer _first = new();
    private readonly ScriptedServer _second = new();

    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
    }

    [Test]
    public async Task Equal_questions_are_asked_once([Values] bool isCached)
    {
        await using var forwarder = Forwarder();
        using var leaving = new CancellationTokenSource();
        IDnsHandler handler = isCached ? new DnsCache(forwarder) : forwarder;
        var (first, second, third) = (Query().To(handler, token: leaving.Token), Query().To(handler, 2), Query().To(handler, 3));
        await leaving.CancelAsync();
        Assert.That((await first).Text, Is.EqualTo("nothing"));

        _first.Answer([A()]);

        Assert.That(new[] { (await second).Text, (await third).Text }, Is.All.EqualTo(s_found));
        Assert.That((_first.IsAsked, _second.IsAsked, _clock.Timers), Is.EqualTo((false, false, 0)));
    }

    [TestCase("10.1.2.3", null, NoError)]
    [TestCase("100.127.0.1", null, NoError)]
    [TestCase("fd00::1", null, NoError)]
    [TestCase("172.32.0.1", null, Refused)]
    [TestCase("2001:db8::1", null, Refused)]
    [TestCase("198.51.100.1", "198.51.100.0/24", NoError)]
    [TestCase("10.1.2.3", "198.51.100.0/24", Refused)]
    [TestCase("198.51.100.1", "::/0", NoError)]
    public async Task Only_admitted_clients_get_answers_also_from_the_cache(string client, string? admitted, DnsResponseCode code)
    {
        await using var forwarder = Forwarder(
            admitted is null ? null : new() { Clients = [IPNetwork.Parse(admitted), new(IPAddress.IPv6Loopback, 128)] });
        var cache = new DnsCache(forwarder);
        var filling = Query().To(cache);
        _first.Answer([A()]);
        await filling;
        var peer = DnsPeer.From(new IPEndPoint(IPAddress.Parse(client), 1));
        async Task<DnsResponseCode> AskAsync(IDnsHandler handler) => new Message(
            (await new DnsResponder().RespondAsync(Query().Bytes, peer, DnsTransport.Udp, handler, new(1), default)).ToArray()).Code;

        Assert.That(await AskAsync(cache), Is.EqualTo(code));
        var direct = AskAsync(forwarder);
        if (code == NoError)
        {
            _first.Answer([A()]);
        }

        Assert.That((await direct, _first.IsAsked), Is.EqualTo((code, false)));
    }

    [Test]
    public async Task A_cancelled_question_starts_nothing()
    {
        await using var forwarder = Forwarder();
        Assert.That(((await Query().To(forwarder, token: new(true))).Text, _first.IsAsked, _clock.Timers), Is.EqualTo(("nothing", false, 0)));
    }

    [Test]
    public async Task Forged_answers_are_ignored()
    {
        await using var forwarder = Forwarder();
        var asking = Query().To(forwarder);
        var (query, from) = _first.Receive();
        _second.Send(query.Response([A(66)]), from);

        // Id, QR, opcode, QDCOUNT, name, type, class.
        foreach (var (at, bit) in new[] { (1, 1), (2, 0x80), (2, 8), (5, 1), (13, 2), (21, 2), (23, 2) })
        {
            var forged = query.Response([A(66)]);
            forged[at] ^= (byte)bit;
            _first.Send(forged, from);
        }

        Enumerable.Range(0, 24).ToList().ForEach(length => _first.Send(query.Response([])[..length], from));
        _first.Send(query.Response([A()]), from);
        Assert.That((await asking).Text, Is.EqualTo(s_found));
    }

    [TestCase(5000, 79)]
    [TestCase(17_000, 256)]
    public async Task A_burst_is_answered_over_many_ports_and_ids(int count, int ports)
    {
        await using var forwarder = Forwarder(count == 5000 ? null : new() { MaxPendingQuestions = 2 * count });
        var all = Enumerable.Range(0, count).Select(i => (Asking: Query($"n{i}.test").To(forwarder), Sent: _first.Receive())).ToList();

        all.ForEach(one => _first.Send([.. one.Sent.Query.Response([A()]), .. new byte[1100]], one.Sent.From));

        Assert.That((await Task.WhenAll(all.Select(one => one.Asking))).Count(answer => answer.Text == s_found), Is.EqualTo(count));
        Assert.That(all.DistinctBy(one => one.Sent.From).Count(), Is.EqualTo(ports));
        var ids = all.ConvertAll(one => one.Sent.Query.AsQuery.Header.Id);
        Assert.That(ids.Zip(ids.Skip(1), (a, b) => a - b).Distinct().Count(), Is.GreaterThan(count / 2));
        AssertOpenSockets(atMost: 1);
    }

    [Test]
    public async Task A_port_is_retired_after_a_second_and_disposing_ends_the_rest()
    {
        await using var forwarder = Forwarder();
        var (old, port) = (Query().To(forwarder), _first.Receive().From);
        _clock.Advance(1);
        Assert.That(_first.Receive().From, Is.Not.EqualTo(port));

        await forwarder.DisposeAsync().AsTask().WaitAsync(Patience);

        Assert.That(((await old).Code, (await Query().To(forwarder)).Code, _clock.Timers), Is.EqualTo((ServerFailure, ServerFailure, 0)));
        AssertOpenSockets(atMost: 0);
    }

    [Test]
    public async Task A_lost_query_is_repeated_and_either_answer_counts([Values(0, 1)] int answered)
    {
        await using var forwarder = Forwarder();
        var asking = Query().To(forwarder);
        _clock.Advance(0.2);
        var (query, from) = new[] { _first.Receive(), _first.Receive() }[answered];
        _first.Send(query.Response([A()]), from);
        Assert.That(((await asking).Text, _second.IsAsked), Is.EqualTo((s_found, false)));
    }

    [Test]
    public async Task A_server_that_fails_is_passed_over_at_once([Values("closed", "servfail", "refused", "referral", "malformed", "tcp")] string how)
    {
        await using var forwarder = Forwarder();
        if (how == "closed")
        {
            _first.Dispose();
        }

        var asking = Query().To(forwarder);
        if (how != "closed")
        {
            var (query, from) = _first.Receive();
            var response = how switch
            {
                "referral" => query.Response([". 60 IN NS root.test."]),
                "malformed" => query.Response([A()])[..^1],
                "tcp" => query.Response([], flags: DnsFlags.Truncated),
                _ => query.Response([], how == "refused" ? Refused : ServerFailure),
            };
            _first.Send(response, from);
            await (how == "tcp" ? _first.AnswerOverTcpAsync(_ => Query("b.test").Response([A()])) : Task.CompletedTask);
        }

        _second.Answer([Soa], NameError);
        Assert.That(((await asking).Code, (await asking).Records[0].Ttl), Is.EqualTo((NameError, 5)));
    }

    [Test]
    public async Task A_silent_server_is_logged_once_and_a_late_answer_brings_it_back()
    {
        var log = new EventLog();
        await using var forwarder = Forwarder(new() { Logger = log });
        var lost = Enumerable.Range(0, 5).Select(i => (Asking: Query($"n{i}").To(forwarder), Sent: _first.Receive())).ToList();
        _clock.Advance(4);
        Assert.That((await Task.WhenAll(lost.Select(one => one.Asking))).Select(answer => answer.Code), Is.All.EqualTo(ServerFailure));

        // Both are asked now, until the first has been heard.
        var asking = Query().To(forwarder);
        _second.Answer([A()]);
        Assert.That((await asking).Text, Is.EqualTo(s_found));
        _first.Answer([A()]);
        for (var deadline = Task.Delay(Patience); log.Count < 3 && !deadline.IsCompleted; await asking)
        {
            asking = Query().To(forwarder);
            var (query, from) = _first.Receive();
            if (_second.IsAsked)
            {
                _second.Answer([A()]);
            }
            else
            {
                _first.Send(query.Response([A()]), from);
            }
        }

        Assert.That(log.ToArray(), Is.EqualTo(new[] { 8100, 8101, 8102 }));
    }

    [Test]
    public async Task A_truncated_answer_is_fetched_over_TCP()
    {
        await using var forwarder = Forwarder();
        var (small, large) = (Query().To(forwarder), Query().To(forwarder, transport: DnsTransport.Tcp));
        _first.Answer([], flags: DnsFlags.Truncated);
        await _first.AnswerOverTcpAsync(query => query.Response([.. Enumerable.Range(1, 200).Select(i => A(i))]));
        Assert.That(((await small).Flags.HasFlag(DnsFlags.Truncated), (await large).Records.Count), Is.EqualTo((true, 200)));
    }

    [Test]
    public async Task A_silent_connection_ends_with_the_budget()
    {
        await using var forwarder = Forwarder();
        var asking = Query().To(forwarder);
        _first.Answer([], flags: DnsFlags.Truncated);
        using var connection = await _first.AcceptAsync();
        _clock.Advance(4);
        Assert.That((await asking).Code, Is.EqualTo(ServerFailure));
        await forwarder.DisposeAsync().AsTask().WaitAsync(Patience);
    }

    [Test]
    public async Task A_server_without_EDNS_is_asked_without_for_a_minute([Values] bool repeatsQuestion)
    {
        await using var forwarder = Forwarder();
        var asking = Query().To(forwarder);
        var (query, from) = _first.Receive();
        Assert.That(query.AsQuery.PayloadSize, Is.EqualTo(1232));
        _first.Send(repeatsQuestion ? query.Response([], FormatError) : [.. query.Response([], FormatError)[..4], .. new byte[8]], from);
        foreach (var hasEdns in new[] { false, false, true })
        {
            Assert.That(_first.Answer([A()]).AsQuery.HasEdns, Is.EqualTo(hasEdns));
            Assert.That((await asking).Text, Is.EqualTo(s_found));
            _clock.Advance(30);
            asking = Query().To(forwarder);
        }
    }

    [Test]
    public async Task DO_and_CD_go_up_and_AD_comes_to_who_asks([Values(DnsFlags.None, DnsFlags.AuthenticData, DnsFlags.CheckingDisabled)] DnsFlags flags, [Values] bool dnssec)
    {
        await using var forwarder = Forwarder();
        var asking = Query(flags: flags, dnssec: dnssec).To(new DnsCache(forwarder));
        var sent = _first.Answer([A()], flags: DnsFlags.AuthenticData | DnsFlags.Authoritative);
        Assert.That((sent.Flags, sent.AsQuery.IsDnssecOk), Is.EqualTo((flags | DnsFlags.RecursionDesired | DnsFlags.AuthenticData, dnssec)));
        Assert.That((await asking).Flags, Is.EqualTo(DnsFlags.Response | DnsFlags.RecursionDesired | DnsFlags.RecursionAvailable | flags | (dnssec ? DnsFlags.AuthenticData : 0)));
    }

    [Test]
    public async Task Random_case_must_come_back_or_TCP_decides([Values] bool keepsCase)
    {
        await using var forwarder = Forwarder(new() { RandomizeCase = true });
        var asking = Query(new string('x', 63)).To(forwarder);
        var (query, from) = _first.Receive();
        Assert.That(query.AsQuery.Name.ToArray(), Does.Contain((byte)'x').And.Contain((byte)'X'));
        var response = query.Response([A(keepsCase ? 1 : 66)]);
        response[13] ^= (byte)(keepsCase ? 0 : 0x20);
        _first.Send(response, from);
        await (keepsCase ? Task.CompletedTask : _first.AnswerOverTcpAsync(again => again.Response([A()])));
        Assert.That((await asking).Text, Is.EqualTo(s_found));
    }

    [Test]
    public async Task A_greedy_client_is_refused_and_others_are_not()
    {
        await using var forwarder = Forwarder(new() { MaxPendingQuestions = 8 });
        var cache = new DnsCache(forwarder, new() { Time = _clock });
        for (var round = 0; round < 2; round++)
        {
            var greedy = Enumerable.Range(0, 4).Select(i => (Asking: Query($"n{round}{i}").To(cache), Sent: _first.Receive())).ToList();
            Assert.That((await Query().To(cache)).Code, Is.EqualTo(Refused));
            var modest = Query().To(cache, client: 2);
            _first.Answer([A(ttl: 0)]);
            Assert.That((await modest).Code, Is.EqualTo(NoError));
            _clock.Advance(4);
            await Task.WhenAll(greedy.Select(one => one.Asking));
        }
    }

    [Test]
    public async Task New_servers_get_new_questions_and_old_answers_are_not_kept()
    {
        await using var forwarder = Forwarder();
        var cache = new DnsCache(forwarder, new() { Time = _clock });
        var old = Query().To(cache);
        forwarder.Servers = [_second.EndPoint];
        var asking = Query().To(cache);
        _clock.Advance(0.2);
        _second.Answer([A()]);
        await asking;
        _first.Answer([A(2)]);
        Assert.That(((await old).Text, (await Query().To(cache)).Text), Is.EqualTo(($"NoError; {A(2)}", s_found)));
        AssertOpenSockets(atMost: 0);
    }

    private DnsForwarder Forwarder(DnsForwarderOptions? options = null) => new([_first.EndPoint, _second.EndPoint], (options ?? new()) with { Time = _clock });

    /// <summary>Those connected to the first server.</summary>
    private int OpenSockets() => File.ReadLines("/proc/net/udp").Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Where(fields => fields[2] == $"{BitConverter.ToUInt32(_first.EndPoint.Address.GetAddressBytes()):X8}:{_first.EndPoint.Port:X4}").DistinctBy(fields => fields[1]).Count();

    private void AssertOpenSockets(int atMost)
    {
        // Only Linux lists the peers of UDP sockets.
        if (OperatingSystem.IsLinux())
        {
            Assert.That(OpenSockets(), Is.AtMost(atMost));
        }
    }

    private sealed class EventLog : ConcurrentQueue<int>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Enqueue(eventId.Id);
    }
}
