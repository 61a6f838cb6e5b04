using System.Runtime.CompilerServices;

namespace SwarmNet.Features.Policy;

/// <summary>What the nodes on one network must know of the policy. It is not changed once it is shared.</summary>
internal sealed class PolicyPart
{
    // Most streams come from the same earlier part, so they share one comparison.
    private readonly ConditionalWeakTable<PolicyPart, PolicyChange> _changes = [];

    public static PolicyPart Empty { get; } = new();

    public Isolation Isolation { get; init; }

    public bool Denies { get; set; }

    /// <summary>The clients that all members accept; empty if the network names none.</summary>
    public string AcceptFrom { get; set; } = "";

    /// <summary>The service that has each address.</summary>
    public Dictionary<string, string> Peers { get; } = [];

    /// <summary>By name.</summary>
    public Dictionary<string, ServicePolicy> Services { get; } = [];

    public bool IsSameAs(PolicyPart other) => (Isolation, Denies, AcceptFrom) == (other.Isolation, other.Denies, other.AcceptFrom)
        && Since(other) is { Peers.Count: 0, RemovedPeers.Count: 0, Services.Count: 0, RemovedServices.Count: 0 };

    public PolicyChange Since(PolicyPart older) => _changes.GetValue(older, _ => new PolicyChange
    {
        Isolation = Isolation,
        Denies = Denies,
        AcceptFrom = AcceptFrom,
        Peers = { Peers.Where(peer => older.Peers.GetValueOrDefault(peer.Key) != peer.Value).ToDictionary() },
        RemovedPeers = { older.Peers.Keys.Where(address => !Peers.ContainsKey(address)) },
        Services = { Services.Values.Where(service => !service.Equals(older.Services.GetValueOrDefault(service.Name))) },
        RemovedServices = { older.Services.Keys.Where(name => !Services.ContainsKey(name)) },
    });
}
