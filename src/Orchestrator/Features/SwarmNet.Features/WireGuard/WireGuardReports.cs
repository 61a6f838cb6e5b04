using System.Net;
using System.Net.Sockets;
using SwarmNet.Manager.Certificates;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.Overlay.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>Stores what a node says of itself. No node can take the key or an address of another one that runs.</summary>
internal static class WireGuardReports
{
    public static ReportWireGuardResponse Apply(StoreTransaction transaction, string nodeId, NodeWireGuard report)
    {
        var view = transaction.View;
        var stored = view.Nodes.Get(nodeId) ?? throw RpcError.NotFound($"node {nodeId} not found");
        if (!WireGuardFeature.IsInUse(view.Cluster))
        {
            return new ReportWireGuardResponse();
        }

        var others = view.Nodes.All.Where(node => node.Wireguard is not null && node.Id != nodeId).ToList();
        var host = HostOf(view, stored, report.Host ?? new(), others);
        var response = new ReportWireGuardResponse { Host = host };
        var rivals = others.FindAll(other => AddressesOf(other.Wireguard.Host).Intersect(AddressesOf(host)).Any());
        if (rivals.Find(rival => rival.Status?.State != NodeState.Down) is { } owner)
        {
            // Its former addresses go too, or two nodes that have traded theirs would wait for each other.
            response.Conflict =
                $"node {Wording.Name(owner)} has its address {AddressesOf(host).Intersect(AddressesOf(owner.Wireguard.Host)).First()}";
            host.GossipAddr = host.DataPathAddr = "";
        }
        else
        {
            // The usual case is a host that has left and joined again.
            foreach (var rival in rivals.Select(rival => rival.Clone()))
            {
                rival.Wireguard.Host.GossipAddr = rival.Wireguard.Host.DataPathAddr = "";
                transaction.Update(rival);
            }
        }

        var record =
            new NodeWireGuard { Host = host, Phase = report.Phase, ReachesAll = report.ReachesAll && response.Conflict.Length == 0 };
        if (!record.Equals(stored.Wireguard))
        {
            transaction.Update(new Node(stored) { Wireguard = record });
        }

        return response;
    }

    public static IEnumerable<string> AddressesOf(WireGuardHost host) =>
        new[] { host.DataPathAddr, host.GossipAddr }.Where(address => address.Length > 0).Distinct();

    /// <summary>A new message, so that no unknown field is stored.</summary>
    private static WireGuardHost HostOf(StoreView view, Node node, WireGuardHost told, List<Node> others)
    {
        if (told.PublicKey.Length != WireGuardKey.Length || told.NextPublicKey.Length is not (0 or WireGuardKey.Length))
        {
            throw RpcError.Invalid($"a WireGuard key has {WireGuardKey.Length} bytes");
        }

        if (others.SelectMany(other => new[] { other.Wireguard.Host.PublicKey, other.Wireguard.Host.NextPublicKey })
            .Any(key => !key.IsEmpty && (key == told.PublicKey || key == told.NextPublicKey)))
        {
            throw RpcError.Invalid("another node has this WireGuard key");
        }

        var number = node.Wireguard?.Host.Number ?? NewNumber(others);
        var alias = PeerMesh.AddressOf((ushort)number).ToString();
        var isManager = node.Spec.DesiredRole == NodeRole.Manager;
        var wantsAlias = told.GossipAddr.Length == 0;
        if (wantsAlias && (isManager || !WireGuardFeature.IsWanted(view.Cluster!.Spec)))
        {
            throw RpcError.Precondition("only a worker can join from behind NAT, and only while WireGuard is on");
        }

        return new WireGuardHost
        {
            PublicKey = told.PublicKey,
            NextPublicKey = told.NextPublicKey,
            GossipAddr = wantsAlias ? alias : Checked(told.GossipAddr),
            DataPathAddr = wantsAlias ? alias : Checked(told.DataPathAddr),
            LocalAddr = Checked(told.LocalAddr),
            IsBehindNat = !isManager && (told.IsBehindNat || wantsAlias || told.GossipAddr == alias),
            Number = number,
            RelaySlot = node.Wireguard?.Host.RelaySlot ?? 0,
        };

        string Checked(string text) => IPAddress.TryParse(text, out var address) && address.AddressFamily == AddressFamily.InterNetwork
            && (text == alias || address.GetAddressBytes()[0] is > 0 and < 224)
            ? address.ToString()
            : throw RpcError.Invalid("WireGuard needs a node's addresses to be unicast IPv4 addresses");
    }

    /// <summary>The number of a removed node is used again late, because gossip remembers its address for a while.</summary>
    private static uint NewNumber(List<Node> others)
    {
        var taken = others.Select(node => node.Wireguard.Host.Number).Append(0u).ToHashSet();
        return taken.Max() < ushort.MaxValue ? taken.Max() + 1
            : Enumerable.Range(1, ushort.MaxValue).Select(number => (uint?)number).FirstOrDefault(number => !taken.Contains(number!.Value))
            ?? throw RpcError.Precondition($"WireGuard connects at most {ushort.MaxValue} nodes");
    }
}
