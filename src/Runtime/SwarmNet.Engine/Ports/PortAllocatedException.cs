using SwarmNet.Overlay;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>Another container, task or service claims a port. The message begins with Docker's words, on which clients match.</summary>
internal sealed class PortAllocatedException(GuardedPort port, PortOwner rival) : OverlayException(
    $"Bind for {port.HostIp?.ToString() ?? "0.0.0.0"}:{port.Port} failed: port is already allocated"
    + (rival.Kind == ClaimKind.Exclusive ? "" : $" to {rival.Name}: publish another port"));
