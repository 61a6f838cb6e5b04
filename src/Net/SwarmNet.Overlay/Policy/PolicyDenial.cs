using System.Net;

namespace SwarmNet.Overlay.Policy;

/// <summary>Connections of one kind that a host has denied, or would have denied without audit mode.</summary>
/// <param name="Client">The client's workload; null if it is unknown.</param>
/// <param name="Server">The server's workload; null if it is unknown, and where <paramref name="Address"/> is set.</param>
/// <param name="Address">The destination of egress, or the forged source; else null.</param>
/// <param name="Protocol">IP protocol number; 0 for a forged source.</param>
/// <param name="Port">The destination port; 0 for a protocol without ports.</param>
/// <param name="IsAudit">They were only counted.</param>
/// <param name="Count">Attempts. A client that repeats its first packet is counted again.</param>
public sealed record PolicyDenial(string? Client, string? Server, IPAddress? Address, byte Protocol, ushort Port, bool IsAudit, long Count)
{
    /// <summary>The client sent from an address that is not its own.</summary>
    public bool IsForged => Address is not null && Protocol == 0;
}
