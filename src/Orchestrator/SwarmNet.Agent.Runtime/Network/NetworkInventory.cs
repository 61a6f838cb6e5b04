using System.Net;
using SwarmNet.Engine.Networks;
using SwarmNet.Overlay.Networks;
using NetworkMessage = SwarmNet.Protocol.Network;

namespace SwarmNet.Agent.Network;

/// <summary>What a node can say of the networks that it uses, without a manager. Callers hold the gate.</summary>
internal sealed class NetworkInventory(IPAddress tunnelAddress, OverlayNetworks overlays, LanNetworks lans, TaskSandboxes sandboxes)
{
    public IReadOnlyList<NetworkInUse> List() => [.. overlays.All.Select(Describe), .. lans.All.Select(network => DescribeLan(network.Lan, network.Message))];

    private NetworkInUse Describe(OverlayState network)
    {
        var id = network.Parameters.Id;
        var nodes = new Dictionary<IPAddress, IPAddress>();
        foreach (var peer in network.Records.Peers)
        {
            nodes[peer.Address] = peer.TunnelEnd;
        }

        return new NetworkInUse(
            NetworkMessage.Parser.ParseFrom(network.Message),
            [.. sandboxes.All.SelectMany(s => s.Endpoints.Where(e => e.NetworkId == id).Select(e => Describe(s, e)))],
            [tunnelAddress, .. nodes.Values.Distinct().Where(n => !n.Equals(tunnelAddress))],
            [.. network.Records.Endpoints.Where(e => !e.IsDisabled).Select(e => (e, nodes.GetValueOrDefault(e.Address, tunnelAddress)))]);
    }

    private static ContainerInNetwork Describe(SandboxState sandbox, LocalEndpoint endpoint) => new(
        sandbox.ContainerId,
        sandbox.Name,
        endpoint.Id,
        OverlayNetwork.MacOf(endpoint.Address).ToString(),
        $"{endpoint.Address}/{endpoint.PrefixLength}",
        endpoint.Address6 is { } address6 ? $"{address6.Address}/{address6.PrefixLength}" : "");

    /// <summary>Of other nodes nothing is known there.</summary>
    private NetworkInUse DescribeLan(LocalSegment lan, NetworkMessage message)
    {
        var containers = sandboxes.All.Where(s => lan.Members.ContainsKey(s.TaskId)).Select(s => (Sandbox: s, Member: lan.Members[s.TaskId])).Select(c => new ContainerInNetwork(
            c.Sandbox.ContainerId,
            c.Sandbox.Name,
            EndpointKey.Of(overlays.Generation, message.Id, c.Sandbox.TaskId),
            $"{c.Member.Mac}",
            $"{c.Member.Address}/{lan.Subnet.Length}",
            c.Member.Address6 is { } address6 ? $"{address6}/{lan.IPv6Subnet!.Value.PrefixLength}" : ""));
        return new NetworkInUse(message, [.. containers], [], []);
    }
}
