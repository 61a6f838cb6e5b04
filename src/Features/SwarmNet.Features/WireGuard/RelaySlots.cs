using SwarmNet.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>Chooses the relays. Pure.</summary>
internal static class RelaySlots
{
    /// <summary>The nodes whose slot must change. A node gets one once it is reached, and keeps it until a better node needs it.</summary>
    public static List<(Node Node, uint Slot)> Changes(StoreView view)
    {
        var members = view.Nodes.All.Where(node => node.Wireguard is not null).ToList();
        var needsBoth = members.Exists(node => node.Wireguard.Host.IsIpv6Only);
        var relays = members
            .Where(node => node is { Description: not null, Wireguard.Host: { IsBehindNat: false, GossipAddr.Length: > 0 } host }
                && (host.IsReached || host.RelaySlot > 0))
            .OrderBy(node => (
                node.Status?.State == NodeState.Down,
                !node.Wireguard.Host.IsReached,
                needsBoth && !Bridges(node),
                HostAddresses.IsPrivate(node.Wireguard.Host.GossipAddr),
                node.Role != NodeRole.Manager,
                SlotOf(node) == 0,
                node.Wireguard.Host.Number))
            .Take(PeerMeshMember.MaxRelays).ToList();
        var free = new Queue<uint>(Enumerable.Range(1, PeerMeshMember.MaxRelays).Select(slot => (uint)slot).Except(relays.Select(SlotOf)));
        var slots = relays.ToDictionary(node => node.Id, node => SlotOf(node) > 0 ? SlotOf(node) : free.Dequeue());

        // A relay itself is reached only through lower slots, so one without IPv6 must not have the lowest.
        if (needsBoth && relays.MinBy(node => slots[node.Id]) is { } lowest && !Bridges(lowest) && relays.Find(Bridges) is { } bridge)
        {
            (slots[lowest.Id], slots[bridge.Id]) = (slots[bridge.Id], slots[lowest.Id]);
        }

        return [.. members.Select(node => (node, slots.GetValueOrDefault(node.Id))).Where(change => change.Item2 != SlotOf(change.node))];
    }

    private static uint SlotOf(Node node) => node.Wireguard.Host.RelaySlot;

    private static bool Bridges(Node node) => node.Status?.State != NodeState.Down && node.Wireguard.Host.Ipv6Addr.Length > 0;
}
