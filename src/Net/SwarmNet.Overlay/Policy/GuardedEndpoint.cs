using System.Net;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Policy;

/// <summary>An endpoint of this host that a <see cref="NetworkPolicy"/> guards.</summary>
/// <param name="Namespace">Its namespace, which must stay open until the endpoint is released.</param>
/// <param name="Address">Its IPv4 address on the network or the gateway.</param>
/// <param name="Workload">The name of its workload; null if it has none.</param>
public sealed record GuardedEndpoint(NetworkNamespace Namespace, IPAddress Address, string? Workload)
{
    /// <summary>Its IPv6 address there, if it has one.</summary>
    public IPAddress? Address6 { get; init; }

    /// <summary>Forged sources are only counted, and frames that no rule can judge pass. Use it while no rule on its network denies.</summary>
    public bool IsAudit { get; init; }

    /// <summary>Its workload may be missing from the rules on purpose, so its name is never taken for a misspelt one.</summary>
    public bool MayBeUnlisted { get; init; }
}
