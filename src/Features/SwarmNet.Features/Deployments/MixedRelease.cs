using SwarmNet.Features.Diagnostics.Why;
using Change = SwarmNet.Protocol.DeployedService.Types.Change;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Deployments;

/// <summary>Finds the services that an unsuccessful deployment has left on different releases. Pure.</summary>
internal sealed class MixedRelease(StackState stack)
{
    // Stands among the numbers of deployments for a version that is on no record.
    private const ulong Unrecorded = 0;

    /// <summary>Null if the services run one release, or are still on their way to one.</summary>
    public Reason? Explain()
    {
        if (stack.Latest is not { Outcome: Outcome.Failed or Outcome.Superseded, IsReturning: false } record)
        {
            return null;
        }

        var running = record.Services.Where(member => member is { IsBystander: false, IsJob: false })
            .Select(member => (Member: member, Releases: ReleasesOf(member))).Where(one => one.Releases.Count > 0).ToList();

        // Nothing tells which release an unrecorded version belongs to, so it differs only from what this deployment has brought.
        var hasBrought = running.Exists(one => one.Member.Change != Change.Unchanged && one.Releases.Contains(record.Number));
        running.RemoveAll(one => !hasBrought && one.Releases.Contains(Unrecorded));
        if (running.Count == 0 || running[0].Releases.Any(number => running.TrueForAll(one => one.Releases.Contains(number))))
        {
            return null;
        }

        // A service that is the same in all of these releases is no part of the trouble.
        var newest = running.Select(one => one.Releases.Max()).ToHashSet();
        var named = running.Where(one => !one.Releases.IsSupersetOf(newest)).Select(one => Describe(one.Member, one.Releases.Max()));
        var text = $"deployment {record.Number} has left it on different releases: {string.Join("; ", named)}";
        var back = stack.Records.Exists(other => other.Outcome == Outcome.Succeeded)
            ? $"return all services (`swarm stack rollback {stack.Name}`)"
            : "deploy the earlier files";
        return new($"stack {stack.Name}", text, $"fix the cause and deploy again, or {back}");
    }

    private static string Describe(DeployedService member, ulong number)
    {
        var release = number == Unrecorded ? "an earlier version" : $"deployment {number}";
        return $"{member.Spec.Annotations.Name} runs {release}{(member.Change == Change.Kept ? $", because {member.KeptBecause}" : "")}";
    }

    /// <summary>The deployments that have the version which a service runs. Empty if it runs none, or one of the operator's own.</summary>
    private HashSet<ulong> ReleasesOf(DeployedService member)
    {
        var name = member.Spec.Annotations.Name;
        if (stack.Find(name) is not { IsGated: false } service || service.IsStopped())
        {
            return [];
        }

        var isHeldBack = service.PreviousSpec is not null && (service.IsOnHold() || service.UpdateStatus?.State == State.UpdatePaused);
        var served = isHeldBack ? service.PreviousSpec! : service.Spec;
        HashSet<ulong> releases =
        [
            .. from record in stack.Records
               where record.Services.Any(one => one.Spec.Annotations.Name == name && DeploymentJudge.IsSameVersion(one.Spec, served))
               select record.Number,
        ];

        // What a service had before the deployment may come from the Docker CLI, or from an update by hand.
        var hasGoneBack = isHeldBack || service.UpdateStatus?.State >= State.UpdateRollbackStarted;
        return releases.Count == 0 && hasGoneBack ? [Unrecorded] : releases;
    }
}
