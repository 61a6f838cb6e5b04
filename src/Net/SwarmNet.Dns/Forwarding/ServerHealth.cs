namespace SwarmNet.Dns;

/// <summary>What has been seen of one server. Pure; times are milliseconds.</summary>
internal sealed class ServerHealth
{
    private const double UnmeasuredTimeout = 200;
    private const double LeastMargin = 3;
    private const int MissesUntilDown = 3;
    private const int QuestionsPerHedge = 4;
    private const int MaxCredit = 100 * QuestionsPerHedge;

    private double? _roundTrip;
    private double _variation;
    private int _credit = MaxCredit;
    private int _misses;

    public double LastHeard { get; private set; } = double.NegativeInfinity;

    public bool IsDown => _misses == MissesUntilDown;

    /// <summary>After so long an answer is unusually late (RFC 6298 §2).</summary>
    public double Timeout => _roundTrip is { } usual ? usual + Math.Max(4 * _variation, Math.Max(usual / 8, LeastMargin)) : UnmeasuredTimeout;

    /// <summary>Each query has an id of its own, so repeated ones are measured too.</summary>
    public void Heard(double sent, double now)
    {
        var sample = now - sent;
        (_roundTrip, _variation) = _roundTrip is { } usual ? (usual + ((sample - usual) / 8), _variation + ((Math.Abs(sample - usual) - _variation) / 4)) : (sample, sample / 2);
        (LastHeard, _misses) = (now, 0);
    }

    /// <summary>A question is over. It counts against the server only if that has said nothing at all meanwhile: otherwise the name is to blame.</summary>
    public void Ended(double started) => _misses = LastHeard < started ? Math.Min(_misses + 1, MissesUntilDown) : _misses;

    public void Asked() => _credit = Math.Min(_credit + 1, MaxCredit);

    /// <summary>Early repeats are earned by questions, so that a server that is late from overload gets no storm.</summary>
    public bool TryHedge()
    {
        var isEarned = _credit >= QuestionsPerHedge;
        _credit -= isEarned ? QuestionsPerHedge : 0;
        return isEarned;
    }
}
