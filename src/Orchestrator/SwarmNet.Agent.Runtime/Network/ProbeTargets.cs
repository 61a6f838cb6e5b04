using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Networks;
using SwarmNet.Engine.Ports;

namespace SwarmNet.Agent.Network;

/// <summary>What a probe may try on this node: only what the operator has configured.</summary>
/// <param name="Servers">The name servers that tasks use by default.</param>
/// <param name="MeshPorts">For each service, one TCP port of the routing mesh that is open to all and has a task behind it.</param>
/// <param name="Vips">For each service with a task here, its own VIP, which no policy keeps from it.</param>
/// <param name="PublishesEverywhere">False if host-mode ports are bound to one address by default.</param>
internal sealed record ProbeTargets(
    IReadOnlyList<IPEndPoint> Servers, IReadOnlyList<MeshTarget> MeshPorts, IReadOnlyList<VipTarget> Vips, bool PublishesEverywhere)
{
    /// <summary>The caller holds the gate.</summary>
    public static ProbeTargets Read(NodeNetworkOptions options, HostEdge edge, OverlayNetworks overlays, TaskSandboxes sandboxes)
    {
        var mesh = from claim in edge.Ports.Claims
                   where claim is { Owner.Kind: ClaimKind.Shared, Port: { Protocol: ProtocolType.Tcp, HostIp: null, Scope: null } }
                   let tasks = claim.Port.Backends.Count(backend => backend.Weight > 0)
                   where tasks > 0
                   select new MeshTarget(claim.Owner.Name, claim.Port.Port, tasks);
        var vips = from sandbox in sandboxes.All
                   where sandbox is { MayFilter: false, ServiceName.Length: > 0 }
                   from endpoint in sandbox.Endpoints
                   let network = overlays[endpoint.NetworkId]
                   where !network.Parameters.IsIngress && endpoint is { IsEnabled: true, IsDisabled: false, Service.VirtualIp: not null }
                   let service = network.Records.Names.VirtualServices.GetValueOrDefault(endpoint.Service!.VirtualIp!)
                   let tasks = service?.Backends.Where(backend => backend.Weight > 0).Select(backend => backend.Ip).ToList()
                   where tasks is { Count: > 0 }
                   select new VipTarget(sandbox.ServiceName, sandbox.Namespace.Path, service.Vip, tasks);
        return new(
            ContainerResolver.ReadHost(options.ResolvConfPath).With(edge.Dns).Upstreams,
            [.. mesh.DistinctBy(target => target.Owner)],
            [.. vips.DistinctBy(target => target.Vip)],
            edge.BridgeHostAddress is null);
    }
}

internal sealed record MeshTarget(string Owner, ushort Port, int Tasks);

internal sealed record VipTarget(string Service, string NamespacePath, IPAddress Vip, IReadOnlyList<IPAddress> Tasks);
