using System.Net;
using SwarmNet.Overlay.Policy;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>The policy as the managers have told it to this node. Pure.</summary>
internal sealed class AssignedPolicy
{
    /// <summary>By network. The empty id has the rules of this node's own services.</summary>
    public Dictionary<string, Part> Parts { get; } = [];

    /// <summary>By name. It is another object whenever a rule may have changed, also a network's.</summary>
    public Dictionary<string, ServicePolicy> Services { get; private set; } = [];

    /// <summary>Takes a message, and tells whether it may have revoked connections.</summary>
    public bool Apply(AssignmentsMessage message)
    {
        var mayRevoke = message.Type == AssignmentsMessage.Types.Type.Complete;
        if (mayRevoke)
        {
            Parts.Clear();
        }

        foreach (var (id, change) in message.Policy)
        {
            if (change.IsRemoved)
            {
                Parts.Remove(id);
                continue;
            }

            var part = Parts[id] = Parts.GetValueOrDefault(id) ?? new Part();
            mayRevoke |= part.Isolation != (PolicyMode)change.Isolation;
            mayRevoke |= part.AcceptFrom != change.AcceptFrom;
            (part.Isolation, part.Denies, part.IsWritten) = ((PolicyMode)change.Isolation, change.Denies, false);
            part.AcceptFrom = change.AcceptFrom;
            change.RemovedPeers.ToList().ForEach(address => part.Peers.Remove(IPAddress.Parse(address)));
            change.Peers.ToList().ForEach(peer => part.Peers[IPAddress.Parse(peer.Key)] = peer.Value);
            change.RemovedServices.ToList().ForEach(name => part.Services.Remove(name));
            change.Services.ToList().ForEach(service => part.Services[service.Name] = service);
        }

        if (mayRevoke || message.Policy.Values.Any(change => change.IsRemoved || change.Services.Count + change.RemovedServices.Count > 0))
        {
            // The empty id comes first, and wins.
            var before = Services;
            Services = Parts.OrderBy(part => part.Key.Length).SelectMany(part => part.Value.Services).DistinctBy(service => service.Key)
                .ToDictionary();
            mayRevoke |= Services.Any(service => before.TryGetValue(service.Key, out var old) ? !old.Equals(service.Value) : Limits(service.Value));
        }

        return mayRevoke;
    }

    /// <summary>Whether a service has rules that deny, on a network or with null on the gateway.</summary>
    public bool Protects(string? service, string? networkId, bool isIngress)
    {
        var own = Services.GetValueOrDefault(service ?? "") ?? new ServicePolicy();
        var isolation = isIngress ? (PolicyMode)own.IngressIsolation : Parts.GetValueOrDefault(networkId ?? "")?.Isolation;
        return networkId is null
            ? GuardOf(service, null) == PolicyMode.Deny
            : !own.IsAudit && (own.AcceptFrom.Length > 0 || isolation == PolicyMode.Deny);
    }

    /// <summary>How a port of a service is guarded, on a network or with null on the gateway.</summary>
    public PolicyMode GuardOf(string? service, string? networkId) => networkId is not null
        ? Parts.GetValueOrDefault(networkId) switch { null => PolicyMode.Allow, { Denies: true } => PolicyMode.Deny, _ => PolicyMode.Audit }
        : Services.GetValueOrDefault(service ?? "") switch
        {
            { EgressLimit.Length: > 0 } => PolicyMode.Deny,
            null or { EgressTo.Length: 0 } => PolicyMode.Allow,
            { IsAudit: true } => PolicyMode.Audit,
            _ => PolicyMode.Deny,
        };

    /// <summary>Whether a service has a list of its own, or a limit.</summary>
    public static bool Limits(ServicePolicy service) =>
        service.AcceptFrom.Length + service.EgressTo.Length + service.EgressLimit.Length > 0;

    internal sealed class Part
    {
        public PolicyMode Isolation { get; set; }

        /// <summary>Some rule on the network is not merely audited.</summary>
        public bool Denies { get; set; }

        /// <summary>The clients that all members accept; empty if the network names none.</summary>
        public string AcceptFrom { get; set; } = "";

        /// <summary>The kernel has it as it is now.</summary>
        public bool IsWritten { get; set; }

        public Dictionary<IPAddress, string> Peers { get; } = [];

        public Dictionary<string, ServicePolicy> Services { get; } = [];
    }
}
