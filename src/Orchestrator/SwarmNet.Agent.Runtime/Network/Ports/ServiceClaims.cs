using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Ports;
using SwarmNet.Overlay.Mesh;
using MeshPort = SwarmNet.Overlay.Mesh.PublishedPort;

namespace SwarmNet.Agent.Network.Ports;

/// <summary>The ports that services claim on every node, from the endpoints of the ingress network. Pure.</summary>
internal static class ServiceClaims
{
    /// <summary>The result does not depend on the order of the endpoints. Those that are stopping are drained.</summary>
    /// <param name="endpoints">The endpoints of all nodes.</param>
    /// <param name="pathMtus">The endpoints whose host has a smaller MTU than this one.</param>
    public static List<PortClaim> Of(IEnumerable<NetworkEndpoint> endpoints, IReadOnlyDictionary<IPAddress, int>? pathMtus = null) =>
    [
        .. NetworkNames.ServingFirst(endpoints.Where(endpoint => endpoint.Ports.Count > 0))
            .SelectMany(endpoint => endpoint.Ports, (endpoint, port) => (Endpoint: endpoint, Port: port))
            .GroupBy(served => (served.Port.Protocol, served.Port.Published))
            .Select(port => ClaimOf([.. port], pathMtus)),
    ];

    /// <summary>
    /// The claims on the ports that a change concerns. Null when it may concern all, or a port has lost its last endpoint.
    /// </summary>
    public static List<PortClaim>? ChangedBy(RecordsChange change, NetworkRecords records)
    {
        if (change.IsWhole || change.HasOtherPathMtus)
        {
            return null;
        }

        var ports = change.AddedEndpoints.Concat(change.RemovedEndpoints).SelectMany(endpoint => endpoint.Ports)
            .Select(port => (port.Protocol, port.Published)).ToHashSet();
        var claims = Of(ports.SelectMany(records.Serving).Distinct(), records.PathMtus)
            .FindAll(claim => ports.Contains(((byte)claim.Port.Protocol, claim.Port.Port)));
        return claims.Count == ports.Count ? claims : null;
    }

    private static PortClaim ClaimOf(List<(NetworkEndpoint Endpoint, PublishedPort Port)> served, IReadOnlyDictionary<IPAddress, int>? mtus)
    {
        var (first, endpoints) = (served[0], served.ConvertAll(one => one.Endpoint));
        var backends = served.DistinctBy(one => (one.Endpoint.Address, one.Port.Target))
            .Select(one => new PortBackend(one.Endpoint.Address, one.Port.Target, NetworkNames.WeightOf(one.Endpoint))
            {
                TranslatesSource = !one.Endpoint.Policy.ShowsSource,
                AcceptsIPv6 = one.Port.AcceptsIPv6,
                PathMtu = mtus?.GetValueOrDefault(one.Endpoint.Address) ?? 0,
            });
        var (id, name) = (first.Endpoint.ServiceId, first.Endpoint.ServiceName);
        return new PortClaim(
            new PortOwner(id, $"service {name}", ClaimKind.Shared, id),
            new MeshPort((ProtocolType)first.Port.Protocol, first.Port.Published, [.. backends])
            {
                IsOnIngress = true,
                Affinity = NetworkNames.AffinityOf(endpoints),
                Timeouts = NetworkNames.TimeoutsOf(endpoints),
                Scope = ScopeCodec.Narrowest(served.Select(one => one.Port.Scope)),
            });
    }
}
