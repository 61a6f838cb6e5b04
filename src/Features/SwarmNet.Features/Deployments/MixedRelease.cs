using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Files;
using Change = SwarmNet.Protocol.DeployedService.Types.Change;
using Fault = SwarmNet.Protocol.DeployedService.Types.Fault;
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
        if (stack.Latest is null or { Outcome: Outcome.Running } or { IsReturning: true })
        {
            return null;
        }

        // A rotation stays unfinished through the failed deployments after it.
        if (stack.Records.FindLast(one => one.Rotation is not null || one.Outcome == Outcome.Succeeded) is
            { Outcome: Outcome.Failed or Outcome.Superseded } stopped && ExplainRotation(stopped) is { } reason)
        {
            return reason;
        }

        // A rotation changes nothing about the releases that the services run.
        if (stack.Records.FindLast(one => one.Rotation is null) is not { Outcome: Outcome.Failed or Outcome.Superseded } record)
        {
            return null;
        }

        var running = record.Services.Where(member => member is { IsBystander: false, IsJob: false })
            .Select(member => (Member: member, Releases: ReleasesOf(member))).Where(one => one.Releases.Count > 0).ToList();

        // Nothing tells which release an unrecorded version belongs to, so it differs only from what a failed deployment has brought.
        var hasBrought = running.Exists(one => RunsFailedRelease(one.Member.Spec.Annotations.Name, one.Releases));
        running.RemoveAll(one => !hasBrought && !HasForgottenFailures() && one.Releases.Contains(Unrecorded));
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

    private static bool IsHeldBack(Service service) =>
        service.PreviousSpec is not null && (service.IsOnHold() || service.UpdateStatus?.State == State.UpdatePaused);

    /// <summary>Null if every service that asks for the file works with its new version or a later one.</summary>
    private Reason? ExplainRotation(DeploymentRecord record)
    {
        var (kind, name) = (record.Rotation.Kind, record.Rotation.Name);
        if (VersionOf(record.Rotation.Id) is not { } wanted)
        {
            return null;
        }

        var users = (
            from service in stack.Services
            where service.JobStatus is null && !IsLeftOut(service)
            let version = VersionIn(service.IsOnHold() ? service.PreviousSpec : service.Spec)
            where version is not null
            select (Name: service.Spec.Annotations.Name, version.Number)).OrderBy(user => user.Name, StringComparer.Ordinal).ToList();
        if (users.TrueForAll(user => user.Number >= wanted.Number && !HasFailed(user.Name)))
        {
            return null;
        }

        var versions = users.Select(user => $"{user.Name} {StandingOf(user.Name)} version {user.Number}");
        var flag = kind == "secret" ? " --old-secrets" : "";
        return new(
            $"stack {stack.Name}",
            $"the rotation of the {kind} {name} to version {wanted.Number} has stopped: {string.Join("; ", versions)}",
            $"fix the cause and repeat it (`swarm {kind} update {name} FILE`), or undo it (`swarm stack rollback{flag} {stack.Name}`)");

        StoredFile? VersionIn(ServiceSpec spec) =>
            StoredFile.IdsIn(spec.Task).Select(VersionOf).FirstOrDefault(version => version?.Kind == kind && version.IsCalled(name));

        bool IsLeftOut(Service service) => stack.IsJob(service)
            && record.Services.Any(member => member.IsBystander && member.Spec.Annotations.Name == service.Spec.Annotations.Name);

        // Only the latest record's faults are kept up to date.
        Fault FaultOf(string service) => record.Number != stack.Latest!.Number ? Fault.None
            : record.Services.FirstOrDefault(member => member.Spec.Annotations.Name == service)?.Fault ?? Fault.None;

        bool HasFailed(string service) => FaultOf(service) is not (Fault.None or Fault.Replaced or Fault.Blocked);

        string StandingOf(string service) =>
            FaultOf(service) == Fault.Unplaced ? "finds no node for" : HasFailed(service) ? "fails with" : "has";
    }

    /// <summary>Whether a service runs the version that one of the deployments since the last successful release has given it.</summary>
    private bool RunsFailedRelease(string service, HashSet<ulong> releases) => Enumerable.Reverse(stack.Records)
        .TakeWhile(record => record is not { Outcome: Outcome.Succeeded, Rotation: null })
        .Any(record => releases.Contains(record.Number)
            && record.Services.Any(member => member.Spec.Annotations.Name == service && member.Change != Change.Unchanged));

    /// <summary>A rotation replaces the status by which a service's rollback is known.</summary>
    private bool WasLastRotated(Service service) => stack.Latest is { Rotation: not null } rotation
        && rotation.Services.Any(member => member.Spec.Annotations.Name == service.Spec.Annotations.Name
            && DeploymentJudge.IsSameVersion(member.Spec, service.Spec));

    /// <summary>Whether records since the last successful release have left the history. A service may still run one of them.</summary>
    private bool HasForgottenFailures() =>
        stack.Records.FindLast(record => record is { Outcome: Outcome.Succeeded, Rotation: null }) is { } release
        && stack.Latest!.Number - release.Number > (ulong)stack.Records.Count(record => record.Number > release.Number);

    private StoredFile? VersionOf(string id) => StoredFile.Of(stack.View.Secrets.Get(id)) ?? StoredFile.Of(stack.View.Configs.Get(id));

    /// <summary>Whether a service's specification is the recorded one, apart from the files that were rotated since.</summary>
    private bool IsOf(DeploymentRecord record, ServiceSpec recorded, ServiceSpec served)
    {
        var (first, second) = (recorded.Clone(), served.Clone());
        foreach (var later in stack.Records.Where(other => other.Number > record.Number && other.Rotation is not null))
        {
            if (first.Task.Container is { } one && second.Task.Container is { } two && VersionOf(later.Rotation.Id) is { } file)
            {
                var named = file.With();
                named.Annotations.Name = later.Rotation.Name;
                named.PutInto(one);
                named.PutInto(two);
            }
        }

        return DeploymentJudge.IsSameVersion(first, second);
    }

    /// <summary>The deployments that have the version which a service runs. Empty if it runs none, or one of the operator's own.</summary>
    private HashSet<ulong> ReleasesOf(DeployedService member)
    {
        var name = member.Spec.Annotations.Name;
        if (stack.Find(name) is not { IsGated: false } service || service.IsStopped())
        {
            return [];
        }

        var isHeldBack = IsHeldBack(service);
        var served = isHeldBack ? service.PreviousSpec! : service.Spec;
        HashSet<ulong> releases =
        [
            .. from record in stack.Records
               where record.Rotation is null
               where record.Services.Any(one => one.Spec.Annotations.Name == name && IsOf(record, one.Spec, served))
               select record.Number,
        ];

        // What a service had before the deployment may come from the Docker CLI, or from an update by hand.
        var hasGoneBack = isHeldBack || service.UpdateStatus?.State >= State.UpdateRollbackStarted
            || (member.Change != Change.Unchanged && WasLastRotated(service));
        return releases.Count == 0 && (hasGoneBack || HasForgottenFailures()) ? [Unrecorded] : releases;
    }
}
