using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>What <c>why</c> and the metrics say about standby copies. Pure.</summary>
internal static class StandbyReasons
{
    private static readonly TimeSpan s_slack = TimeSpan.FromMinutes(1);

    /// <summary>The age of each volume's newest standby copy within reach; null if it has none.</summary>
    public static IEnumerable<(VolumeCopy Home, StandbySet? Set, TimeSpan? Age, bool IsOverdue)> Ages(
        StoreView view, ServiceSpec spec, DateTimeOffset now) =>
        from home in StandbyPolicy.Homes(view, spec)
        let set = StandbySet.Of(view, StandbyPolicy.Needed(view, VolumeGroup.Of(view, [home]))).FirstOrDefault()
        let age = now - set?.CopiedAt
        select (home, set, age, !(age <= (2 * StandbyPolicy.Of(spec)!.Period) + s_slack));

    public static IEnumerable<Reason> Of(StoreView view, Service service, DateTimeOffset now)
    {
        var spec = service.Spec;
        foreach (var (home, set, age, isOverdue) in Ages(view, spec, now).Where(one => VolumeMoves.IsReady(view, one.Home.NodeId)))
        {
            var (last, subject) = (home.Volume.Attempt, $"volume {home.Name}");
            var state = set is null ? "has no standby copy"
                : $"has a standby copy on {Wording.Name(set.Node)} that is {Wording.Span(age!.Value)} old";
            yield return last is { Failure.Length: > 0 }
                ? new(subject, $"{state}, and the last attempt failed: {last.Failure}", RemedyFor(last, spec.Annotations.Name))
                {
                    Lines = [$"the next attempt is due in {Wording.Span(StandbyRetries.DueAt(view, service, home) - now)}"],
                    IsNote = IsPassing(last) && (!isOverdue || set is null) && !(age > StandbyPolicy.Of(spec)!.MaxLoss),
                }
                : new(subject, set is null ? state + " yet" : state + (isOverdue ? ", so the next is overdue" : ""))
                {
                    IsNote = !isOverdue || set is null,
                    Lines = last is null || set is null ? [] : [.. Describe(last, set)],
                };
            if (WhyApart(home) is { } apart)
            {
                yield return new(subject, apart) { IsNote = true };
            }

            if (home.Volume.LeaseSeconds > 0 && OfReadiness(view, spec.Annotations.Name, home, now) is { } reason)
            {
                yield return reason;
            }
        }

        foreach (var note in OfGrace(view, spec, now))
        {
            yield return note;
        }
    }

    /// <summary>The volumes that a failover would take to another instant than the rest of their project.</summary>
    public static IEnumerable<Finding> Findings(StoreView view) =>
        from home in view.Services.All.SelectMany(service => StandbyPolicy.Homes(view, service.Spec)).DistinctBy(home => home.Name)
        let text = WhyApart(home)
        where text is not null
        select new Finding(Finding.Warning, "volumes", "", $"volume {home.Name} {text}", "correct that, and it joins them again by itself");

    /// <summary>For a task that waits for lost volumes.</summary>
    public static IEnumerable<Reason> OfWait(StoreView view, string subject, SwarmTask task, FailoverDecision decision, DateTimeOffset now)
    {
        if (decision.Failover is not { } failover)
        {
            if (decision.UnfitNode is { } node)
            {
                yield return new(subject, $"does not fail over, because {decision.Text}", VolumeRemedies.Admit(view, node, [task])[0]);
            }
            else if (StandbyPolicy.Of(view.Services.Get(task.ServiceId)?.Spec) is not null)
            {
                yield return new(subject, $"does not fail over, because {decision.Text}");
            }

            yield break;
        }

        var copy = $"the standby copy on {Wording.Name(failover.Set.Node)}";
        if (decision.Obstacle != FailoverObstacle.None)
        {
            yield return new(subject, $"can start from {copy}, and then loses {failover.Loss(view, now)}");
            yield return new(subject, $"does not fail over by itself, because {decision.Text}");
            yield break;
        }

        var left = (failover.DownAt(view) ?? now) + failover.Delay(view)!.Value - now;
        var wait = failover.AwaitsReboot(view) ? $"unless {failover.Lost[0].NodeName} returns from its shutdown" : "after the fence";
        yield return new(subject, $"starts from {copy} in about {Wording.Span(left)}, {wait}, and loses {failover.Loss(view, now)}");
    }

