using System.Net;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Devices;

/// <summary>A link of the kernel's WireGuard. It owns the socket.</summary>
internal sealed class KernelDevice(WireGuardSocket socket, string link) : IMeshDevice
{
    public (WireGuardDevice Device, Dictionary<WireGuardKey, WireGuardTraffic> Traffic) Read()
    {
        WireGuardDevice device = socket.GetDevice(link);
        return (device, device.Peers.ToDictionary(static peer => peer.PublicKey, static peer => peer.Traffic));
    }

    public void SetDevice(WireGuardSecret? key, ushort? port) => socket.Execute(socket.NewBatch().SetDevice(link, key, port));

    public void SetPeers(IEnumerable<WireGuardPeer> peers, IEnumerable<WireGuardKey> removed)
    {
        WireGuardBatch batch = peers.Aggregate(socket.NewBatch(), (all, peer) => all.SetPeer(link, peer));
        socket.Execute(removed.Aggregate(batch, (all, key) => all.DeletePeer(link, key)));
    }

    public void SetEndpoint(WireGuardKey peer, IPEndPoint endpoint) => socket.Execute(socket.NewBatch().SetEndpoint(link, peer, endpoint));

    public void Dispose() => socket.Dispose();
}
