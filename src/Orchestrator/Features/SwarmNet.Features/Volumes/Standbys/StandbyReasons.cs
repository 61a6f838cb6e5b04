using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>What <c>why</c> and the metrics say about standby copies. Pure.</summary>
internal static class StandbyReasons
{
    private static readonly TimeSpan s_slack = TimeSpan.FromMinutes(1);

    /// <summary>The age of each volume's newest standby copy within reach; null if it has none.</summary>
    public static IEnumerable<(VolumeCopy Home, StandbySet? Set, TimeSpan? Age, bool IsOverdue)> Ages(
        StoreView view, ServiceSpec spec, DateTimeOffset now) =>
        from home in StandbyPolicy.Homes(view, spec)
        let set = StandbySet.Newest(view, StandbyPolicy.Needed(view, VolumeGroup.Of(view, [home])))
        let age = now - set?.CopiedAt
        select (home, set, age, !(age <= (2 * StandbyPolicy.Of(spec)!.Period) + s_slack));

    public static IEnumerable<Reason> Of(StoreView view, ServiceSpec spec, DateTimeOffset now)
    {
        var service = spec.Annotations.Name;
        foreach (var (home, set, age, isOverdue) in Ages(view, spec, now).Where(one => VolumeMoves.IsReady(view, one.Home.NodeId)))
        {
            var (last, subject) = (home.Volume.Attempt, $"volume {home.Name}");
            var state = set is null ? "has no standby copy"
                : $"has a standby copy on {Wording.Name(set.Node)} that is {Wording.Span(age!.Value)} old";
            yield return last is { Failure.Length: > 0 }
                ? new(subject, $"{state}, and the last attempt failed: {last.Failure}", RemedyFor(last.Failure, service))
                : new(subject, set is null ? state + " yet" : state + (isOverdue ? ", so the next is overdue" : ""))
                {
                    IsNote = !isOverdue || set is null,
                    Lines = last is null || set is null ? []
                        : [$"the last copy froze its tasks for {last.FrozenMilliseconds} ms, and sent {Wording.Bytes(last.Bytes)}"],
                };
            if (home.Volume is { LeaseSeconds: > 0, IsFenced: false })
            {
                yield return new(
                    subject,
                    $"cannot fail over by itself, because {home.NodeName} has not confirmed its fence",
                    $"if that lasts, upgrade {home.NodeName} and restart the tasks ({Wording.Update(service, "--force")})");
            }
        }
    }

    /// <summary>For a task that waits for volumes which can fail over.</summary>
    public static IEnumerable<string> OfWait(StoreView view, VolumePlacement placement, DateTimeOffset now) =>
        Failover.For(view, placement) is not { } failover ? [] :
        [
            (failover.IsAutomatic
                ? $"starts from the standby copy on {Wording.Name(failover.Set.Node)} in about "
                    + $"{Wording.Span((failover.DownAt(view) ?? now) + failover.Fence!.Value - now)}, after the fence, and loses "
                : $"can start from the standby copy on {Wording.Name(failover.Set.Node)}, and then loses ") + failover.Loss(view, now),
        ];

    private static string RemedyFor(string failure, string service) =>
        failure.Contains("could not be staged", StringComparison.Ordinal)
            ? $"allow a longer freeze ({Wording.Update(service, $"--label-add {KnownLabels.VolumeCopyFreeze}=TIME")}), "
                + "or use the database's own replication"
        : failure.Contains("restart it", StringComparison.Ordinal) ? $"restart it ({Wording.Update(service, "--force")})"
        : "correct that, and it is tried again within 30 s";
}
