using System.Net;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Encryption;

/// <summary>What a <see cref="TunnelEncryption"/> works with.</summary>
public sealed record TunnelEncryptionOptions
{
    /// <summary>This host's tunnel end: source address of the tunnel packets.</summary>
    public required IPAddress LocalVtep { get; init; }

    /// <summary>
    /// The address that the other hosts send this host's tunnel packets to; null (default) = <see cref="LocalVtep"/>. It differs behind
    /// 1:1 NAT. Both ends derive their SPIs from it, as in moby's <c>drivers/overlay/encryption.go</c>. Networks that cross NAT need
    /// <see cref="Networks.OverlayNetworkOptions.OmitsUdpChecksum"/> on every host.
    /// </summary>
    public IPAddress? AdvertisedVtep { get; init; }

    /// <summary>UDP port of the tunnel packets, the same on all hosts.</summary>
    public ushort Port { get; init; } = 4789;

    /// <summary>The host's namespace, which sends the tunnel packets; null = the one of this process.</summary>
    public NetworkNamespace? HostNamespace { get; init; }
}
