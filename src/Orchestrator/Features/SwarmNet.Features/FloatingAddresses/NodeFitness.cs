using SwarmNet.Floating;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>
/// How fit this node is to hold a floating address. An address moves whenever a candidate is fitter than its holder, so what happens
/// to all nodes at once, such as a lost quorum, must reach the others first and leave the holder first. Pure.
/// </summary>
internal sealed class NodeFitness
{
    private static readonly TimeSpan s_probation = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_candidateSilence = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_holderSilence = TimeSpan.FromSeconds(40);

    private TimeSpan _unfitAt;
    private TimeSpan _silentAt;

    public Fitness OfHolder { get; private set; }

    public Fitness OfCandidate { get; private set; }

    /// <param name="now">The time since the daemon's start.</param>
    /// <param name="serves">Whether the routing mesh works here; null while gossip has not started.</param>
    /// <param name="silence">For how long no manager has answered. A node that was removed from the swarm gives way by this.</param>
    public void Observe(TimeSpan now, bool? serves, TimeSpan silence)
    {
        (_unfitAt, _silentAt) = (serves == true ? _unfitAt : now, silence < s_candidateSilence ? _silentAt : now);
        OfHolder = !(serves ?? now < s_probation) ? Fitness.LastResort : silence > s_holderSilence ? Fitness.Reluctant : Fitness.Willing;
        OfCandidate = now - _unfitAt < s_probation ? Fitness.LastResort
            : now - _silentAt < s_probation ? Fitness.Reluctant : Fitness.Willing;
    }
}
