using System.Net;
using System.Runtime.InteropServices;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// The remote endpoints of an <see cref="OverlayNetwork"/>, and the only writer of their entries in the kernel. Whatever changes them, a peer, a local endpoint or a repair,
/// ends in <see cref="Apply"/>. Not thread-safe; its owner locks.
/// </summary>
internal sealed class NetworkPeers(OverlayNetworkOptions options, Rtnetlink links)
{
    private readonly (OverlaySubnet Subnet, PeerClaims Claims)[] _subnets =
        [.. options.Subnets.Select(subnet => (subnet, new PeerClaims(options.LocalVtep) { AnswersForLocal = options.IsIngress }))];

    /// <summary>Each with the number of the last list that had it.</summary>
    private readonly Dictionary<OverlayPeer, long> _peers = [];

    /// <summary>Lists so far. Before the first, what an earlier process has entered is left alone.</summary>
    private long _lists;

    /// <summary>Whether the kernel has what the claims last settled on; else it is read.</summary>
    private bool _isInForce;

    /// <summary>Called after the tunnel entry of a MAC address was replaced or removed.</summary>
    public Action<MacAddress>? Moved { get; init; }

    public PeerClaims OfFirstSubnet => _subnets[0].Claims;

    /// <inheritdoc cref="OverlayNetwork.SetPeers"/>
    public int Set(IReadOnlyList<OverlayPeer> peers)
    {
        if (!options.HasTunnel)
        {
            throw new InvalidOperationException($"The network {options.Id} ends at this host and can have no peers: open it with HasTunnel.");
        }

        _lists++;
        int listed = 0;
        for (int i = 0; i < peers.Count; i++)
        {
            listed += Add(peers[i]) ? 1 : 0;
        }

        if (listed < _peers.Count)
        {
            foreach ((OverlayPeer peer, long list) in _peers)
            {
                if (list != _lists)
                {
                    Remove(peer);
                }
            }
        }

        return Apply();
    }

    /// <inheritdoc cref="OverlayNetwork.ChangePeers"/>
    public int Change(IReadOnlyList<OverlayPeer> removed, IReadOnlyList<OverlayPeer> added)
    {
        if (_lists == 0)
        {
            throw new InvalidOperationException($"The peers of network {options.Id} are not known yet: call SetPeers first, with an empty list if there are none.");
        }

        foreach (OverlayPeer peer in removed)
        {
            Remove(peer);
        }

        foreach (OverlayPeer peer in added)
        {
            Add(peer);
        }

        return Apply();
    }

    /// <summary>Whether an endpoint of this host has the address, which hides a peer. In force after <see cref="Apply"/>.</summary>
    public void SetLocal(IPAddress address, bool isLocal) => ClaimsOf(address)?.SetLocal(address, isLocal);

    /// <summary>The tunnel may lose its entries: the next <see cref="Apply"/> reads the kernel.</summary>
    public void Doubt() => _isInForce = false;

    /// <summary>What an address resolves to; null = it is no peer's.</summary>
    public MacAddress? Resolve(IPAddress address) => ClaimsOf(address)?.Resolve(address);

    /// <summary>The tunnel end of the peer that has an address; null if none has.</summary>
    public IPAddress? HostOf(IPAddress address) => Resolve(address) is { } mac ? ClaimsOf(address)!.HostOf(mac) : null;

    /// <summary>Brings the kernel's entries to what has been said.</summary>
    /// <param name="repairs">When given, the kernel is read whatever it was told, and this gets what it has differently.</param>
    /// <param name="inspectOnly">With <paramref name="repairs"/>: change nothing.</param>
    /// <returns>Number of entries that differed.</returns>
    public int Apply(List<Repair>? repairs = null, bool inspectOnly = false)
    {
        if (_lists == 0)
        {
            return 0;
        }

        bool isTrusted = _isInForce && repairs is null;
        int count = 0;
        _isInForce = false; // until the kernel has taken all of it
        foreach ((OverlaySubnet subnet, PeerClaims claims) in _subnets)
        {
            IReadOnlyList<Difference<ForwardingEntry>> changes = claims.Settle();
            if ((isTrusted && changes.Count == 0) || TunnelOf(subnet, isRepair: repairs is not null) is not { } tunnel)
            {
                continue;
            }

            if (isTrusted)
            {
                Send(tunnel, changes, isRepair: false);
            }
            else
            {
                ManagedEntries<ForwardingEntry> table = TableOf(subnet, claims, tunnel, isRepair: repairs is not null);
                changes = table.Reconcile(inspectOnly);
                repairs?.AddRange(table.Describe(changes));
            }

            count += changes.Count;
        }

        // A repair may have met a tunnel that is gone or going: the next change looks for itself, unless this one has seen all in order.
        _isInForce = repairs is null || repairs.Count == 0;
        return count;
    }

    private ManagedEntries<ForwardingEntry> TableOf(OverlaySubnet subnet, PeerClaims claims, int tunnel, bool isRepair) =>
        new(claims.Wanted, () => ForwardingKernel.Load(links, tunnel), changes => Send(tunnel, changes, isRepair))
        {
            Words = difference => difference.ToRepair($"{difference.Entry} of {(difference.Entry.Kind == ForwardingKind.Port ? subnet.Bridge : subnet.Tunnel)}"),
        };

    /// <summary>Its index. One that is missing or off its bridge is a repair of its own, and an error else.</summary>
    private int? TunnelOf(OverlaySubnet subnet, bool isRepair) =>
        !isRepair ? links.GetLink(subnet.Tunnel).Index : links.FindLink(subnet.Tunnel) is { Kind: "vxlan", PortKind: "bridge" } tunnel ? tunnel.Index : null;

    private void Send(int tunnel, IReadOnlyList<Difference<ForwardingEntry>> changes, bool isRepair)
    {
        RtnetlinkBatch batch = ForwardingKernel.Encode(tunnel, changes);
        if (isRepair)
        {
            NetworkKernel.ExecuteWhereLinksRemain(links, batch);
        }
        else
        {
            links.Execute(batch);
        }

        foreach (Difference<ForwardingEntry> change in changes)
        {
            if (change is { Entry.Kind: ForwardingKind.Tunnel, Observed: not null })
            {
                Moved?.Invoke(change.Entry.Mac);
            }
        }
    }

    /// <summary>False when this list has had it already.</summary>
    private bool Add(OverlayPeer peer)
    {
        ref long list = ref CollectionsMarshal.GetValueRefOrAddDefault(_peers, peer, out bool isKnown);
        if (!isKnown)
        {
            ClaimsOf(peer.EndpointIp)?.Add(peer);
        }

        bool isFirst = list != _lists;
        list = _lists;
        return isFirst;
    }

    private void Remove(OverlayPeer peer)
    {
        if (_peers.Remove(peer))
        {
            ClaimsOf(peer.EndpointIp)?.Remove(peer);
        }
    }

    private PeerClaims? ClaimsOf(IPAddress address)
    {
        foreach ((OverlaySubnet subnet, PeerClaims claims) in _subnets)
        {
            if (options.IsIn(subnet, address))
            {
                // The gateway is on every host. As a peer, it would lead this host's endpoints away from their bridge.
                return address.Equals(subnet.Gateway) ? null : claims;
            }
        }

        return null;
    }
}
