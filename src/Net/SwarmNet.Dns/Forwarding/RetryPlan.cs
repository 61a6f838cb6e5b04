using System.Numerics;

namespace SwarmNet.Dns;

/// <summary>
/// Whom one question is sent to, when, and whose answer counts (docs/reference/dns.md).
/// Pure; times are milliseconds, and a set of servers has a bit for each index.
/// After each event and at <see cref="WakeAt"/>: <see cref="Poll"/>, send, and look at <see cref="IsOver"/>.
/// </summary>
/// <param name="servers">In order of preference; at most <see cref="MaxServers"/>.</param>
/// <param name="start">Now.</param>
/// <param name="budget">For all of it.</param>
/// <param name="jitter">0 to 1: questions that were lost together are not repeated together.</param>
internal sealed class RetryPlan(ServerHealth[] servers, double start, double budget, double jitter)
{
    public const int MaxServers = 32;
    private const int MaxHedges = 3;
    private const int MaxRounds = 3;
    private const double Never = double.PositiveInfinity;

    /// <summary>The servers that were asked, have not replied, and would be preferred to the <see cref="Winner"/>.</summary>
    private uint _awaited;
    private int _asked;
    private int _hedges;
    private int _rounds;
    private double _hedgeAt = Never;
    private double _roundAt = Never;
    private bool _isNegative;

    /// <summary>A round leaves out the server whose answer to a hedge is not late yet.</summary>
    private (uint Server, double LateAt) _lastHedge;

    /// <summary>Whose answer is the best so far.</summary>
    public int? Winner { get; private set; }

    public bool IsOver { get; private set; }

    public double WakeAt => Math.Min(EndAt(), Math.Min(_hedgeAt, _roundAt));

    private bool HasNext => Winner is null && _asked < servers.Length;

    public void Failed(int server) => _awaited &= ~(1u << server);

    /// <summary>Whether this is the best answer so far.</summary>
    public bool Answered(int server, bool isNegative)
    {
        if (server >= Winner)
        {
            return false;
        }

        (Winner, _isNegative) = (server, isNegative);
        _awaited &= (1u << server) - 1;
        return true;
    }

    /// <summary>The servers to send to now.</summary>
    public uint Poll(double now)
    {
        if (now >= EndAt())
        {
            IsOver = true;
            foreach (var server in servers.AsSpan(0, _asked))
            {
                server.Ended(start);
            }

            return 0;
        }

        var send = 0u;
        if (now >= _roundAt)
        {
            _rounds++;
            send = (_awaited & ~(now < _lastHedge.LateAt ? _lastHedge.Server : 0)) | (HasNext ? AskNext(now) : 0);
            _roundAt = NextRound(now);
        }

        while (HasNext && FirstHealthy() is null)
        {
            send |= AskNext(now);
            _roundAt = NextRound(now);
        }

        if (now >= _hedgeAt)
        {
            _hedgeAt = Never;
            if (send == 0 && FirstHealthy() is { } first && servers[first].TryHedge())
            {
                send = 1u << first;
                _lastHedge = (send, now + servers[first].Timeout);
                _hedgeAt = ++_hedges < MaxHedges ? now + (_hedges * servers[first].Timeout) : Never;
            }
        }

        return send;
    }

    private uint AskNext(double now)
    {
        servers[_asked].Asked();
        _hedgeAt = _hedges < MaxHedges ? now + servers[_asked].Timeout : Never;
        _awaited |= 1u << _asked;
        return 1u << _asked++;
    }

    private double NextRound(double now)
    {
        var usual = FirstHealthy() is { } first ? Math.Min(servers[first].Timeout, budget / 2) : 0;
        return _rounds < MaxRounds ? now + (Math.Max(usual, budget * 0.075 * (1 << _rounds)) * (1 + (jitter / 2))) : Never;
    }

    private int? FirstHealthy()
    {
        for (var rest = _awaited; rest != 0; rest &= rest - 1)
        {
            if (BitOperations.TrailingZeroCount(rest) is var server && !servers[server].IsDown)
            {
                return server;
            }
        }

        return null;
    }

    private double EndAt()
    {
        if (Winner is null)
        {
            return _awaited != 0 || HasNext ? start + budget : start;
        }

        // An earlier server may know a name that a later one denies. The more alive it seems, the longer it is waited for.
        var wait = 0.0;
        for (var rest = _isNegative ? _awaited : 0; rest != 0; rest &= rest - 1)
        {
            var server = servers[BitOperations.TrailingZeroCount(rest)];
            wait = Math.Max(wait, server.LastHeard > start ? budget : server.IsDown ? Math.Clamp(server.Timeout, budget / 40, budget / 2) : budget / 2);
        }

        return start + wait;
    }
}
