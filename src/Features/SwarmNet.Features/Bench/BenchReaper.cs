using System.Globalization;
using Google.Protobuf;

namespace SwarmNet.Features.Bench;

/// <summary>Removes the services and networks of runs that have expired, or that ended with an earlier leader.</summary>
internal sealed class BenchReaper : IReconciler
{
    /// <summary>The label of a run's objects: when they expire, in seconds since 1970.</summary>
    public const string Label = "swarm-bench.expires";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private HashSet<string>? _inherited;

    public DateTimeOffset? Due { get; private set; }

    public bool Wants(in StoreEvent change) => change.After switch
    {
        Service service => Expiry(service.Spec?.Annotations) is not null,
        Network network => Expiry(network.Spec?.Annotations) is not null,
        _ => false,
    };

    public void Reset(StoreView view, DateTimeOffset now)
    {
        _inherited ??= [.. Marked(view).Select(one => one.Id)];
        Due = now;
    }

    public void Observe(in StoreEvent change, DateTimeOffset now) => Due ??= now;

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var marked = Marked(view).ToList();
        var ended = marked.Where(one => one.Expiry <= now.ToUnixTimeSeconds() || _inherited!.Contains(one.Id))
            .Where(one => Removable(view, one.Id) is not null).ToList();
        if (ended.Count == 0)
        {
            Due = marked.Count > 0 ? now + s_interval : null;
            return null;
        }

        var batch = new WriteBatch();
        ended.ForEach(one => batch.Add(transaction => Remove(transaction, one.Id)));
        return batch;
    }

    private static bool Remove(StoreTransaction transaction, string id)
    {
        if (Removable(transaction.View, id) is not { } value)
        {
            return false;
        }

        transaction.Remove(value);
        return true;
    }

    private static IMessage? Removable(StoreView view, string id) =>
        (IMessage?)view.Services.Get(id) ?? (IsInUse(view, id) ? null : view.Networks.Get(id));

    private static bool IsInUse(StoreView view, string networkId) =>
        view.Services.All.Any(service => service.Spec.Task.Networks.Concat(service.Spec.Networks).Any(one => one.Target == networkId))
        || view.Tasks.All.Any(task => task.DesiredState <= TaskState.Running && task.Status.State <= TaskState.Running
            && task.Networks.Any(one => one.Network.Id == networkId));

    private static IEnumerable<(string Id, long? Expiry)> Marked(StoreView view) =>
        view.Services.All.Where(service => service.Spec?.Task?.Container?.Image == BenchTask.Image)
            .Select(service => (service.Id, Expiry: Expiry(service.Spec.Annotations)))
            .Concat(view.Networks.All.Select(network => (network.Id, Expiry: Expiry(network.Spec?.Annotations))))
            .Where(one => one.Expiry is not null);

    private static long? Expiry(Annotations? annotations) =>
        annotations is not null && annotations.Name.StartsWith(BenchStage.Prefix, StringComparison.Ordinal)
        && annotations.Labels.TryGetValue(Label, out var text) && long.TryParse(text, CultureInfo.InvariantCulture, out var seconds)
            ? seconds
            : null;
}
