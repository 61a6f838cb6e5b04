using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Files;

/// <summary>Finishes moves to new versions of secrets and configs that a request left undone, and removes superseded versions that nothing uses.</summary>
internal sealed class FileReconciler : IReconciler
{
    /// <summary>So long an unused version stays: a stock <c>stack rm</c> lists secrets, removes their services, and fails if a secret is then gone.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    // A look may read all tasks, so changes are gathered.
    private static readonly TimeSpan Pace = TimeSpan.FromSeconds(1);

    private Dictionary<string, DateTimeOffset> _removeAt = [];
    private bool _hasSuperseded;

    public DateTimeOffset? Due { get; private set; }

    public bool Wants(in StoreEvent change) => change.Subject is Secret or Config or Service
        || (change.Before is SwarmTask before && !before.IsFinished() && (change.After is not SwarmTask after || after.IsFinished()) && StoredFile.IdsIn(before.Spec).Any());

    public void Reset(StoreView view, DateTimeOffset now) => (_removeAt, Due) = ([], now);

    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (_hasSuperseded || change.Subject is Secret or Config)
        {
            Due = Due < now + Pace ? Due : now + Pace;
        }
    }

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var files = StoredFile.All(view).ToList();
        var superseded = files.FindAll(file => file.IsSuperseded);
        _hasSuperseded = superseded.Count > 0;
        var unused = Unused(view, superseded);
        _removeAt = unused.ToDictionary(file => file.Id, file => _removeAt.GetValueOrDefault(file.Id, now + Grace));

        // Each write reads the store anew, and another look follows it: there is nothing to undo.
        var batch = new WriteBatch();
        foreach (var expired in unused.Where(file => _removeAt[file.Id] <= now).Chunk(StoreTransaction.MaxActions))
        {
            batch.Add(transaction => Remove(transaction, expired));
        }

        foreach (var file in files.Where(file => file.Moving.Count > 0))
        {
            batch.Add(transaction => FileVersions.MoveSome(transaction, file));
        }

        Due = batch.Count > 0 ? now : _removeAt.Count > 0 ? _removeAt.Values.Min() : null;
        return batch.Count > 0 ? batch : null;
    }

    private static bool Remove(StoreTransaction transaction, StoredFile[] files)
    {
        Unused(transaction.View, files).ForEach(file => transaction.Remove(file.Value));
        return true;
    }

    private static List<StoredFile> Unused(StoreView view, IEnumerable<StoredFile> files)
    {
        var unused = files.Where(file => view.Get(file.Value) is not null).ToDictionary(file => file.Id);
        var specs = view.Services.All.SelectMany(
            service => new[] { service.Spec.Task, service.PreviousSpec?.Task, service.Hold?.EarlierSpec?.Task })
            .Concat(DeploymentRecords.KeptSpecs(view).Select(spec => spec.Task))
            .Concat(view.Tasks.All.Where(task => !task.IsFinished()).Select(task => task.Spec));
        foreach (var id in specs.TakeWhile(_ => unused.Count > 0).SelectMany(StoredFile.IdsIn))
        {
            unused.Remove(id);
        }

        return [.. unused.Values];
    }
}
