using Google.Protobuf.WellKnownTypes;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>When and where a failed standby copy is tried again. Each attempt freezes the tasks, so the pauses grow. Pure.</summary>
internal static class StandbyRetries
{
    private const int TriesPerTarget = 2;
    private const int MaxFailedTargets = 16;
    private const int MaxDoublings = 16;

    private static readonly TimeSpan s_firstPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMinutes(30);

    /// <summary>The record of an attempt that has just ended, with what must be remembered of the ones before it.</summary>
    public static StandbyAttempt Ended(StandbyAttempt attempt, StandbyAttempt? before, Timestamp now)
    {
        var ended = new StandbyAttempt(attempt) { EndedAt = now };
        if (attempt.Failure.Length == 0)
        {
            ended.CopyMilliseconds = (uint)Math.Clamp((now - attempt.StartedAt).ToTimeSpan().TotalMilliseconds, 0, uint.MaxValue);
            return ended;
        }

        before ??= new StandbyAttempt();
        ended.CopyMilliseconds = before.CopyMilliseconds;

        // When snapshots work again, their failures must not delay the change to another target.
        var isFirstFailedTransfer = attempt.HasSnapshot && before.FailedTargetIds.Count == 0;
        var failures = isFirstFailedTransfer ? 0 : before.Failures;

        // A backup must neither lengthen the pauses, nor part a project's volumes.
        var counts = attempt.TargetId.Length > 0 && attempt.Fault != (uint)CopyFault.HeldByBackup;
        ended.Failures = counts ? failures + 1 : failures;
        ended.FailedTargetIds.AddRange(before.FailedTargetIds.TakeLast(MaxFailedTargets - 1));
        if (attempt.HasSnapshot)
        {
            ended.FailedTargetIds.Add(attempt.TargetId);
        }

        return ended;
    }

    /// <summary>Targets with a lower rank are preferred. One failure changes nothing, because a new target needs a whole copy.</summary>
    public static int RankOf(Node target, StandbyAttempt? last) =>
        (last?.FailedTargetIds.Count(id => id == target.Id) ?? 0) / TriesPerTarget;

    /// <summary>When the next attempt is due for a copy whose last one has failed.</summary>
    public static DateTimeOffset DueAt(StoreView view, Service service, VolumeCopy home)
    {
        var last = home.Volume.Attempt;
        var period = StandbyPolicy.Of(service.Spec)!.Period;
        var endedAt = (last.EndedAt ?? last.StartedAt).ToDateTimeOffset();
        var firstPause = Math.Min(period.Ticks, s_firstPause.Ticks);

        // An attempt without a target costs nothing.
        if (last.TargetId.Length == 0 || last.Failures <= TriesPerTarget || MayBeCorrected(view, service, home))
        {
            return endedAt.AddTicks(firstPause);
        }

        var pause = firstPause << (int)Math.Min(last.Failures - TriesPerTarget, MaxDoublings);
        return endedAt.AddTicks(Math.Min(pause, Math.Max(period.Ticks, s_longestPause.Ticks)));
    }

    /// <summary>Whether the service was updated, a task has started, or one of the two nodes has returned since the last attempt.</summary>
    private static bool MayBeCorrected(StoreView view, Service service, VolumeCopy home)
    {
        var last = home.Volume.Attempt;
        return service.Meta.Version.Index > last.Index || home.Volume.Index > last.Index
            || HasReturned(home.NodeId) || HasReturned(last.TargetId);

        bool HasReturned(string nodeId) => view.Nodes.Get(nodeId)?.Outages is [.., { UpAt: { } upAt }] && upAt > last.StartedAt;
    }
}
