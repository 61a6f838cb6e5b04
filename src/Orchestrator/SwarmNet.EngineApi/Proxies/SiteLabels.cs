using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Proxies;

/// <summary>Turns labels that were written for either of Traefik's Docker providers into those of its swarm provider. Pure.</summary>
internal static class SiteLabels
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;
    private const string DockerPrefix = "traefik.docker.";
    private const string UsesVip = "traefik.swarm.lbswarm";

    public static bool OptsIn(ServiceSpec spec) => BooleanText.Parse(Stated(spec).GetValueOrDefault("traefik.enable", "")) == true;

    public static Dictionary<string, string> Of(ServiceSpec spec)
    {
        var labels = Stated(spec);

        // The swarm provider warns of these at every poll, and skips a service that has both kinds.
        foreach (var (name, value) in labels.Where(label => label.Key.StartsWith(DockerPrefix, AnyCase)).ToList())
        {
            labels.Remove(name);
            if (name[DockerPrefix.Length..].ToLowerInvariant() is ("network" or "lbswarm") and var option)
            {
                labels.TryAdd($"traefik.swarm.{option}", value);
            }
        }

        // What labels define belongs to the swarm provider here.
        foreach (var (name, value) in labels.Where(label => IsReference(label.Key)).ToList())
        {
            labels[name] = value.Replace("@docker", "@swarm", StringComparison.Ordinal);
        }

        // A VIP follows the tasks at once and without managers, while a list of them is as old as the last poll.
        var hasVip = spec.Endpoint?.Mode != EndpointResolutionMode.Dnsrr;
        if (hasVip && !labels.Keys.Any(NeedsEachTask))
        {
            labels.TryAdd(UsesVip, "true");
        }

        // A VIP weighs only its own tasks. Between services that share a load balancer, Traefik has to do that.
        if ((KnownLabels.Weight.TextIn(spec.Task?.Container?.Labels) ?? KnownLabels.Weight.TextIn(spec.Annotations.Labels)) is { } weight)
        {
            foreach (var balancer in BalancersOf(spec))
            {
                labels.TryAdd($"traefik.http.services.{balancer}.loadbalancer.server.weight", weight);
            }
        }

        return labels;
    }

    /// <summary>The names of the HTTP load balancers that the labels define. Traefik merges those that have the same name.</summary>
    public static IEnumerable<string> BalancersOf(ServiceSpec spec) => Stated(spec).Keys
        .Where(label => label.ToLowerInvariant().Split('.') is [_, "http", "services", _, "loadbalancer", ..])
        .Select(label => label.Split('.')[3]).Distinct();

    private static bool IsReference(string label) => label.ToLowerInvariant().Split('.')[^1].Split('[')[0] is "middlewares" or "service";

    private static bool NeedsEachTask(string label) =>
        label.ToLowerInvariant().Split('.') is [_, _, "services", _, "loadbalancer", "sticky" or "healthcheck" or "strategy", ..];

    /// <summary>The service's own labels win over its containers'.</summary>
    private static Dictionary<string, string> Stated(ServiceSpec spec) => spec.Annotations.Labels.Concat(spec.Task?.Container?.Labels ?? [])
        .Where(label => label.Key.StartsWith("traefik.", AnyCase)).DistinctBy(label => label.Key, StringComparer.OrdinalIgnoreCase)
        .ToDictionary(StringComparer.OrdinalIgnoreCase);
}
