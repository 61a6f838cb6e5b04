using System.Net;

namespace SwarmNet.Overlay.Policy;

/// <summary>Endpoints with one identity, such as the replicas of a service, and their rules. They may always connect to each other.</summary>
/// <param name="Name">Unique among workloads and groups.</param>
public sealed record Workload(string Name)
{
    /// <summary>A second name that rules can use, and that several workloads can share.</summary>
    public string? Group { get; init; }

    /// <summary>Who may connect to it. Null leaves that to the isolation of each network; an empty list allows nobody.</summary>
    public IReadOnlyList<AcceptRule>? Accept { get; init; }

    /// <summary>Where it may connect through a gateway, including the host itself. Null allows everything, an empty list nothing.</summary>
    public IReadOnlyList<EgressRule>? Egress { get; init; }

    /// <summary>A second list that egress must pass. <see cref="IsAudit"/> does not apply to it. Null allows everything.</summary>
    public IReadOnlyList<EgressRule>? EgressLimit { get; init; }

    /// <summary>Its ports that hosts forward clients to. They stay open whatever <see cref="Accept"/> says.</summary>
    public IReadOnlyList<PolicyPorts> Published { get; init; } = [];

    /// <summary>Its isolation on an ingress network, which unrelated workloads share.</summary>
    public PolicyMode IngressIsolation { get; init; }

    /// <summary>What would be denied to its clients or to its egress is only counted.</summary>
    public bool IsAudit { get; init; }

    /// <summary>What happens to a connection to this workload.</summary>
    /// <param name="client">Null for an address of no known workload.</param>
    /// <param name="isolation">That of the network.</param>
    /// <param name="protocol">IP protocol number.</param>
    /// <param name="port">The destination port; 0 for a protocol without ports.</param>
    public PolicyMode Decide(Workload? client, PolicyMode isolation, byte protocol, ushort port) =>
        client?.Name == Name || FindRule(client, protocol, port) is not null ? PolicyMode.Allow
        : Audited(Accept is null ? isolation : PolicyMode.Deny);

    /// <summary>What happens to a connection of this workload through a gateway.</summary>
    public PolicyMode DecideEgress(IPAddress destination, byte protocol, ushort port)
    {
        IPAddress address = PolicyMaps.Address.Unmapped(destination);
        var host = new IPNetwork(address, address.GetAddressBytes().Length * 8);
        return Denies(EgressLimit) ? PolicyMode.Deny : Denies(Egress) ? Audited(PolicyMode.Deny) : PolicyMode.Allow;

        bool Denies(IReadOnlyList<EgressRule>? rules) =>
            rules?.Any(rule => rule.Covers(host) && rule.Ports.Contains(protocol, port)) == false;
    }

    /// <summary>How much of <see cref="NetworkPolicy.Capacity"/> it takes.</summary>
    /// <exception cref="ArgumentException">A range of ports is impossible.</exception>
    public int CountEntries() => CompiledRules.Count(this);

    /// <summary>The first rule that allows a connection to this workload, or null.</summary>
    public AcceptRule? FindRule(Workload? client, byte protocol, ushort port) => Accept?
        .Where(rule => (rule.From is null || rule.From == client?.Name || rule.From == client?.Group) && rule.Ports.Contains(protocol, port))
        .Cast<AcceptRule?>().FirstOrDefault();

    private PolicyMode Audited(PolicyMode mode) => IsAudit && mode == PolicyMode.Deny ? PolicyMode.Audit : mode;
}
