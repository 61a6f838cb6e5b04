namespace SwarmNet.Gossip.Swim;

/// <summary>The timer of a suspicion: shorter with every independent confirmation (Lifeguard, section IV-B), longer at a node that seems slow itself.</summary>
internal sealed class Suspicion
{
    private readonly List<ulong> _accusers;
    private readonly TimeSpan _min;
    private readonly TimeSpan _max;
    private readonly int _expected;

    public Suspicion(ulong accuser, GossipProfile profile, int liveMembers, int health, TimeSpan now)
    {
        var scaled = profile.ScaledSuspicion(liveMembers);
        _accusers = [accuser];
        _expected = liveMembers < profile.SuspicionMultiplier ? 0 : profile.SuspicionMultiplier - 2;
        _min = (profile.ConfirmedSuspicion ?? scaled) * (health + 1);
        _max = new(Math.Max(_min.Ticks, profile.SuspicionMaxMultiplier * scaled.Ticks));
        Due = now + Timeout;
    }

    public TimeSpan Due { get; set; }

    /// <summary>This node has probed the suspect itself.</summary>
    public bool IsProbed { get; set; }

    private TimeSpan Timeout => _expected < 1 ? _min : _max - (Math.Log(_accusers.Count, _expected + 1) * (_max - _min));

    /// <summary>True when this is news that should be passed on.</summary>
    public bool Confirm(ulong accuser)
    {
        if (_accusers.Count > _expected || _accusers.Contains(accuser))
        {
            return false;
        }

        Due -= Timeout;
        _accusers.Add(accuser);
        Due += Timeout;
        return true;
    }
}
