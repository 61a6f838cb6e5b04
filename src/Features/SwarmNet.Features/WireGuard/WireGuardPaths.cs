using SwarmNet.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>What a node's mesh says of its paths.</summary>
internal static class WireGuardPaths
{
    /// <summary>The nodes that a manager has reached at an address of their own, and that do not count as reached yet.</summary>
    internal static IEnumerable<uint> NewlyReached(WireGuardPlan plan, PeerMesh? mesh, string ownId)
    {
        var waiting = plan.Members.Where(member => member is { IsDown: false, Host: { IsReached: false, IsBehindNat: false } }).ToList();
        var direct = (waiting.Count == 0 || mesh is null ? [] : mesh.GetPaths())
            .Where(path => path.Endpoint is not null && (path.IsUp ?? path.LastHandshake is not null))
            .ToDictionary(path => (uint)path.Number, path => path.Endpoint!);
        return waiting
            .Where(member => member.NodeId == ownId ? direct.Count > 0
                : direct.GetValueOrDefault(member.Host.Number) is { Port: PeerMeshOptions.DefaultPort } endpoint
                    && WireGuardReports.AddressesOf(member.Host).Append(member.Host.LocalAddr).Append(member.Host.Ipv6Addr)
                        .Contains($"{endpoint.Address}"))
            .Select(member => member.Host.Number).Take(WireGuardReports.MaxReached);
    }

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
