using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.SockDiag;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Mesh;
using Owners = System.Collections.Generic.Dictionary<System.UInt128, int>;

namespace SwarmNet.Agent.Network.Traffic;

/// <summary>
/// One count of a node's flows by service. Several namespaces know the same flow, and one counts it. Through the gateway or a published port that is the host's, by connection tracking.
/// On an overlay most tasks track nothing: TCP is counted by the server's socket and afterwards by the side that has it in TIME-WAIT, other protocols by the client.
/// </summary>
internal sealed class FlowCensus
{
    private const uint SeenReply = 2; // IPS_SEEN_REPLY
    private const int Outside = 0;
    private const byte Tcp = 6, Udp = 17;

    // Services by number, so that a flow costs no string.
    private readonly OrderedDictionary<string, int> _services = new() { [""] = Outside };
    private readonly Owners _ofHost = [];
    private readonly Owners _ofGateway = [];
    private readonly List<CountedTask> _tasks = [];

    /// <summary>Notes who has which address. The caller holds the gate.</summary>
    public FlowCensus(OverlayNetworks overlays, TaskSandboxes sandboxes, IEnumerable<(ulong NamespaceCookie, IPEndPoint Backend)> datagramFlows)
    {
        var datagrams = datagramFlows.ToLookup(flow => flow.NamespaceCookie, flow => flow.Backend);
        var networks = new Dictionary<string, Owners>();
        foreach (var network in overlays.All)
        {
            var owners = network.Parameters.IsIngress ? _ofHost : networks[network.Parameters.Id] = [];
            foreach (var endpoint in network.Records.Endpoints)
            {
                Add(owners, NumberOf(endpoint.ServiceId), endpoint.Address, endpoint.Address6, network.Parameters.IsIngress ? MeshAddress.Of(endpoint.Address) : null);

                // Behind address translation a client's socket shows these.
                Add(owners, NumberOf(endpoint.ServiceId), network.Parameters.IsIngress ? [] : [endpoint.VirtualIp, endpoint.VirtualIp6]);
            }
        }

        foreach (var sandbox in sandboxes.All)
        {
            var (service, own) = (NumberOf(sandbox.ServiceId), new Dictionary<UInt128, Owners>());
            Add(_ofHost, service, sandbox.GatewayAddress);
            Add(_ofGateway, service, sandbox.GatewayAddress);
            foreach (var endpoint in sandbox.Endpoints.Where(e => networks.ContainsKey(e.NetworkId)))
            {
                Add(own, networks[endpoint.NetworkId], endpoint.Address, endpoint.Address6?.Address);
            }

            if (own.Count > 0)
            {
                _tasks.Add(new(sandbox.Namespace.Path, service, own, sandbox.Balancer?.Kind == BalancerKind.Bpf ? [.. datagrams[sandbox.Namespace.Cookie]] : null));
            }
        }
    }

    /// <summary>
    /// Without the gate: for each namespace the kernel walks tables of the whole machine. Egress comes last, once more, by its address.
    /// </summary>
    public IReadOnlyList<TrafficEdge> Count()
    {
        Dictionary<(int From, UInt128 To, byte Protocol, ushort Port), int> egress = [];
        List<TrafficEdge> edges = _ofHost.Count == 0 ? [] : [.. ToEdges(Tracked(
            null, (_, client, server) => (_ofHost.GetValueOrDefault(client), _ofHost.GetValueOrDefault(server)), CountEgress))];
        foreach (var task in _tasks)
        {
            try
            {
                using var ns = NetworkNamespace.Open(task.Path);
                edges.AddRange(ToEdges([.. OfSockets(ns, task), .. Tracked(ns, (protocol, client, server) =>
                    protocol != Tcp && (protocol != Udp || task.Datagrams is null) && task.NeighbourOf(client, server) is { } to ? (task.Service, to) : default)]));
            }
            catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.EINVAL)
            {
                // The task has ended meanwhile.
            }
        }

        return [.. TrafficEdge.Merge(edges), .. TrafficEdge.Merge(egress.Select(flow => new TrafficEdge(
            IdOf(flow.Key.From), $"{new IPAddress(BinaryPrimitives.ReverseEndianness((uint)flow.Key.To))}",
            TrafficEdge.NameOf(flow.Key.Protocol)!, flow.Key.Port, flow.Value)))];

