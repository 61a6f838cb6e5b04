namespace SwarmNet.Features.Volumes;

/// <summary>
/// Migrates a store from before tasks stayed with their data by default. A service there may read a copy of its own, apart from the
/// volume's writer, and must go on with it.
/// </summary>
internal sealed class ReaderMigration : QueueReconciler
{
    public static bool IsDue(StoreView view) => view.Cluster is { HasSafeDefaults: false };

    public override bool Wants(in StoreEvent change) => change.After is Cluster { HasSafeDefaults: false };

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark("", now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => [""];

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (!IsDue(view))
        {
            return;
        }

        foreach (var task in view.Tasks.All.Where(task => CopiesReadApart(view, task).Any()))
        {
            batch.Add(transaction => KeepApart(transaction, task));
        }

        batch.Add(transaction =>
        {
            if (IsDue(transaction.View))
            {
                transaction.Update(new Cluster(transaction.View.Cluster!) { HasSafeDefaults = true });
            }

            return true;
        });
    }

    /// <summary>The volumes that a running task only reads, and that a service writes to on another node.</summary>
    private static IEnumerable<VolumeUse> CopiesReadApart(StoreView view, SwarmTask task) => VolumeUse.Of(task).Where(use =>
        !use.IsWritable && Precopies.IsServing(task) && VolumeCopy.Named(view, use.Name) is var copies
        && copies.Exists(copy => copy.NodeId != task.NodeId && copy.Volume.Users.Count > 0)
        && !copies.Exists(copy => copy.NodeId == task.NodeId && (copy.Volume.Users.Count > 0 || copy.Volume.IsRemote)));

    /// <summary>Only writers are on record, so such a reader would otherwise be restarted beside the writer.</summary>
    private static bool KeepApart(StoreTransaction transaction, SwarmTask task)
    {
        foreach (var use in CopiesReadApart(transaction.View, task).ToList())
        {
            VolumeRecorder.AddUser(transaction, task, use);
        }

        return true;
    }
}
