using System.Net;

namespace SwarmNet.Overlay.Policy;

/// <summary>Allows a workload to connect to addresses outside of its overlay networks.</summary>
/// <param name="To">IPv4 or IPv6 addresses.</param>
/// <param name="Ports">Their ports.</param>
public readonly record struct EgressRule(IPNetwork To, PolicyPorts Ports = default)
{
    /// <summary>Parts of <see cref="To"/> that this rule does not allow. Another rule still may.</summary>
    public IReadOnlyList<IPNetwork>? Except { get; init; }

    /// <summary>Whether a prefix lies in <see cref="To"/>, and in no exception.</summary>
    public bool Covers(IPNetwork prefix) => Includes(To, prefix) && Except?.Any(except => Includes(except, prefix)) != true;

    private static bool Includes(IPNetwork outer, IPNetwork inner) => outer.PrefixLength <= inner.PrefixLength
        && outer.BaseAddress.AddressFamily == inner.BaseAddress.AddressFamily && outer.Contains(inner.BaseAddress);
}
