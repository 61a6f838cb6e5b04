using System.Net;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Why the host does not give a port away. Compared by value.</summary>
/// <param name="Reason">Such as "already in use by nginx (process 1234)".</param>
/// <param name="Addresses">The only addresses on which the port is taken; empty when it cannot be had on any.</param>
public sealed record PortObstacle(string Reason, IReadOnlyList<IPAddress> Addresses)
{
    /// <inheritdoc/>
    public bool Equals(PortObstacle? other) => other is not null && Reason == other.Reason && Addresses.SequenceEqual(other.Addresses);

    /// <inheritdoc/>
    public override int GetHashCode() => Reason.GetHashCode(StringComparison.Ordinal);
}