        // Tasks have only IPv4 on the gateway.
        void CountEgress(UInt128 client, UInt128 destination, Flow flow)
        {
            var key = (From: _ofGateway.GetValueOrDefault(client), destination, flow.Protocol, flow.Port);
            if (key.From != Outside && (egress.Count < TrafficEdge.MaxEdges || egress.ContainsKey(key)))
            {
                egress[key] = egress.GetValueOrDefault(key) + 1;
            }
        }
    }

    private static void Add<T>(Dictionary<UInt128, T> to, T value, params IPAddress?[] addresses)
    {
        foreach (var address in addresses.OfType<IPAddress>())
        {
            to[KeyOf(address)] = value;
        }
    }

    private static UInt128 KeyOf(ReadOnlySpan<byte> address) => address.Length == 4 ? BinaryPrimitives.ReadUInt32BigEndian(address) : BinaryPrimitives.ReadUInt128BigEndian(address);

    private static UInt128 KeyOf(IPAddress address) => KeyOf((address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes());

    private static List<Flow> OfSockets(NetworkNamespace ns, CountedTask task)
    {
        List<Flow> flows = [];
        HashSet<int> listening = [];
        using var sockets = SockDiagSocket.Open(ns);
        sockets.GetSockets(ProtocolType.Tcp, SocketStates.All & ~(SocketStates.SynSent | SocketStates.SynReceived | SocketStates.Closed), where: Count);
        if (task.Datagrams is { } datagrams)
        {
            sockets.GetSockets(ProtocolType.Udp, SocketStates.Established, where: Count);
            flows.AddRange(datagrams.SelectMany(backend => task.NeighboursByAddress.Values.Where(owners => owners.ContainsKey(KeyOf(backend.Address))).Take(1)
                .Select(owners => new Flow(task.Service, owners[KeyOf(backend.Address)], Udp, (ushort)backend.Port))));
        }

        return flows;

        // The kernel lists those that listen first. None is kept: a task chooses how many it has.
        bool Count(SocketEntry socket)
        {
            if (socket.State == SocketStates.Listen)
            {
                listening.Add(socket.Local.Port);
            }
            else if (task.NeighbourOf(KeyOf(socket.Local.Address), KeyOf(socket.Remote.Address)) is { } other && (other != Outside || task.Service != Outside))
            {
                if (socket.Protocol == ProtocolType.Tcp && listening.Contains(socket.Local.Port))
                {
                    flows.Add(new Flow(other, task.Service, Tcp, (ushort)socket.Local.Port));
                }
                else if (socket.Protocol == ProtocolType.Udp || socket.State == SocketStates.TimeWait)
                {
                    flows.Add(new Flow(task.Service, other, (byte)socket.Protocol, (ushort)socket.Remote.Port));
                }
            }

            return false;
        }
    }

    private static List<Flow> Tracked(
        NetworkNamespace? ns, Func<byte, UInt128, UInt128, (int From, int To)> ends, Action<UInt128, UInt128, Flow>? taken = null)
    {
        using var socket = ConntrackSocket.Open(ns);
        return [.. socket.SelectFlows<Flow>(new ConntrackFilter { StatusSet = SeenReply }, Take)];

        bool Take(in ConntrackFlowView view, out Flow flow)
        {
            var (from, to) = ends(view.Original.Protocol, KeyOf(view.Original.Source), KeyOf(view.Reply.Source));
            flow = new Flow(from, to, view.Original.Protocol, view.Original.DestinationPort);
            if ((from == Outside && to == Outside) || TrafficEdge.NameOf(flow.Protocol) is null)
            {
                return false;
            }

            taken?.Invoke(KeyOf(view.Original.Source), KeyOf(view.Original.Destination), flow);
            return true;
        }
    }

    private IReadOnlyList<TrafficEdge> ToEdges(List<Flow> flows) => TrafficEdge.Merge(
        flows.CountBy(flow => flow).Select(same => new TrafficEdge(IdOf(same.Key.From), IdOf(same.Key.To), TrafficEdge.NameOf(same.Key.Protocol)!, same.Key.Port, same.Value)));

    private int NumberOf(string serviceId) => _services.TryGetValue(serviceId, out var number) ? number : _services[serviceId] = _services.Count;

    private string IdOf(int number) => number == Outside ? TrafficEdge.Outside : _services.GetAt(number).Key;

    private readonly record struct Flow(int From, int To, byte Protocol, ushort Port);

    /// <param name="Path">Its namespace.</param>
    /// <param name="Service">Its service's number.</param>
    /// <param name="NeighboursByAddress">For each address of its own, whose the others on that network are.</param>
    /// <param name="Datagrams">Where its unconnected sockets have sent to; null when nf_tables or IPVS balance it, and connection tracking knows that.</param>
    private sealed record CountedTask(string Path, int Service, Dictionary<UInt128, Owners> NeighboursByAddress, IReadOnlyList<IPEndPoint>? Datagrams)
    {
        public int? NeighbourOf(UInt128 own, UInt128 other) => NeighboursByAddress.TryGetValue(own, out var neighbours) && neighbours.TryGetValue(other, out var service) ? service : null;
    }
}
