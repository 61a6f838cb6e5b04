using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Sidecars;

/// <summary>The tunnels that a stack's joining services have had. It is an internal secret, and so outlasts tasks and services.</summary>
internal sealed record TunnelRecord(string Stack, List<TunnelUse> Uses)
{
    private const string Prefix = "tunnels:";

    // Beyond so many, the names of removed services are dropped.
    private const int MaxNames = 200;

    public static IEnumerable<string> Stacks(StoreView view) => view.Secrets.WithIdPrefix(Prefix).Select(stored => Read(stored).Stack);

    public static TunnelRecord Read(Secret stored) =>
        JsonSerializer.Deserialize(stored.Spec.Data.Span, TunnelRecordJson.Default.TunnelRecord)!;

    public static string StackOf(Service service) =>
        service.Spec?.Annotations?.Labels.GetValueOrDefault(StoreView.StackLabel) ?? "";

    public static string? OwnerOf(Service service) => NetworkSharing.OwnerOf(service.Spec?.Task?.Container);

    public static bool ShowsTunnel(SwarmTask task) => task.Status?.Listeners?.HasTunnel == true || task.Lineage?.NeedsTunnel == true;

    /// <summary>What is stored, and what the tasks show but may not be stored yet.</summary>
    public static List<TunnelUse> Current(StoreView view, string stack) => Merge(view, stack, []);

    public static bool IsUpToDate(StoreView view, string stack) => Current(view, stack).SequenceEqual(Stored(view, stack));

    /// <summary>Stores the current uses together with those of an archive.</summary>
    public static void Update(StoreTransaction transaction, string stack, IEnumerable<TunnelUse> archived)
    {
        var uses = Merge(transaction.View, stack, archived);
        if (uses.SequenceEqual(Stored(transaction.View, stack)))
        {
            return;
        }

        if (uses.Count == 0)
        {
            transaction.Remove(new Secret { Id = KeyOf(stack) });
            return;
        }

        InternalRecords.Put(transaction, KeyOf(stack), new TunnelRecord(stack, uses), TunnelRecordJson.Default.TunnelRecord);
    }

    private static List<TunnelUse> Merge(StoreView view, string stack, IEnumerable<TunnelUse> archived)
    {
        var services = view.Services.All.Where(service => StackOf(service) == stack).ToList();
        var shown = (
            from service in services
            let owner = OwnerOf(service)
            where owner is not null && view.TasksOfService(service.Id).Any(ShowsTunnel)
            select new TunnelUse(IsOneOff(service) ? "" : service.Spec.Annotations.Name, owner)).ToList();

        // A network is down once its owner and all that join it are removed.
        var names = services.Select(service => service.Spec.Annotations.Name).ToHashSet();
        var joined = services.Select(OwnerOf).ToHashSet();
        var uses = Stored(view, stack).Union(archived).Union(shown)
            .Where(use => names.Contains(use.Owner) || joined.Contains(use.Owner)).ToList();
        return uses.Count <= MaxNames
            ? uses
            : [.. uses.Select(use => names.Contains(use.Service) ? use : use with { Service = "" }).Distinct()];
    }

    private static bool IsOneOff(Service service) => KnownLabels.OneOffOf.TextIn(service.Spec.Annotations.Labels) is not null;

    private static List<TunnelUse> Stored(StoreView view, string stack) =>
        view.Secrets.Get(KeyOf(stack)) is { } stored ? Read(stored).Uses : [];

    private static string KeyOf(string stack) => InternalRecords.KeyOf(Prefix, stack);
}

[JsonSerializable(typeof(TunnelRecord))]
internal sealed partial class TunnelRecordJson : JsonSerializerContext;
