using System.Net;
using SwarmNet.Engine.Ports;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Firewall;

/// <summary>What the host's firewall needs to know of a claim.</summary>
/// <param name="Owner">Who has published it.</param>
/// <param name="Port">A single port.</param>
/// <param name="HostIp">As <see cref="PublishedPort.HostIp"/>.</param>
/// <param name="Scope">As <see cref="PublishedPort.Scope"/>.</param>
internal readonly record struct ExposedPort(PortOwner Owner, HostPort Port, IPAddress? HostIp, PortScope? Scope)
{
    public static ExposedPort Of(PortClaim claim) => new(claim.Owner, HostPort.Of(claim.Key), claim.Port.HostIp, claim.Port.Scope);

    public bool AnswersAt(IPAddress address) =>
        HostIp?.Equals(address) != false && Scope?.HostIps?.Any(prefix => prefix.Contains(address)) != false;
}
