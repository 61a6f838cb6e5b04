using System.Net;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Where, and for whom, a published port is open. Prefixes are of both families: a list without one of IPv6 closes the port there. Compared by value.</summary>
/// <param name="HostIps">It answers on those of the host's addresses, whichever they are at the moment, that are in these; null = on all. The host itself can always use 127.0.0.1.</param>
/// <param name="Clients">It answers sources in these, and the host itself; null = all.</param>
public sealed record PortScope(IReadOnlyList<IPNetwork>? HostIps, IReadOnlyList<IPNetwork>? Clients)
{
    /// <summary>What both allow.</summary>
    public PortScope Intersect(PortScope other) => Equals(other) ? this : new(Intersect(HostIps, other.HostIps), Intersect(Clients, other.Clients));

    /// <inheritdoc/>
    public bool Equals(PortScope? other) => other is not null && AreSame(HostIps, other.HostIps) && AreSame(Clients, other.Clients);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(HostIps is [var hostIp, ..] ? hostIp : default, Clients is [var client, ..] ? client : default);

    private static bool AreSame(IReadOnlyList<IPNetwork>? a, IReadOnlyList<IPNetwork>? b) => ReferenceEquals(a, b) || (a is not null && b is not null && a.SequenceEqual(b));

    private static IReadOnlyList<IPNetwork>? Intersect(IReadOnlyList<IPNetwork>? a, IReadOnlyList<IPNetwork>? b) =>
        a is null || b is null ? a ?? b : HostRoutes.Outermost(Within(a, b).Concat(Within(b, a)));

    private static IEnumerable<IPNetwork> Within(IReadOnlyList<IPNetwork> inner, IReadOnlyList<IPNetwork> outer) =>
        inner.Where(prefix => outer.Any(other => HostRoutes.Covers(other, prefix)));
}
