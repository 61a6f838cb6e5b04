using System.Net;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary>The smallest policy that allows what the traffic map shows for one stack. Pure.</summary>
internal sealed class ObservedPolicy(string stack, List<Json> services, Json traffic)
{
    private readonly Dictionary<string, Json> _services = services.ToDictionary(service => service.Text("ID"));

    /// <summary>What the policy does not cover; filled by <see cref="ToCompose"/>.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Null if the stack has no service.</summary>
    public string? ToCompose()
    {
        if (traffic.Items("Missing").Count is > 0 and var missing)
        {
            Warnings.Add($"the traffic of {missing} of the nodes is missing");
        }

        List<Json> edges = [.. traffic.Items("Edges"), .. traffic.Items("Egress"), .. traffic.Items("Audited")];
        var own = services.Where(IsOwn).OrderBy(NameOf, StringComparer.Ordinal).ToList();
        return own.Count == 0 ? null : "services:\n" + string.Concat(own.Select(service =>
        {
            var id = service.Text("ID");
            var accepted = edges.Where(edge => edge.Text("To") == id).Select(edge => (edge, ClientOf(edge, service)));
            var egress = edges.Where(edge => edge.Text("From") == id && IPAddress.TryParse(edge.Text("To"), out _))
                .Select(edge => (edge, (string?)edge.Text("To")));
            return $"  {NameOf(service)}:\n    deploy:\n{Line(KnownLabels.AcceptFrom, accepted.ToList())}{Line(KnownLabels.EgressTo, egress)}";
        }));
    }

    private static string Line(LabelDefinition label, IEnumerable<(Json Edge, string? Peer)> flows)
    {
        // Only an entry without ports allows ICMP, or a client that used more ports than the map lists.
        var entries = flows.Where(flow => flow.Peer is not null).GroupBy(flow => flow.Peer!, flow => flow.Edge)
            .OrderBy(peer => peer.Key, StringComparer.Ordinal)
            .SelectMany(peer => peer.Any(edge => edge.Number("Port") == 0)
                ? [peer.Key]
                : peer.OrderBy(edge => edge.Number("Port")).Select(edge => $"{edge.Number("Port")}/{edge.Text("Protocol")}={peer.Key}").Distinct());
        return $"      {label.ComposeKey}: \"{(string.Join(',', entries) is { Length: > 0 } text ? text : "none")}\"\n";
    }

    private static IEnumerable<string> NetworksOf(Json service) =>
        service.Items("Spec", "TaskTemplate", "Networks").Concat(service.Items("Spec", "Networks")).Select(network => network.Text("Target"));

    /// <summary>Null for a client that needs no rule, or that no rule can name.</summary>
    private string? ClientOf(Json edge, Json server)
    {
        var isPublished = server.Items("Endpoint", "Ports").Exists(port => port.Number("PublishedPort") == edge.Number("Port"));
        if (_services.TryGetValue(edge.Text("From"), out var client))
        {
            var usesPublishedPort = isPublished && !NetworksOf(client).Intersect(NetworksOf(server)).Any();
            return usesPublishedPort || edge.Text("From") == edge.Text("To") ? null : NameOf(client);
        }

        if (!isPublished)
        {
            Warnings.Add($"a client that is no service uses port {edge.Number("Port")} of {NameOf(server)}; only \"*\" would allow it");
        }

        return null;
    }

    private bool IsOwn(Json service) => service.Text("Spec", "Labels", StackLabels.Namespace) == stack
        && service.Text("Spec", "Name").StartsWith(stack + "_", StringComparison.Ordinal);

    private string NameOf(Json service) => service.Text("Spec", "Name")[(IsOwn(service) ? stack.Length + 1 : 0)..];
}
