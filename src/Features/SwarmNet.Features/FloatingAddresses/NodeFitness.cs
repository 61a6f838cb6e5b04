using SwarmNet.Floating;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>
/// How fit this node is to hold a floating address. An address moves whenever a candidate is fitter than its holder, so what happens
/// to all nodes at once, such as a lost quorum, must reach the others first and leave the holder first. Pure.
/// </summary>
internal sealed class NodeFitness
{
    // Rounds of pings through the tunnel, one each second, that nobody has answered.
    private const int CandidateMisses = 2;
    private const int HolderMisses = 5;

    private static readonly TimeSpan s_probation = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_candidateSilence = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_holderSilence = TimeSpan.FromSeconds(40);

    private TimeSpan _unfitAt;
    private TimeSpan _silentAt;
    private TimeSpan _now;

    public Fitness OfHolder { get; private set; }

    public Fitness OfCandidate { get; private set; }

    public bool IsTunnelBlocked { get; private set; }

    /// <summary>Whether a manager has sent the plan since the daemon's start.</summary>
    public bool IsPlanConfirmed { get; set; }

    /// <param name="now">The time since the daemon's start.</param>
    /// <param name="serves">Whether the routing mesh works here; null while gossip has not started.</param>
    /// <param name="silence">For how long no manager has answered.</param>
    /// <param name="tunnelMisses">See <see cref="TunnelWatch.Misses"/>.</param>
    public void Observe(TimeSpan now, bool? serves, TimeSpan silence, int tunnelMisses = 0)
    {
        _now = now;
        if (serves != true || tunnelMisses >= CandidateMisses)
        {
            _unfitAt = now;
        }

        if (silence >= s_candidateSilence)
        {
            _silentAt = now;
        }

        IsTunnelBlocked = tunnelMisses >= HolderMisses;
        var isMeshBroken = !(serves ?? now < s_probation);
        OfHolder = Grade(isBroken: isMeshBroken || IsTunnelBlocked, isCutOff: silence > s_holderSilence);
        OfCandidate = Grade(isBroken: now - _unfitAt < s_probation, isCutOff: now - _silentAt < s_probation);
    }

    /// <summary>The fitness for one address, with what the leader knows.</summary>
    public Fitness For(FloatingPlan plan, FloatingPlan.Types.Candidacy candidacy, bool asHolder)
    {
        // The node may have been removed while it was off. It follows its stored plan only if no manager answers.
        if (!asHolder && !IsPlanConfirmed && _now < s_probation)
        {
            return Fitness.Unable;
        }

        if (plan.IsLastResort)
        {
            return Fitness.LastResort;
        }

        // One grade lower, so that the preference also holds while the quorum is lost.
        var own = asHolder ? OfHolder : OfCandidate;
        return candidacy.LacksHostPorts && own > Fitness.LastResort ? own - 1 : own;
    }

    private static Fitness Grade(bool isBroken, bool isCutOff) =>
        isBroken ? Fitness.LastResort : isCutOff ? Fitness.Reluctant : Fitness.Willing;
}
