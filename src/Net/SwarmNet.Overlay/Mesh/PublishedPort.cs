using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Overlay.Mesh;

/// <summary>A port of the host, or a range of ports, that is forwarded to backends.</summary>
/// <param name="Protocol"><see cref="ProtocolType.Tcp"/>, <see cref="ProtocolType.Udp"/> or <see cref="Sctp"/>.</param>
/// <param name="Port">The published port, 1 to 65,535; of a range the first.</param>
/// <param name="Backends">
/// Servers, which take turns; when there is none with a weight, clients are refused at once. They see the client's address, save for
/// what <see cref="RoutingMesh"/> says.
/// </param>
public sealed record PublishedPort(ProtocolType Protocol, ushort Port, IReadOnlyList<PortBackend> Backends)
{
    /// <summary>SCTP (RFC 9260), IP protocol number 132, which the framework has no name for.</summary>
    public const ProtocolType Sctp = (ProtocolType)132;

    /// <summary>
    /// Last port of a range. A range whose ports stay the same (the backends' target port is <see cref="Port"/>) and that is published on every address costs as much as
    /// one port; any other as much as its ports.
    /// </summary>
    public ushort LastPort { get; init; } = Port;

    /// <summary>The one address of the host on which it is published; null = on every one, loopback included.</summary>
    public IPAddress? HostIp { get; init; }

    /// <summary>
    /// IPv4 addresses on which the port is left to another program, or to another published port with that <see cref="HostIp"/>. See
    /// <see cref="PortProbe"/>. With any, no socket holds the port, and there must be no <see cref="HostIp"/>.
    /// </summary>
    public IReadOnlyList<IPAddress> Except { get; init; } = [];

    /// <summary>
    /// The caller, or a runtime such as Podman, holds the port with a socket of its own. The mesh then binds none for IPv4, and does not
    /// test whether the port is free. Traffic goes to the backends, not to that socket.
    /// </summary>
    public bool IsReserved { get; init; }

    /// <summary>
    /// To which addresses and clients it is confined, of both families; null = to none. New flows beyond it are refused. The port is held on every address all the same, so this does not
    /// go with <see cref="HostIp"/>.
    /// </summary>
    public PortScope? Scope { get; init; }

    /// <summary>
    /// Its backends are on the ingress overlay. Needed with <see cref="RoutingMeshOptions.IsolatesIngress"/>, where an address alone does
    /// not tell: the backends of other ports are reached by the host's own routes.
    /// </summary>
    public bool IsOnIngress { get; init; }

    /// <summary>Null = new flows take turns, whoever asks.</summary>
    public ClientAffinity? Affinity { get; init; }

    /// <summary>Null = the host's.</summary>
    public FlowTimeouts? Timeouts { get; init; }
}
