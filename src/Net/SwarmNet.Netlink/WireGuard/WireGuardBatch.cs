using System.Net;
using SwarmNet.Netlink.Generic;
using SwarmNet.Netlink.Route;
using static SwarmNet.Netlink.WireGuard.WireGuardConstants;

namespace SwarmNet.Netlink.WireGuard;

/// <summary>
/// Changes of WireGuard links, sent together by <see cref="WireGuardSocket.Execute"/>. They are not a transaction: each peer is a request, and one with
/// more than 1,000 networks is several. Reusable after <see cref="NetlinkBatch.Clear"/>, not thread-safe.
/// </summary>
public sealed class WireGuardBatch : NetlinkBatch
{
    // One takes up to 40 bytes, and a nest holds 65,535.
    private const int NetworksPerRequest = 1000;

    private readonly ushort _family;

    /// <summary>Creates an empty batch for the kernel's <see cref="WireGuardSocket.Family"/>, with room for <paramref name="capacityBytes"/> before the first growth.</summary>
    public WireGuardBatch(GenericFamily family, int capacityBytes = 4096)
        : base(capacityBytes, WireGuardCodec.Schema) => _family = family.Id;

    /// <summary>Makes all settings and peers those of <paramref name="device"/> (<c>wg setconf</c>). Sessions end, also those with peers that come again.</summary>
    public WireGuardBatch ReplaceDevice(LinkRef link, WireGuardDevice device)
    {
        BeginDevice(link, "replace WireGuard device");
        Put(WGDEVICE_A_FLAGS, WGDEVICE_F_REPLACE_PEERS);
        EndDevice(device.PrivateKey ?? default(WireGuardSecret), device.ListenPort, device.Mark);
        foreach (WireGuardPeer peer in device.Peers.Span)
        {
            SetPeer(link, peer);
        }

        return this;
    }

    /// <summary>Changes what is not null; the peers stay.</summary>
    public WireGuardBatch SetDevice(LinkRef link, WireGuardSecret? privateKey = null, ushort? listenPort = null, uint? mark = null)
    {
        BeginDevice(link, "set WireGuard device");
        EndDevice(privateKey, listenPort, mark);
        return this;
    }

    /// <summary>Adds a peer, or makes the one with that key so. Its session goes on; its networks are taken away and given again.</summary>
    public WireGuardBatch SetPeer(LinkRef link, WireGuardPeer peer)
    {
        (int, int) nests = BeginPeer(link, "set peer of", peer.PublicKey, WGPEER_F_REPLACE_ALLOWEDIPS);
        PutKey(WGPEER_A_PRESHARED_KEY, peer.PresharedKey?.Bytes ?? default);
        Put(WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, peer.KeepaliveSeconds);
        if (peer.Endpoint is not null)
        {
            WireGuardCodec.PutEndpoint(this, peer.Endpoint);
        }

        return AddAllowedAddresses(link, peer.PublicKey, EndPeer(nests, peer.AllowedAddresses.Span));
    }

    /// <summary>Changes only a peer's endpoint; nothing happens when there is no such peer.</summary>
    public WireGuardBatch SetEndpoint(LinkRef link, WireGuardKey peer, IPEndPoint endpoint)
    {
        (int, int) nests = BeginPeer(link, "set endpoint of peer of", peer, WGPEER_F_UPDATE_ONLY);
        WireGuardCodec.PutEndpoint(this, endpoint);
        EndPeer(nests, []);
        return this;
    }

    /// <summary>Gives a peer more networks without touching those that it has; nothing happens when there is no such peer.</summary>
    public WireGuardBatch AddAllowedAddresses(LinkRef link, WireGuardKey peer, params ReadOnlySpan<IPNetwork> networks)
    {
        while (!networks.IsEmpty)
        {
            networks = EndPeer(BeginPeer(link, "add allowed addresses to peer of", peer, WGPEER_F_UPDATE_ONLY), networks);
        }

        return this;
    }

    /// <summary>Removes a peer, if it is there.</summary>
    public WireGuardBatch DeletePeer(LinkRef link, WireGuardKey peer)
    {
        EndPeer(BeginPeer(link, "delete peer of", peer, WGPEER_F_REMOVE_ME), []);
        return this;
    }

    private void BeginDevice(LinkRef link, string operation)
    {
        Begin(_family, NetlinkFlags.None, operation, link.ToString());
        WireGuardCodec.WriteStart(this, WG_CMD_SET_DEVICE, link);
    }

    private void EndDevice(WireGuardSecret? privateKey, ushort? listenPort, uint? mark)
    {
        if (privateKey is { } key)
        {
            PutKey(WGDEVICE_A_PRIVATE_KEY, key.Bytes); // zeros take it away
        }

        this.PutOptional(WGDEVICE_A_LISTEN_PORT, listenPort);
        this.PutOptional(WGDEVICE_A_FWMARK, mark);
        EndMessage();
    }

    private (int Peers, int Peer) BeginPeer(LinkRef link, string operation, WireGuardKey key, uint flags)
    {
        BeginDevice(link, operation);
        (int, int) nests = (BeginNested(WGDEVICE_A_PEERS), BeginNested(0));
        PutKey(WGPEER_A_PUBLIC_KEY, key);
        Put(WGPEER_A_FLAGS, flags);
        return nests;
    }

    /// <summary>Ends the request with the networks that fit, and returns the others.</summary>
    private ReadOnlySpan<IPNetwork> EndPeer((int Peers, int Peer) nests, ReadOnlySpan<IPNetwork> networks)
    {
        int count = Math.Min(networks.Length, NetworksPerRequest);
        int list = BeginNested(WGPEER_A_ALLOWEDIPS);
        foreach (IPNetwork network in networks[..count])
        {
            int item = BeginNested(0);
            Put(WGALLOWEDIP_A_FAMILY, (ushort)AddressEncoding.FamilyOf(network.BaseAddress));
            this.PutAddress(WGALLOWEDIP_A_IPADDR, network.BaseAddress);
            Put(WGALLOWEDIP_A_CIDR_MASK, (byte)network.PrefixLength);
            EndNested(item);
        }

        EndNested(list);
        EndNested(nests.Peer);
        EndNested(nests.Peers);
        EndMessage();
        return networks[count..];
    }

    private void PutKey(ushort type, WireGuardKey key) => key.WriteTo(PutSpan(type, WireGuardKey.Length));
}
