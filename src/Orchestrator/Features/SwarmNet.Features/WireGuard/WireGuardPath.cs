using SwarmNet.Overlay.WireGuard;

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
    string NodeID, string Node, string State, string Via, int MTU, DateTimeOffset? LastHandshake = null, double? RoundTripMs = null)
{
    internal static List<WireGuardPath> Of(IReadOnlyList<PeerPath> paths, WireGuardPlan plan)
    {
        var members = plan.Members.Where(member => member.Host is not null).ToDictionary(member => member.Host.Number);
        return
        [
            .. from path in paths
               let member = members.GetValueOrDefault(path.Number)
               where member is not null
               orderby member.Hostname
               select new WireGuardPath(
                   member.NodeId,
                   member.Hostname,
                   path.IsUp == false ? "down" : path.Relay is null ? "direct" : "relayed",
                   path.Relay is { } relay ? members.GetValueOrDefault(relay)?.Hostname ?? "" : $"{path.Endpoint}",
                   path.Mtu,
                   path.LastHandshake,
                   path.RoundTrip is { } time ? Math.Round(time.TotalMilliseconds, 2) : null),
        ];
    }
}
