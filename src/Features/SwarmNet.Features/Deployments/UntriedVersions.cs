using Change = SwarmNet.Protocol.DeployedService.Types.Change;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>A deployment does not wait for a service that is stopped, so its success says nothing about that service. Pure.</summary>
internal static class UntriedVersions
{
    /// <summary>Whether the service is meant to have no tasks.</summary>
    public static bool IsIdle(Service service) => service.IsStopped() || service.Spec.Replicated is { Replicas: 0 };

    /// <summary>The <see cref="DeployedService.IsUntried"/> of a member of a new record.</summary>
    public static bool IsUntried(DeployedService member, DeploymentRecord record, DeploymentRecord? previous, StackState after)
    {
        var earlier = previous?.Services.FirstOrDefault(one => NameOf(one) == NameOf(member));
        if (earlier is { IsUntried: true } && (record.Rotation is not null || DeploymentJudge.IsSameVersion(earlier.Spec, member.Spec)))
        {
            return true;
        }

        return member is { Change: Change.Deployed, IsJob: false } && IsIdle(after.Find(NameOf(member))!)
            && !HasServedElsewhere(after, member);
    }

    /// <summary>Whether a deployment has succeeded, and a return to it would run only versions that have served.</summary>
    public static bool IsProven(StackState stack, DeploymentRecord record)
    {
        var untried = record.Services.Where(member => member.IsUntried && !HasServedElsewhere(stack, member)).ToList();
        return record.Outcome == Outcome.Succeeded && !AreAllChanges(record, untried)
            && untried.TrueForAll(member => stack.Find(NameOf(member)) is not { } service || IsIdle(service));
    }

    /// <summary>For the history of a successful deployment of which nothing has run; null for any other.</summary>
    public static string? Message(DeploymentRecord record)
    {
        var untried = record.Services.Where(member => member is { IsUntried: true, Change: Change.Deployed }).ToList();
        return record.Outcome == Outcome.Succeeded && AreAllChanges(record, untried)
            ? $"{Wording.Names(untried.Select(NameOf))} {(untried.Count == 1 ? "has" : "have")} not run this version"
            : null;
    }

    private static string NameOf(DeployedService member) => member.Spec.Annotations.Name;

    private static bool AreAllChanges(DeploymentRecord record, List<DeployedService> members) =>
        record.Services.Where(member => member is { Change: Change.Deployed, IsJob: false }).ToList() is { Count: > 0 } changed
        && changed.TrueForAll(members.Contains);

    private static bool HasServedElsewhere(StackState stack, DeployedService member) => stack.Records
        .Where(record => record.Outcome == Outcome.Succeeded).SelectMany(record => record.Services)
        .Any(other => other is { IsUntried: false, IsBystander: false } && NameOf(other) == NameOf(member)
            && DeploymentJudge.IsSameVersion(other.Spec, member.Spec));
}
