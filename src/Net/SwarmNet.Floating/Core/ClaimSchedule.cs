namespace SwarmNet.Floating.Core;

/// <summary>
/// When a holder repeats its claim. A host that has fallen silent may only be cut off, claim the address, and die before anybody hears
/// of that. So the claim is repeated, ever more seldom, until all silent hosts are back. Pure.
/// </summary>
internal sealed class ClaimSchedule
{
    private static readonly TimeSpan s_firstGap = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxGap = TimeSpan.FromMinutes(5);

    private int _silentPeers;
    private int _lostTogether;
    private bool _isOutnumbered;
    private TimeSpan _lostAt;
    private TimeSpan _gap;
    private TimeSpan _dueAt;

    public void PeerLost(int remainingPeers, TimeSpan now)
    {
        _silentPeers++;
        _lostTogether = now - _lostAt < s_firstGap ? _lostTogether + 1 : 1;
        _lostAt = now;

        // The smaller side of a partition must not keep taking the traffic from the larger one.
        _isOutnumbered |= _lostTogether > remainingPeers + 1;
        _gap = s_firstGap;
        _dueAt = now + _gap;
    }

    public void PeerFound()
    {
        _silentPeers = Math.Max(_silentPeers - 1, 0);
        _lostTogether = 0;
        _isOutnumbered = false;
    }

    /// <summary>Whether a claim is due. If so, the next one is scheduled.</summary>
    public bool TakeDue(TimeSpan now)
    {
        if (_silentPeers == 0 || _isOutnumbered || now < _dueAt)
        {
            return false;
        }

        _gap = TimeSpan.FromTicks(Math.Min(2 * _gap.Ticks, s_maxGap.Ticks));
        _dueAt = now + _gap;
        return true;
    }
}
