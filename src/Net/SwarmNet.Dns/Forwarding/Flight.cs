using System.Numerics;

namespace SwarmNet.Dns;

/// <summary>One question on its way, for all who ask it meanwhile: does what its <see cref="RetryPlan"/> says. Used under the forwarder's lock.</summary>
internal sealed class Flight : IDisposable
{
    private const int PlainMilliseconds = 60_000;
    private const uint DoubtfulTtl = 5;

    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Attempt> _attempts = [];
    private readonly ForwarderContext _context;
    private readonly Action<Flight> _ended;
    private readonly RetryPlan _plan;
    private readonly ITimer _timer;
    private readonly double _start;
    private CancellationTokenSource? _connections;
    private StoredAnswer? _answer;

    // Sets of servers, as in the plan.
    private uint _overTcp;
    private uint _withoutEdns;

    public Flight(Question question, Upstream[] servers, ForwarderContext context, Action<Flight> ended)
    {
        (Question, Servers, _context, _ended, _start) = (question, servers, context, ended, context.Now);
        _plan = new(Array.ConvertAll(servers, server => server.Health), _start, context.Options.Timeout.TotalMilliseconds, Random.Shared.NextDouble());
        _timer = context.Options.Time.CreateTimer(static flight => ((Flight)flight!).Wake(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public Question Question { get; }

    public Upstream[] Servers { get; }

    /// <summary>Each holds a place to the end, also if it stops waiting: the work goes on.</summary>
    public List<UInt128> Clients { get; } = new(1);

    /// <summary>Outside the lock.</summary>
    public async ValueTask<bool> AnswerAsync(DnsExchange exchange, CancellationToken cancellationToken)
    {
        await _over.Task.WaitAsync(cancellationToken).ConfigureAwait(false);

        // What a substitute denies is not to be remembered for long after the first server is back.
        _ = _answer?.WriteTo(exchange, (0, _answer.IsNegative && _plan.Winner > 0 ? DoubtfulTtl : uint.MaxValue), without: DnsFlags.Authoritative)
            ?? exchange.Clear(DnsResponseCode.ServerFailure);
        exchange.Flags |= DnsFlags.RecursionAvailable;
        return true;
    }

    public void Advance()
    {
        var now = _context.Now;
        while (_plan.Poll(now) is not 0 and var due)
        {
            for (due &= ~_overTcp; due != 0; due &= due - 1)
            {
                Send(BitOperations.TrailingZeroCount(due));
            }
        }

        if (_plan.IsOver)
        {
            Dispose();
        }
        else
        {
            _timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(_plan.WakeAt - now)), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>A datagram that matches the attempt.</summary>
    public void Received(Attempt attempt, ReadOnlySpan<byte> message)
    {
        // Another spelling comes from a forger or from a server that does not keep the case: TCP is right for both.
        var needsTcp = (new DnsReader(message).Header.Flags & DnsFlags.Truncated) != 0 || message.Length == UpstreamSocket.MaxDatagramBytes
            || (_context.Options.RandomizeCase && attempt.Query.IsRespelledBy(message));
        if (!needsTcp)
        {
            Replied(attempt, StoredAnswer.Parse(message));
        }
        else if (TryAdd(ref _overTcp, attempt.Server))
        {
            AskOverTcp(attempt, (_connections ??= new()).Token);
        }
    }

    /// <summary>The answer is null when it was malformed or the server cannot be reached.</summary>
    public void Replied(Attempt attempt, StoredAnswer? answer)
    {
        if (answer is { IsConclusive: true, IsLame: false })
        {
            // Denials may be held back, by thousands of flights at once: so only those of an honest size.
            _answer = _plan.Answered(attempt.Server, answer is { IsNegative: true, Length: < UpstreamSocket.MaxDatagramBytes }) ? answer : _answer;
            if (!attempt.Query.HasEdns && Contains(_withoutEdns, attempt.Server))
            {
                Servers[attempt.Server].PlainUntil = _context.Now + PlainMilliseconds;
            }
        }
        else if (!attempt.Query.HasEdns || answer is not { HasEdns: false, Code: DnsResponseCode.FormatError or DnsResponseCode.NotImplemented })
        {
            _plan.Failed(attempt.Server);
        }
        else if (TryAdd(ref _withoutEdns, attempt.Server))
        {
            // RFC 6891 §7.
            _overTcp &= ~(1u << attempt.Server);
            Send(attempt.Server);
        }

        Advance();
    }

    /// <summary>Ends it with the best answer so far. Once.</summary>
    public void Dispose()
    {
        var now = _context.Now;
        _timer.Dispose();
        _ = _connections?.CancelAsync();
        _attempts.ForEach(attempt => attempt.Socket.Release(attempt));
        _ended(this);
        ForwardingTelemetry.Ended(now - _start, _answer is null ? "failed" : "answered");
        foreach (var server in Servers)
        {
            server.Report(now);
        }

        _over.SetResult();
    }

    private static bool Contains(uint set, int server) => (set & (1u << server)) != 0;

    private static bool TryAdd(ref uint set, int server) => set != (set |= 1u << server);

    private void Send(int server)
    {
        if (Servers[server].Send(this, server, hasEdns: !Contains(_withoutEdns, server) && _start >= Servers[server].PlainUntil) is { } attempt)
        {
            _attempts.Add(attempt);
        }
        else
        {
            _plan.Failed(server);
        }
    }

    private void AskOverTcp(Attempt attempt, CancellationToken cancellationToken) => _context.Run(async () =>
    {
        var answer = await Servers[attempt.Server].AskOverTcpAsync(attempt.Query, cancellationToken).ConfigureAwait(false);
        lock (_context.Lock)
        {
            attempt.Flight?.Replied(attempt, answer);
        }
    });

    private void Wake()
    {
        lock (_context.Lock)
        {
            if (!_over.Task.IsCompleted)
            {
                Advance();
            }
        }
    }
}
