using System.Text.RegularExpressions;

namespace SwarmNet.Features.Planning;

/// <summary>The routes that Traefik, caddy-docker-proxy and nginx-proxy read from a service. Pure.</summary>
internal static partial class ProxyRoutes
{
    private const string Variable = "VIRTUAL_HOST=";
    private const string Named = "the name ";

    public static bool IsLabel(string name) => name.Split('.', '_')[0] is "traefik" or "caddy";

    public static bool IsVariable(string entry) => entry.StartsWith(Variable, StringComparison.Ordinal);

    /// <summary>Each route in words. Two services with the same one would get each other's requests.</summary>
    public static IEnumerable<string> Of(ServiceSpec spec)
    {
        var container = spec.Task?.Container ?? new();
        var labels = spec.Annotations.Labels.Concat(container.Labels).ToList();
        var hasTraefik = !labels.Contains(new("traefik.enable", "false"));
        var sites = labels.Where(label => CaddySite().IsMatch(label.Key)).Select(label => label.Value)
            .Concat(container.Env.Where(IsVariable).Select(entry => entry[Variable.Length..]));
        return sites.SelectMany(Hosts).Concat(hasTraefik ? labels.SelectMany(OfTraefik) : []).Distinct();
    }

    /// <summary>Warns if another stack on one of the service's networks uses one of its names in Traefik.</summary>
    public static IEnumerable<string> Clashes(IEnumerable<ServiceSpec> all, ServiceSpec spec)
    {
        var names = Of(spec).Where(route => route.StartsWith(Named, StringComparison.Ordinal)).ToHashSet();
        var clashes =
            from other in names.Count > 0 ? all : []
            where StackOf(other) != StackOf(spec) && NetworksOf(other).Intersect(NetworksOf(spec)).Any()
            from name in Of(other).Where(names.Contains)
            select $"{other.Annotations.Name} also has {name}, so Traefik mixes their requests or drops both: rename one";
        return clashes.Take(1);

        static string? StackOf(ServiceSpec one) => one.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel);
        static IEnumerable<string> NetworksOf(ServiceSpec one) => NetworkRules.Attachments(one).Select(network => network.Target);
    }

    private static IEnumerable<string> OfTraefik(KeyValuePair<string, string> label)
    {
        if (label.Key.ToLowerInvariant().Split('.')
            is not ["traefik", var protocol, ("routers" or "services") and var kind, var name, .. var key])
        {
            return [];
        }

        // Traefik merges the servers of services that have one name, and drops routers that have one name and differ.
        var named = $"{Named}{name} among Traefik's {protocol} {kind}";
        if (key is not ["rule"])
        {
            return [named];
        }

        // A TCP router for any name is told apart by its entry point.
        var hosts = TraefikHost().Matches(label.Value).SelectMany(match => Hosts(match.Groups[1].Value)).ToList();
        return hosts.Count > 0 || protocol != "http" ? [named, .. hosts] : [named, $"the proxy rule {label.Value}"];
    }

    private static IEnumerable<string> Hosts(string list) => list.Split([',', ' ', '`', '"'], StringSplitOptions.RemoveEmptyEntries)
        .Where(site => site != "*").Select(site => $"the proxy route {site.Split("://")[^1].ToLowerInvariant()}");

    [GeneratedRegex(@"\Acaddy(_\d+)?\z")]
    private static partial Regex CaddySite();

    [GeneratedRegex(@"\bHost(?:SNI)?\(([^()]*)\)")]
    private static partial Regex TraefikHost();
}
