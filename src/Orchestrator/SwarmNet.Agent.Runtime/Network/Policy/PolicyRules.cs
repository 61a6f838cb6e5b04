using System.Net;
using System.Net.Sockets;
using SwarmNet.Grammar.Labels;
using SwarmNet.Overlay.Policy;
using SwarmNet.Protocol;
using static SwarmNet.Agent.Network.Policy.PolicyText;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>Turns policy labels into the rules that the overlay enforces. Pure.</summary>
internal static class PolicyRules
{
    public static List<AcceptRule> ToAcceptRules(IEnumerable<Entry> entries) =>
    [
        .. from entry in entries
           from ports in entry.Ranges
           select new AcceptRule(entry.Peer == Anyone ? null : entry.Peer, ToPorts(ports)),
    ];

    /// <inheritdoc cref="DestinationsOf"/>
    public static List<EgressRule> ToEgressRules(IReadOnlyList<Entry> entries, IEnumerable<IPNetwork>? ownSubnets = null) =>
        DestinationsOf(entries, ownSubnets).ConvertAll(one => new EgressRule(one.To, ToPorts(one.Ports)) { Except = one.Except });

    /// <summary>A service's rules, as the overlay enforces them.</summary>
    /// <param name="service">Its policy.</param>
    /// <param name="host">What its rules depend on at a node; null on a manager.</param>
    /// <exception cref="FormatException">A list is malformed.</exception>
    public static Workload ToWorkload(ServicePolicy service, HostFacts? host = null)
    {
        // The limit is not the service's to widen, so the name servers that it has chosen must pass it.
        var ofHost = service.AsksNameServers ? host?.NameServers ?? [] : [];
        var chosen = service.NameServers.Select(text => IPAddress.TryParse(text, out var address) ? address : null).OfType<IPAddress>();
        return new(service.Name)
        {
            Group = service.Stack.Length > 0 ? StackPrefix + service.Stack : null,
            Accept = service.AcceptFrom.Length == 0 ? null : ToAcceptRules(Parse(KnownLabels.AcceptFrom, service.AcceptFrom)),
            Egress = Egress(KnownLabels.EgressTo, service.EgressTo, ofHost.Concat(chosen)),
            EgressLimit = Egress(KnownLabels.EgressLimit, service.EgressLimit, ofHost),
            Published = [.. service.PublishedPorts.SelectMany(static ports => PortsOf(ports) ?? []).Select(ToPorts)],
            IngressIsolation = (PolicyMode)service.IngressIsolation,
            IsAudit = service.IsAudit,
        };

        // Tasks have only IPv4 on the gateway.
        List<EgressRule>? Egress(LabelDefinition label, string text, IEnumerable<IPAddress> nameServers) => text.Length == 0 ? null :
        [
            .. ToEgressRules(Parse(label, text), host?.PublicSubnets),
            .. from server in nameServers
               where server.AddressFamily == AddressFamily.InterNetwork
               from protocol in (string[])["udp", "tcp"]
               select new EgressRule(new(server, 32), new(ProtocolOf(protocol), DnsPort, DnsPort)),
        ];
    }

    private static PolicyPorts ToPorts(PortSpan ports) => new(ports.Protocol, ports.First, ports.Last);
}
