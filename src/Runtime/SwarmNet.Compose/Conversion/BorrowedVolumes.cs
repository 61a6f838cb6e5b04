using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Conversion;

/// <summary>
/// Rewrites <c>volumes_from</c> as a dependency, and as the lender's named volumes and bind mounts. Its anonymous volumes depend on its
/// image, so whoever deploys adds those. Pure.
/// </summary>
internal sealed class BorrowedVolumes(Node model, Sources sources)
{
    private const string Key = "volumes_from";

    private readonly Node _services = model["services"] ?? Node.Map(model.At);

    public static IEnumerable<string> LendersOf(Node service) => (service[Key]?.Items ?? []).Select(LenderOf);

    public Node Apply() => model.With(("services", model["services"]?.Select((name, service) =>
        service[Key] is not null && sources.IsSelected(name) ? AsBorrower(name, service) : service)));

    private static string LenderOf(Node entry) => entry.Text!.Split(':')[0];

    private static bool IsSingle(Node service) => service["deploy"]?["mode"]?.Text is null or "replicated"
        && (service["deploy"]?["replicas"] ?? service["scale"])?.Text is null or "0" or "1";

    private Node AsBorrower(string name, Node service)
    {
        var started = Node.Map(service.At, ("condition", service.Part("service_started")));
        var implied = LendersOf(service).Select(lender => (lender, (Node?)started));
        var dependencies = Node.Map(service.At, implied.Concat(service["depends_on"]?.Pairs() ?? []));
        return service.With(("volumes", Node.List(service.At, MountsOf(name, depth: 0))), ("depends_on", dependencies), (Key, null));
    }

    /// <summary>At one target, a service's own mount wins, and then that of its last lender.</summary>
    private List<Node> MountsOf(string name, int depth)
    {
        var service = sources.Spend(_services[name]!);
        List<Node> mounts = [.. service["volumes"]?.Items ?? []];
        foreach (var entry in (service[Key]?.Items ?? []).Reverse())
        {
            Check(name, entry, depth);
            var isReadOnly = entry.Text!.Split(':', ',').Skip(1).Contains("ro");
            var lent = MountsOf(LenderOf(entry), depth + 1).Where(mount => mount["source"] is not null);
            mounts.AddRange(lent.Select(mount => isReadOnly ? mount.With(("read_only", mount.Part("true"))) : mount));
        }

        return [.. mounts.DistinctBy(mount => mount.MergeKey)];
    }

    private void Check(string name, Node entry, int depth)
    {
        var problem = _services[LenderOf(entry)] switch
        {
            null => $"{entry} is no active service of this project",
            var lender when !IsSingle(lender) => $"{entry} is not a service with one replica",
            _ when depth > ProjectLoader.MaxChain => "these services take each other's volumes in a circle",
            _ => null,
        };
        if (problem is not null)
        {
            throw Shape.Error(
                entry.At, $"services.{name}.{Key}", $"{problem}: list the same named volumes or paths under \"volumes\" in both services");
        }
    }
}
