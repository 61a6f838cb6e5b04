using System.Net;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Devices;

/// <summary>
/// The keys and peers of one WireGuard link. Every call throws <see cref="IOException"/> when the link refuses or is gone.
/// </summary>
internal interface IMeshDevice : IDisposable
{
    /// <summary>The settings, and the traffic of each peer.</summary>
    (WireGuardDevice Device, Dictionary<WireGuardKey, WireGuardTraffic> Traffic) Read();

    /// <summary>Changes what is not null.</summary>
    void SetDevice(WireGuardSecret? key, ushort? port);

    /// <summary>Adds or changes peers, and then removes others. An allowed address so moves without a gap.</summary>
    void SetPeers(IEnumerable<WireGuardPeer> peers, IEnumerable<WireGuardKey> removed);

    void SetEndpoint(WireGuardKey peer, IPEndPoint endpoint);
}
