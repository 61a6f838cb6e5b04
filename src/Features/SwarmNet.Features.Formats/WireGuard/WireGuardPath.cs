namespace SwarmNet.Features.WireGuard;

/// <summary>How one node reaches another over WireGuard, as the API shows it.</summary>
/// <param name="NodeID">The other node.</param>
/// <param name="Node">Its host name.</param>
/// <param name="State"><c>direct</c>, <c>relayed</c> or <c>down</c>.</param>
/// <param name="Via">The endpoint of a direct path, or the host name of the relay.</param>
/// <param name="MTU">The largest packet that the path carries unfragmented.</param>
/// <param name="LastHandshake">Null before the first one.</param>
/// <param name="RoundTripMs">Null for a path that is down, or not probed.</param>
public sealed record WireGuardPath(
    string NodeID, string Node, string State, string Via, int MTU, DateTimeOffset? LastHandshake = null, double? RoundTripMs = null);
