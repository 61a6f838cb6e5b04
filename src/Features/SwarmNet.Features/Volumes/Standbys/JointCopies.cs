using Google.Protobuf.WellKnownTypes;
using Role = SwarmNet.Protocol.JointCopy.Types.Role;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>
/// Has <see cref="Companions"/> copied at one instant. A group takes part once its own copy has reached their target, and leaves when
/// attempts fail, so that it does not cost the others their copies. Pure.
/// </summary>
internal static class JointCopies
{
    /// <summary>A failover stores all of them and their tasks in one transaction.</summary>
    public const int MaxVolumes = 20;

    private const int TriesTogether = 2;
    private const int MaxDoublings = 10;

    /// <summary>The attempt that a group makes in the place of its own.</summary>
    /// <param name="view">The store.</param>
    /// <param name="own">What it would do alone.</param>
    /// <param name="others">What each of its companions would do alone.</param>
    public static StandbyPlan Plan(StoreView view, StandbyPlan own, List<StandbyPlan> others)
    {
        if (WhyApart(own) is { } reason)
        {
            return WithRole(own, Role.Apart, reason);
        }

        var willing = others.Where(other => WhyApart(other) is null).Append(own).OrderBy(FirstName, StringComparer.Ordinal).ToList();
        var (target, members) = ChooseTarget(view, willing);
        if (!members.Contains(own))
        {
            return WithRole(own, Role.Apart, Obstacle(view, target, [.. members, own])!);
        }

        own.Attempt.TargetId = target.Id;
        return HasArrived(own, target) ? Merge(own, members.FindAll(member => HasArrived(member, target))) : WithRole(own, Role.Joining);
    }

    /// <summary>Whether the next attempt should not wait: the group has just joined, or a companion may have made it fail.</summary>
    public static bool IsDueAtOnce(StandbyAttempt last) => last.Joint?.Role == (last.Failure.Length == 0 ? Role.Joining : Role.Shared);

    /// <summary>Notes in the record of an attempt whether the group leaves its companions, and for how long.</summary>
    public static void NoteEnd(StandbyAttempt ended, JointCopy? before, StandbyPolicy policy)
    {
        if (ended.Joint is not { } joint)
        {
            return;
        }

        joint.Departures = before?.Departures ?? 0;
        if (joint.Role == Role.Apart)
        {
            joint.RejoinAt = before?.RejoinAt;
        }
        else if (WhyLeaving(ended, policy) is { } reason)
        {
            joint.Reason = reason;
            joint.RejoinAt = ended.EndedAt + (policy.Period * (1 << (int)Math.Min(joint.Departures, MaxDoublings))).ToDuration();
            joint.Departures++;
        }
        else if (ended is { Joint.Role: Role.Shared, Failure.Length: 0 })
        {
            joint.Departures = 0;
        }
    }

    private static string? WhyLeaving(StandbyAttempt ended, StandbyPolicy policy)
    {
        if (ended.Failures >= TriesTogether)
        {
            return $"copying them together failed: {ended.Failure}";
        }

        // Just before the next copy is complete, the last one is so old.
        var duration = TimeSpan.FromMilliseconds(ended.CopyMilliseconds);
        var age = duration + (duration > policy.Period ? duration : policy.Period);
        return ended is { Joint.Role: Role.Shared, Failure.Length: 0 } && age > policy.MaxLoss && policy.MaxLoss > policy.Period
            ? $"copying them together took {Wording.Span(duration)}, which is too long for the accepted loss"
            : null;
    }

    private static string? WhyApart(StandbyPlan plan)
    {
        if (plan.Attempt.Failure.Length > 0)
        {
            return plan.Attempt.Failure;
        }

        return LastOf(plan) switch
        {
            { Joint: { RejoinAt: { } at } joint } when at > plan.Attempt.StartedAt => joint.Reason,
            { Failure.Length: > 0, Joint: null or { Role: Role.Apart } or { RejoinAt: not null } } => "its last copy has failed",
            _ => null,
        };
    }

    /// <summary>The node that takes most of the groups. Of equal ones, it is the node that most would choose alone.</summary>
    private static (Node Target, List<StandbyPlan> Members) ChooseTarget(StoreView view, List<StandbyPlan> groups)
    {
        var nodes = view.Nodes.All.Where(node => node.Id != groups[0].Source.Id)
            .OrderByDescending(node => groups.Count(group => HasArrived(group, node)))
            .ThenByDescending(node => groups.Count(group => group.Attempt.TargetId == node.Id))
            .ThenBy(node => node.Id, StringComparer.Ordinal).ToList();
        if (nodes.Find(node => Obstacle(view, node, groups) is null) is { } forAll)
        {
            return (forAll, groups);
        }

        return nodes.Where(node => groups.Exists(group => group.Attempt.TargetId == node.Id))
            .Select(node => (node, members: Fitting(view, node, groups))).MaxBy(choice => choice.members.Count);
    }

    private static List<StandbyPlan> Fitting(StoreView view, Node node, List<StandbyPlan> groups)
    {
        List<StandbyPlan> members = [];
        foreach (var group in groups)
        {
            if (Obstacle(view, node, [.. members, group]) is null)
            {
                members.Add(group);
            }
        }

        return members;
    }

    private static string? Obstacle(StoreView view, Node node, List<StandbyPlan> groups)
    {
        var copies = groups.SelectMany(group => group.Copies).ToList();
        if (groups.Count > 1 && copies.Count > MaxVolumes)
        {
            return $"at most {MaxVolumes} volumes are copied together";
        }

        return new GroupFitness(view, VolumeGroup.Of(view, copies), isAsked: false).StandbyObstacle(node, copies) is { } obstacle
            ? $"their copies go to {Wording.Name(node)}, and {obstacle}"
            : null;
    }

    private static bool HasArrived(StandbyPlan group, Node target) => group.Copies.TrueForAll(copy =>
        copy.Volume.Attempt is { } last && last.TargetId == target.Id && (last.Failure.Length == 0 || last.Joint?.Role == Role.Shared));

    private static StandbyPlan Merge(StandbyPlan own, List<StandbyPlan> members)
    {
        own.Attempt.Sequence = members.Max(member => member.Attempt.Sequence);
        return WithRole(own, Role.Shared) with
        {
            Copies = [.. members.SelectMany(member => member.Copies)],
            IdleCopies = [.. members.SelectMany(member => member.IdleCopies)],
        };
    }

    private static StandbyPlan WithRole(StandbyPlan plan, Role role, string reason = "")
    {
        plan.Attempt.Joint = new JointCopy { Role = role, Reason = reason };
        return plan;
    }

    private static string FirstName(StandbyPlan plan) => plan.Copies.Select(copy => copy.Name).Min(StringComparer.Ordinal)!;

    private static StandbyAttempt? LastOf(StandbyPlan plan) =>
        plan.Copies.Select(copy => copy.Volume.Attempt).MaxBy(last => last?.Sequence);
}