    private static IEnumerable<string> Describe(StandbyAttempt last, StandbySet set)
    {
        yield return $"the last copy froze its tasks for {last.FrozenMilliseconds} ms, and sent {Wording.Bytes(last.Bytes)}";
        if (last.Joint is not null && set.Copies.Count > 1)
        {
            yield return $"it shows one instant of {set.Copies.Count} volumes of its project";
        }
    }

    private static string? WhyApart(VolumeCopy home) =>
        home.Volume.Attempt is { Joint: { Role: JointCopy.Types.Role.Apart } joint, TargetId.Length: > 0 }
            ? $"is not copied at one instant with its project's other volumes, because {joint.Reason}"
            : null;

    /// <summary>What comes next for the volumes of a node that is down, while their tasks still keep their slots.</summary>
    private static IEnumerable<Reason> OfGrace(StoreView view, ServiceSpec spec, DateTimeOffset now)
    {
        foreach (var home in StandbyPolicy.Homes(view, spec).Where(home => OutageGrace.IsRunning(view.Nodes.Get(home.NodeId))))
        {
            if (FailoverDecision.Of(view, home, now) is { Failover: { } failover } decision)
            {
                var takeover = decision.Obstacle == FailoverObstacle.None ? "takes over" : "can take over by command";
                var text = $"has a standby copy on {Wording.Name(failover.Set.Node)}, which {takeover} if {home.NodeName} stays down, "
                    + $"and then loses {failover.Loss(view, now)}";
                yield return new($"volume {home.Name}", text) { IsNote = true };
            }
        }
    }

    /// <summary>Why a volume that is in use would not fail over by itself; null if it would.</summary>
    private static Reason? OfReadiness(StoreView view, string service, VolumeCopy home, DateTimeOffset now)
    {
        var subject = $"volume {home.Name}";
        var decision = FailoverDecision.IfLost(view, home, now);
        if (decision.Obstacle == FailoverObstacle.None)
        {
            return home.Volume.IsFenced ? null : new(
                subject,
                $"cannot fail over by itself, because {home.NodeName} has not confirmed its fence",
                $"if that lasts, upgrade {home.NodeName} and restart the tasks ({Wording.Update(service, "--force")})");
        }

        // Failed copies and managers that are down have reasons of their own, and doctor warns of labels that cannot work.
        return new(subject, $"cannot fail over by itself now, and is not fenced, because {decision.Text}")
        {
            IsNote = decision.Obstacle is not (FailoverObstacle.CopyTooOld or FailoverObstacle.StandbyUnfit),
        };
    }

    /// <summary>A task that starts during a freeze spoils one copy, as after a move or a restore.</summary>
    private static bool IsPassing(StandbyAttempt failed) =>
        failed is { Fault: (int)CopyFault.Disturbed, Failures: <= 1 } or { Fault: (int)CopyFault.HeldByBackup };

    private static string RemedyFor(StandbyAttempt failed, string service) => (CopyFault)failed.Fault switch
    {
        CopyFault.MissedFreeze => FreezeWarnings.Remedy(service, SnapshotMethod.Unknown),
        CopyFault.NoSubvolume => FreezeWarnings.Remedy(service, SnapshotMethod.Convertible),
        CopyFault.NoRoom => $"make room on that node, and wait, or have it tried again within 30 s (`swarm service update {service}`)",
        CopyFault.OldContainer => $"restart it ({Wording.Update(service, "--force")})",
        CopyFault.HeldByBackup => "wait for the backup, or end it. If its reader is slow, write to a file first",
        _ when IsPassing(failed) => "wait for the next attempt",
        _ => $"correct that, and wait, or have it tried again within 30 s (`swarm service update {service}`)",
    };
}
