using System.Net;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>The host that a <see cref="FastPath"/> serves. The values must be those of the networks that use it.</summary>
public sealed record FastPathOptions
{
    /// <summary>The host's namespace, which must stay open; null = the one of this process.</summary>
    public NetworkNamespace? HostNamespace { get; init; }

    /// <summary>This host's tunnel end. The link that has this address is the uplink.</summary>
    public required IPAddress LocalVtep { get; init; }

    /// <summary>UDP port of the tunnels. Default 4789.</summary>
    public ushort Port { get; init; } = 4789;

    /// <summary>
    /// How long a decision of the kernel is repeated, and so how late a change of the host's firewall, routes or neighbours takes effect.
    /// From 10 ms to one minute; default 100 ms.
    /// </summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromMilliseconds(100);
}
