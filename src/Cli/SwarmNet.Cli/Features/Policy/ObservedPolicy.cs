using System.Net;
using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Protections;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary>
/// The smallest policy that allows what an audit has seen of one stack. A list that was not audited is printed as it is, or not at all.
/// Pure.
/// </summary>
/// <param name="stack">Its name.</param>
/// <param name="services">All of the swarm, with their status.</param>
/// <param name="auditedTasks">The tasks that were made while their service was in audit mode.</param>
/// <param name="traffic">The traffic map.</param>
internal sealed class ObservedPolicy(string stack, List<StackService> services, List<TaskResponse> auditedTasks, TrafficReport traffic)
{
    // A node keeps 4,096 kinds of counts, and evicts the first ones a little earlier. A label takes 256 entries.
    private const int ManyCounts = 3600, MaxEntries = 256;

    private static readonly string[] s_yamlWords = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

    private readonly Dictionary<string, StackService> _services = services.ToDictionary(service => service.Id);
    private readonly List<TrafficEdge> _edges = [.. traffic.Edges, .. traffic.Egress ?? [], .. traffic.Audited ?? []];

    /// <summary>What the policy does not cover; filled by <see cref="ToCompose"/>.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Labels, which the Docker CLI accepts too. Null if there is no list to print.</summary>
    public string? ToCompose()
    {
        if (traffic.Missing.Count is > 0 and var missing)
        {
            Warnings.Add($"the traffic of {missing} of the nodes is missing");
        }

        if (traffic.Audited?.Count >= ManyCounts)
        {
            Warnings.Add("the audit has counted more kinds of connections than the nodes keep, so rare ones may be missing");
        }

        var own = services.Where(service => service.IsOf(stack)).OrderBy(NameOf, StringComparer.Ordinal).ToList();
        foreach (var idle in services.Where(service => (own.Contains(service) || (service.IsJob && own.Exists(service.SharesNetworkWith)))
            && !HasRun(service)).OrderBy(service => service.Name, StringComparer.Ordinal))
        {
            var remedy = idle.IsScheduled ? $"run it with \"swarm service run {idle.Name}\"" : "let it run";
            Warnings.Add($"{(idle.IsJob ? "the job" : "the service")} {idle.Name} has not run during the audit, so no rule allows its "
                + $"connections: {remedy}, and print the policy again half a minute later");
        }

        var text = string.Concat(own.Select(Section));
        return text.Length == 0 ? null : "services:\n" + text;
    }

    private static IEnumerable<string> Entries(IEnumerable<(TrafficEdge Edge, string? Peer)> flows) =>
        // Only an entry without ports allows ICMP, or a client that used more ports than the map lists.
        flows.Where(flow => flow.Peer is not null).GroupBy(flow => flow.Peer!, flow => flow.Edge)
            .OrderBy(peer => peer.Key, StringComparer.Ordinal)
            .SelectMany(peer => peer.Any(edge => edge.Port == 0)
                ? [peer.Key]
                : peer.OrderBy(edge => edge.Port).Select(edge => $"{edge.Port}/{edge.Protocol}={peer.Key}").Distinct());

    /// <summary>A list holds on all networks of its service, so each of them must have been watched.</summary>
    private static bool IsWatched(StackService service, LabelDefinition list) => service[list] is not null
        ? service.IsAudit
        : list == KnownLabels.AcceptFrom && service.Networks.TrueForAll(network => StackService.IsolationOf(network).Length > 0)
            && service.Networks.Exists(network => service.IsAudit || StackService.IsolationOf(network) == "audit");

    /// <summary>A job's run counts once it is complete, and the traffic map is newer than that.</summary>
    private bool HasRun(StackService service) => service is { IsJob: true, IsAudit: true }
        ? auditedTasks.Exists(task => task.ServiceId == service.Id && task.State == "complete"
            && task.Timestamp <= traffic.At)
        : (!service.IsJob && service.Service.ServiceStatus.RunningTasks > 0)
            || _edges.Exists(edge => edge.From == service.Id);

    private string Section(StackService service)
    {
        var (labels, hasRun) = (new StringBuilder(), HasRun(service));
        foreach (var list in StackService.Lists)
        {
            var isWatched = hasRun && IsWatched(service, list);
            Add(list, isWatched ? Suggest(service, list) : service.Record.IsFromAudit(list, service[list]) ? null : service[list]);
            if (hasRun && !isWatched && service[list] is null)
            {
                Warnings.Add(
                    $"{service.Name} gets no {list}, because not all of that traffic was audited: see \"swarm stack audit {stack}\"");
            }
        }

        Add(KnownLabels.PolicyMode, hasRun && service.IsAudit ? "enforce" : null);
        var name = NameOf(service);
        var key = name is [var first, ..] && char.IsAsciiLetter(first) && !s_yamlWords.Contains(name.ToLowerInvariant())
            ? name
            : $"\"{name}\"";
        return labels.Length == 0 ? "" : $"  {key}:\n    deploy:\n      labels:\n{labels}";

        // A stored list has no character that YAML or Compose would read otherwise, unless an early release stored it unchecked.
        void Add(LabelDefinition label, string? value) => labels.Append(value is null ? ""
            : $"        {label}: \"{string.Concat(value.Where(c => c is > ' ' and not ('"' or '\\' or '$')))}\"\n");
    }

    /// <summary>The entries that the list has, and one for each kind of connection that they do not allow.</summary>
    private string Suggest(StackService service, LabelDefinition list)
    {
        // Only a node knows what "internet" leaves out, so beside it only what the node has counted is new.
        var stored = service[list] ?? "none";
        var egress = stored.Contains("internet", StringComparison.Ordinal) ? traffic.Audited ?? [] : _edges;
        var flows = list == KnownLabels.AcceptFrom
            ? _edges.Where(edge => edge.To == service.Id).Select(edge => (edge, ClientOf(edge, service)))
            : egress.Where(edge => edge.From == service.Id && IPAddress.TryParse(edge.To, out _))
                .Select(edge => (edge, (string?)edge.To));
        List<string> entries = stored.Trim() == "none" ? [] : [.. stored.Split(',')];
        entries.AddRange(Entries([.. flows]).Where(entry => ProtectionLabels.Weakens(list, stored, entry)));
        if (entries.Count > MaxEntries)
        {
            Warnings.Add($"{list} of {service.Name} has {entries.Count} entries, and may have {MaxEntries}: name subnets, or \"internet\"");
        }

        return entries.Count > 0 ? string.Join(',', entries) : "none";
    }

    /// <summary>Null for a client that needs no rule, or that no rule can name.</summary>
    private string? ClientOf(TrafficEdge edge, StackService server)
    {
        var isPublished = server.Service.Ports.Any(port => port.Published == edge.Port);
        if (_services.TryGetValue(edge.From, out var client))
        {
            return (isPublished && !client.SharesNetworkWith(server)) || client == server ? null : NameOf(client);
        }

        var warning = $"a client that is no service uses port {edge.Port} of {NameOf(server)}; only \"*\" would allow it";
        Warnings.AddRange(isPublished || Warnings.Contains(warning) ? [] : [warning]);
        return null;
    }

    private string NameOf(StackService service) => service.Name[(service.IsOf(stack) ? stack.Length + 1 : 0)..];
}
