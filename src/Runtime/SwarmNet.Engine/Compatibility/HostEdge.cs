using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Ports;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Networks;

// For programs that publish ports themselves. The engine and the daemon use HostPorts.
public sealed partial class HostEdge
{
    /// <summary>Publishes the ports of one container or task, in place of those that it had.</summary>
    /// <exception cref="OverlayException">One is in use by a process of this host, or cannot be published. Nothing has changed.</exception>
    public void Publish(string owner, IReadOnlyList<PublishedPort> ports) =>
        Ports.Claim(new PortOwner(owner, owner, ClaimKind.Succeeding), _ => ports, mayWait: false);

    /// <summary>Takes the ports of a container or task back; nothing when it has none.</summary>
    public void Unpublish(string owner) => Ports.Release(owner);

    /// <summary>Publishes the swarm's ports on this host. One that a process of the host holds does not keep the others from it.</summary>
    public void SetMeshPorts(IReadOnlyList<PublishedPort> ports) => Ports.SetShared(ports.Where(_ => PortKernel.CanReachOverlay)
        .Select(port => new PortClaim(new PortOwner("", "a service", ClaimKind.Shared), port with { IsOnIngress = true })));

    /// <inheritdoc cref="RoutingMesh.UseIngressInterface"/>
    public void UseIngressInterface() => PortKernel.UseIngressInterface();

    /// <summary>Who has published a port, the swarm's aside; null when nobody has.</summary>
    public string? OwnerOf(ProtocolType protocol, ushort port, IPAddress? hostIp) => Ports.Claims
        .FirstOrDefault(claim => claim.Owner.Kind != ClaimKind.Shared && claim.Port.Protocol == protocol && claim.Port.Port == port
            && (claim.Port.HostIp is null || hostIp is null || claim.Port.HostIp.Equals(hostIp)))
        ?.Owner switch
    {
        { Kind: ClaimKind.Exclusive } container => Path.GetFileName(container.Id),
        var other => other?.Id,
    };

    /// <summary>A port that nobody has published.</summary>
    /// <param name="protocol">TCP, UDP or SCTP.</param>
    /// <param name="more">Ports that are to be published with it.</param>
    /// <exception cref="OverlayException">None is left.</exception>
    public ushort FreePort(ProtocolType protocol, IEnumerable<PublishedPort> more) => new FreePorts(
        [.. Ports.Claims, .. more.Select(port => new PortClaim(new PortOwner("", "", ClaimKind.Exclusive), port))], PortKernel)
            .Next(protocol);
}
