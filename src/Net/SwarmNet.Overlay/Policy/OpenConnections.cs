using System.Net;
using System.Net.Sockets;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.SockDiag;
using SwarmNet.Overlay.Mesh;
using static SwarmNet.Overlay.Policy.PolicyMaps;

namespace SwarmNet.Overlay.Policy;

/// <summary>
/// The sockets of an endpoint that use one guarded port. A kernel without sock_diag leaves the work to the programs, which pick a
/// connection up at its client's next packet, and drop the packets of a revoked one.
/// </summary>
internal sealed class OpenConnections(PolicyMaps maps, PolicyScope scope, GuardedEndpoint endpoint, PortKey port)
{
    /// <summary>Enters connections that are older than the port's filters, so that their servers' packets count as replies.</summary>
    public void Track() => WithSockets(diag =>
    {
        foreach (ProtocolType protocol in (ProtocolType[])[ProtocolType.Tcp, ProtocolType.Udp])
        {
            foreach ((_, FlowKey key, _, bool isOutbound) in List(diag, protocol).Where(flow => !IsCertain(flow.Key, out _)))
            {
                BpfMap<FlowKey, Flow> table = protocol == ProtocolType.Tcp ? maps.Connections : maps.OtherFlows;
                table[key] = new Flow(Environment.TickCount64 * 1_000_000, (ushort)(isOutbound ? 1 : 0), IsCertain: 0);
            }
        }
    });

    /// <summary>Aborts the TCP connections that the rules deny, also idle ones.</summary>
    public void CloseDenied(CompiledRules rules) => WithSockets(diag => diag.Destroy(
        from flow in List(diag, ProtocolType.Tcp)
        where Decide(rules, flow.Key, flow.Peer, IsCertain(flow.Key, out bool isOutbound) ? isOutbound : flow.IsOutbound) == PolicyMode.Deny
        select flow.Socket));

    private void WithSockets(Action<SockDiagSocket> use)
    {
        try
        {
            using SockDiagSocket diag = SockDiagSocket.Open(endpoint.Namespace);
            use(diag);
        }
        catch (NetlinkException e) when (e.Errno is Errno.ENOENT or Errno.EOPNOTSUPP)
        {
            // See the summary of this class.
        }
    }

    private bool IsCertain(FlowKey key, out bool isOutbound)
    {
        bool isCertain = maps.Connections.TryGetValue(key, out Flow flow) && flow.IsCertain != 0;
        isOutbound = flow.IsOutbound != 0;
        return isCertain;
    }

    /// <summary>A socket counts as a server's if another one listens on its port.</summary>
    private IEnumerable<(SocketEntry Socket, FlowKey Key, long Peer, bool IsOutbound)> List(SockDiagSocket diag, ProtocolType protocol)
    {
        IReadOnlyList<SocketEntry> sockets = diag.GetSockets(protocol, SocketStates.All & ~(SocketStates.TimeWait | SocketStates.SynSent));
        HashSet<int> served = [.. sockets.Where(static socket => socket.Remote.Port == 0).Select(static socket => socket.Local.Port)];
        foreach (SocketEntry socket in sockets.Where(static socket => socket.Remote.Port != 0))
        {
            (IPAddress local, Address remote) = (Address.Unmapped(socket.Local.Address), Address.Of(socket.Remote.Address));
            if (remote != Address.Of(local) && (local.Equals(endpoint.Address) || local.Equals(endpoint.Address6)
                || (scope.IsIngress && local.Equals(MeshAddress.Of(endpoint.Address)))))
            {
                var key = new FlowKey(port, Address.Of(local), remote, (ushort)socket.Local.Port, (ushort)socket.Remote.Port, (uint)protocol, 0);

                // On an ingress network, a client of the mesh may have the address of an endpoint.
                bool isOutside = scope.IsGateway || (scope.IsIngress && maps.Connections.TryGetValue(key with { Peer = (uint)Outside }, out _));
                long peer = isOutside ? Outside : maps.Peers.Entries.GetValueOrDefault(new(scope.Network, remote), scope.IsIngress ? Outside : Unknown);
                yield return (socket, key with { Peer = scope.IsIngress ? (uint)peer : 0 }, peer, !served.Contains(socket.Local.Port));
            }
        }
    }

    private PolicyMode Decide(CompiledRules rules, FlowKey key, long peerId, bool isOutbound)
    {
        Workload? own = rules.Workloads.GetValueOrDefault(IdOf(endpoint.Workload)), peer = rules.Workloads.GetValueOrDefault(peerId);
        if (peerId == Outside)
        {
            // On an ingress network, an unknown address may be a VIP that the endpoint translates itself.
            return isOutbound && scope.IsGateway && own is not null
                ? own.DecideEgress(key.Remote.ToIPAddress(), (byte)key.Protocol, key.RemotePort)
                : PolicyMode.Allow;
        }

        (Workload? client, Workload? server) = isOutbound ? (own, peer) : (peer, own ?? new Workload(""));
        PolicyMode isolation = scope.IsIngress
            ? server?.IngressIsolation ?? PolicyMode.Allow
            : (PolicyMode)maps.Networks.Entries.GetValueOrDefault(scope.Network);
        (byte protocol, ushort port) = ((byte)key.Protocol, isOutbound ? key.RemotePort : key.LocalPort);
        return !scope.IsIngress && rules.Networks.GetValueOrDefault(scope.Network)?.FindRule(client, protocol, port) is not null
            ? PolicyMode.Allow
            : server?.Decide(client, isolation, protocol, port) ?? PolicyMode.Allow;
    }
}
