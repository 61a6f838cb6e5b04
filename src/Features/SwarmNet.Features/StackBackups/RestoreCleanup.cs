using SwarmNet.Features.Deployments;

namespace SwarmNet.Features.StackBackups;

/// <summary>Removes the stored orders that no pause or restore needs, and the records that their clients have had time to read.</summary>
internal sealed class RestoreCleanup : QueueReconciler
{
    private const string Everything = "restores";

    private static readonly TimeSpan s_keep = TimeSpan.FromHours(1);

    private bool _watchesVolumes;

    public override bool Wants(in StoreEvent change) => change.Subject switch
    {
        Secret { Id: var id } =>
            id.StartsWith(RestoreRecord.Prefix, StringComparison.Ordinal) || id.StartsWith(StackPause.Prefix, StringComparison.Ordinal),
        Node => _watchesVolumes,
        _ => false,
    };

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(Everything, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => [Everything];

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        EndMixedVolumes(batch, view);
        var needed = RestoreRecord.All(view).Where(record => record.IsOpen).Select(record => record.Pause)
            .Concat(view.Secrets.WithIdPrefix(StackPause.Prefix).Select(StackPause.Read))
            .Select(pause => RestoreOrder.PrefixOf(pause.Stack, pause.Id)).ToList();
        var parts = view.Secrets.WithIdPrefix(DeploymentRecords.PendingPrefix)
            .Where(part => !needed.Exists(prefix => part.Id.StartsWith(prefix, StringComparison.Ordinal)));
        var byIsOld = view.Secrets.WithIdPrefix(RestoreRecord.Prefix).Where(stored => !IsNeeded(view, RestoreRecord.Read(stored)))
            .ToLookup(stored => now - stored.Meta.UpdatedAt.ToDateTimeOffset() >= s_keep);
        foreach (var unneeded in parts.Concat(byIsOld[true]))
        {
            batch.Add(transaction => TryRemove(transaction, unneeded));
        }

        if (byIsOld[false].Any())
        {
            Queue.Mark(Everything, now + s_keep);
        }
    }

    /// <summary>Once the replaced volumes are gone, as after <c>down -v</c>, new ones of their names must not count as those.</summary>
    private void EndMixedVolumes(WriteBatch batch, StoreView view)
    {
        var stacks = RestoreRecord.All(view).Where(record => GivenUpRestores.Recorded(record) is not null)
            .Select(record => record.Stack).ToList();
        _watchesVolumes = stacks.Count > 0;
        foreach (var stack in stacks.Where(stack => GivenUpRestores.Of(view, stack) is null))
        {
            batch.Add(transaction => GivenUpRestores.Of(transaction.View, stack) is null && GivenUpRestores.Accept(transaction, stack));
        }
    }

    /// <summary>The stack's next deployment warns of a restore that was given up.</summary>
    private static bool IsNeeded(StoreView view, RestoreRecord record) => record.IsOpen || GivenUpRestores.Recorded(record) is not null
        || (record.Status.State == RestoreState.Abandoned && new StackState(view, record.Stack).Latest is not null);

    private static bool TryRemove(StoreTransaction transaction, Secret seen)
    {
        var isUnchanged = transaction.View.Secrets.Get(seen.Id)?.Meta.Version.Index == seen.Meta.Version.Index;
        if (isUnchanged)
        {
            transaction.Remove(seen);
        }

        return isUnchanged;
    }
}
