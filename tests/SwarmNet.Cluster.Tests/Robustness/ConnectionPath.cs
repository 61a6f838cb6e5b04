namespace SwarmNet.Cluster.Tests.Robustness;

internal enum PathKind
{
    Mesh,
    Vip,
    HostMode,
    Standalone,
}

/// <summary>One way to an echo server.</summary>
/// <param name="Kind">What forwards the connection.</param>
/// <param name="Host">The host whose port is dialled, or on which the client task runs.</param>
/// <param name="Namespace">The file of the client's network namespace.</param>
/// <param name="Address">The address and port to dial.</param>
/// <param name="Client">The host name of the client task; null for a client outside.</param>
internal sealed record ConnectionPath(PathKind Kind, string Host, string Namespace, string Address, string? Client = null);
