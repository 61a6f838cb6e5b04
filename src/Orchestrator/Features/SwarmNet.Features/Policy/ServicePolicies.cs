using SwarmNet.Agent.Network.Policy;
using SwarmNet.Grammar.Labels;
using SwarmNet.Overlay.Policy;

namespace SwarmNet.Features.Policy;

/// <summary>Reads the policy from the labels of services and networks. A label that cannot be read denies everything. Pure.</summary>
internal static class ServicePolicies
{
    public static PolicyMode IsolationOf(Network? network) => KnownLabels.Isolate.TextIn(network?.Spec?.Annotations?.Labels) switch
    {
        null => PolicyMode.Allow,
        "audit" => PolicyMode.Audit,
        _ => PolicyMode.Deny,
    };

    /// <summary>The overlay networks that a service's specification asks for, the ingress network among them.</summary>
    public static IEnumerable<Network> NetworksOf(StoreView view, ServiceSpec spec) => NetworkRules.Attachments(spec)
        .Select(attachment => view.Networks.Get(attachment.Target))
        .Concat(NetworkRules.HasIngressPort(spec) ? [NetworkRules.FindIngress(view)] : [])
        .OfType<Network>().Where(network => !NetworkRules.IsNodeLocal(network));

    /// <summary>A task's networks as they are now. Its own copies may have older labels.</summary>
    public static IEnumerable<Network> NetworksOf(StoreView view, SwarmTask task) => task.Networks
        .Select(attachment => view.Networks.Get(attachment.Network.Id) ?? attachment.Network)
        .Where(network => network.Spec is not null && !NetworkRules.IsNodeLocal(network));

    /// <summary>What happens on a network to a client that no rule names.</summary>
    /// <param name="service">The server's name and labels.</param>
    /// <param name="network">The network.</param>
    /// <param name="all">All networks of the server. On the ingress network, it is as isolated as on any of them.</param>
    public static PolicyMode DefaultOn(Annotations service, Network network, IEnumerable<Network> all)
    {
        var mode = service.Labels.ContainsKey(KnownLabels.AcceptFrom.Name) ? PolicyMode.Deny
            : NetworkRules.IsIngress(network) ? Strictest(all) : IsolationOf(network);
        return mode == PolicyMode.Deny && IsAudit(service) ? PolicyMode.Audit : mode;
    }

    /// <summary>Whether a rule that denies applies to the task, so that its node must enforce it.</summary>
    public static bool IsProtected(StoreView view, SwarmTask task) => view.PolicyHolders.Count > 0
        && view.Services.Get(task.ServiceId)?.Spec.Annotations is { } service && !IsAudit(service)
        && (HasRules(service) || Strictest(NetworksOf(view, task)) == PolicyMode.Deny);

    public static bool HasRules(Annotations? service) =>
        service is not null && (service.Labels.ContainsKey(KnownLabels.AcceptFrom.Name) || service.Labels.ContainsKey(KnownLabels.EgressTo.Name));

    public static ServicePolicy Describe(StoreView view, Service service) =>
        Describe(view, service.Id, service.Spec.Annotations, NetworksOf(view, service.Spec), service.Endpoint?.Ports ?? []);

    /// <summary>A service's rules as nodes get them, with whole names.</summary>
    public static ServicePolicy Describe(StoreView view, string id, Annotations service, IEnumerable<Network> networks, IEnumerable<PortConfig> ports)
    {
        var accepted = EntriesOf(KnownLabels.AcceptFrom, service)?.Select(entry => entry with { Peer = Resolve(view, service, entry.Peer) });
        return new ServicePolicy
        {
            Id = id,
            Name = service.Name,
            Stack = StackOf(service),
            AcceptFrom = accepted is null ? "" : PolicyText.Format(accepted),
            EgressTo = EntriesOf(KnownLabels.EgressTo, service) is { } egress ? PolicyText.Format(egress) : "",
            IsAudit = IsAudit(service),
            IngressIsolation = (Isolation)Strictest(networks),

            // A Docker Engine's mesh leaves the published port in its packets.
            PublishedPorts =
            {
                ports.SelectMany(port => new[] { port.TargetPort, port.PublishMode == PublishMode.Ingress ? port.PublishedPort : 0 }
                    .Where(number => number > 0).Select(number => $"{number}/{Wording.Of(port.Protocol)}")).Distinct().Order(StringComparer.Ordinal),
            },
        };
    }

    /// <summary>Null without the label.</summary>
    public static IReadOnlyList<PolicyText.Entry>? EntriesOf(LabelDefinition label, Annotations service)
    {
        try
        {
            return label.TextIn(service.Labels) is { } text ? PolicyText.Parse(label, text) : null;
        }
        catch (FormatException)
        {
            // Stored by a release that did not know the label.
            return [];
        }
    }

    /// <summary>In a stack, a name means that stack's service if there is one. Otherwise it is a whole name.</summary>
    public static string Resolve(StoreView view, Annotations owner, string peer) =>
        StackOf(owner) is { Length: > 0 } stack && view.Services.FindByName($"{stack}_{peer}")?.Spec.Annotations is { } sibling && StackOf(sibling) == stack
            ? sibling.Name
            : view.Services.FindByName(peer)?.Spec.Annotations.Name ?? peer;

    public static string StackOf(Annotations service) => service.Labels.GetValueOrDefault(StoreView.StackLabel) ?? "";

    private static bool IsAudit(Annotations service) => KnownLabels.PolicyMode.TextIn(service.Labels) == "audit";

    private static PolicyMode Strictest(IEnumerable<Network> networks) => networks.Select(IsolationOf).DefaultIfEmpty().Max();
}
