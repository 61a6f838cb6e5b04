using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>
/// Stores the outcome of each stack's latest deployment, returns its services if one has rolled back, and drops the records of a stack that
/// was removed.
/// </summary>
internal sealed class DeploymentKeeper : QueueReconciler
{
    /// <summary>For this long the last record of a removed stack stays. That of a project stays while it has volumes.</summary>
    public static readonly TimeSpan RemovedKeptFor = TimeSpan.FromDays(7);

    // Unfinished deployments are few, so they are polled. A client sees an outcome only once it is stored.
    private static readonly TimeSpan s_young = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_watchedPace = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_fastPace = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_slowPace = TimeSpan.FromSeconds(30);

    public override bool Wants(in StoreEvent change) => StackOf(change) is not null;

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(StackOf(change)!, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) =>
        DeploymentRecords.All(view).Select(record => record.Stack).Distinct();

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (DeploymentRecords.Of(view, id) is not [.., var stored] || Next(new StackState(view, id), stored, now) is not { } write)
        {
            return;
        }

        batch.Add(
            transaction =>
            {
                var isCurrent = stored.Equals(DeploymentRecords.Of(transaction.View, id).LastOrDefault());
                if (isCurrent)
                {
                    write(transaction);
                }

                return isCurrent;
            },
            () => Queue.Mark(id, now + s_fastPace));
    }

    private static string? StackOf(in StoreEvent change) => change switch
    {
        { After: Secret secret } => secret.Deployment?.Stack,
        { After: Service { UpdateStatus.State: >= UpdateStatus.Types.UpdateState.UpdateRollbackStarted } service } =>
            StackState.NameOf(service.Spec),
        { Before: Service before, After: Service started } when UntriedVersions.IsIdle(before) && !UntriedVersions.IsIdle(started) =>
            StackState.NameOf(started.Spec),
        { Before: Service removed, After: null } => StackState.NameOf(removed.Spec),
        _ => null,
    };

    private static TimeSpan PaceOf(DeploymentRecord record, DateTimeOffset now)
    {
        var isYoung = now - (record.EndedAt ?? record.StartedAt).ToDateTimeOffset() < s_young;
        if (record.Outcome == Outcome.Running || record.IsReturning)
        {
            return isYoung ? s_watchedPace : s_fastPace;
        }

        return isYoung ? s_fastPace : s_slowPace;
    }

    /// <summary>Decides anew in the transaction, because a task may have started on a volume since the last look.</summary>
    private static void Return(StoreTransaction transaction, string name, DateTimeOffset now)
    {
        var stack = new StackState(transaction.View, name);
        var record = new DeploymentJudge(stack, now).Latest()!.Clone();
        if (record.IsReturning)
        {
            var steps = new DeploymentReturn(stack, record, now);
            foreach (var member in steps.Plan())
            {
                steps.SendBack(transaction, member);
            }
        }

        DeploymentRecords.Put(transaction, record);
    }

    /// <summary>Schedules the next look, and returns what is to be written now; null for nothing.</summary>
    private Action<StoreTransaction>? Next(StackState stack, DeploymentRecord stored, DateTimeOffset now)
    {
        if (stored.Outcome == Outcome.Removed)
        {
            var expiry = stored.EndedAt.ToDateTimeOffset() + RemovedKeptFor;
            if (expiry <= now && ProjectRecords.HasVolumes(stack))
            {
                expiry = now + TimeSpan.FromDays(1);
            }

            if (expiry <= now)
            {
                return transaction => DeploymentRecords.Remove(transaction, stored);
            }

            Queue.Mark(stack.Name, expiry);
            return null;
        }

        if (stack.Services.Count == 0)
        {
            return transaction =>
            {
                stack.Records[..^1].ForEach(record => DeploymentRecords.Remove(transaction, record));
                DeploymentRecords.Put(transaction, DeploymentHistory.Removed(stack, transaction));
            };
        }

        var judge = new DeploymentJudge(stack, now);
        var judged = judge.Latest()!;
        if (DeploymentJudge.IsOpen(judged) || judge.Trials(judged).Any())
        {
            Queue.Mark(stack.Name, now + PaceOf(judged, now));
        }

        if (judged.IsReturning)
        {
            var hasStep = new DeploymentReturn(stack, judged, now).Plan().Count > 0 || !judged.Equals(stored);
            return hasStep ? transaction => Return(transaction, stack.Name, now) : null;
        }

        // The message of a running deployment changes often, and is worked out when it is read.
        var isNews = !DeploymentJudge.HaveSameVerdicts(judged, stored) || judged.HasMigrated != stored.HasMigrated
            || judged.Services.Count(member => member.IsUntried) != stored.Services.Count(member => member.IsUntried);
        return isNews ? transaction => DeploymentRecords.Put(transaction, judged) : null;
    }
}
