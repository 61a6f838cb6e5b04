using System.Buffers.Binary;
using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Overlay.Mesh;
using Owners = System.Collections.Generic.Dictionary<System.UInt128, int>;

namespace SwarmNet.Agent.Network.Traffic;

/// <summary>
/// One count of a node's tracked flows by service. Several namespaces know the same flow, and one counts it: on an overlay the serving task's, which sees the client's
/// address whatever balanced it; through the gateway or a published port the host's.
/// </summary>
internal sealed class FlowCensus
{
    private const uint SeenReply = 2; // IPS_SEEN_REPLY
    private const int Outside = 0;

    // Services by number, so that a flow costs no string.
    private readonly OrderedDictionary<string, int> _services = new() { [""] = Outside };
    private readonly Owners _ofHost = [];
    private readonly List<(string Path, int Service, Dictionary<UInt128, Owners> NeighboursByAddress)> _tasks = [];

    /// <summary>Notes who has which address. The caller holds the gate.</summary>
    public FlowCensus(OverlayNetworks overlays, TaskSandboxes sandboxes)
    {
        var networks = new Dictionary<string, Owners>();
        foreach (var network in overlays.All)
        {
            var owners = network.Parameters.IsIngress ? _ofHost : networks[network.Parameters.Id] = [];
            foreach (var endpoint in overlays.EndpointsOf(network))
            {
                Add(owners, NumberOf(endpoint.ServiceId), endpoint.Address, endpoint.Address6, network.Parameters.IsIngress ? MeshAddress.Of(endpoint.Address) : null);
            }
        }

        foreach (var sandbox in sandboxes.All)
        {
            var (service, own) = (NumberOf(sandbox.ServiceId), new Dictionary<UInt128, Owners>());
            Add(_ofHost, service, sandbox.GatewayAddress);
            foreach (var endpoint in sandbox.Endpoints.Where(e => networks.ContainsKey(e.NetworkId)))
            {
                Add(own, networks[endpoint.NetworkId], endpoint.Address, endpoint.Address6?.Address);
            }

            if (own.Count > 0)
            {
                _tasks.Add((sandbox.Namespace.Path, service, own));
            }
        }
    }

    /// <summary>Without the gate: for each namespace that has a flow the kernel walks the table of the whole machine.</summary>
    public IReadOnlyList<TrafficEdge> Count()
    {
        List<TrafficEdge> edges = _ofHost.Count == 0 ? [] : [.. Count(null, (client, server) => (_ofHost.GetValueOrDefault(client), _ofHost.GetValueOrDefault(server)))];
        foreach (var (path, service, own) in _tasks)
        {
            try
            {
                using var ns = NetworkNamespace.Open(path);
                edges.AddRange(Count(ns, (client, server) => own.TryGetValue(server, out var neighbours) && neighbours.TryGetValue(client, out var from) ? (from, service) : default));
            }
            catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.EINVAL)
            {
                // The task has ended meanwhile.
            }
        }

        return TrafficEdge.Merge(edges);
    }

    private static void Add<T>(Dictionary<UInt128, T> to, T value, params IPAddress?[] addresses)
    {
        foreach (var address in addresses.OfType<IPAddress>())
        {
            to[KeyOf(address.GetAddressBytes())] = value;
        }
    }

    private static UInt128 KeyOf(ReadOnlySpan<byte> address) => address.Length == 4 ? BinaryPrimitives.ReadUInt32BigEndian(address) : BinaryPrimitives.ReadUInt128BigEndian(address);

    private IReadOnlyList<TrafficEdge> Count(NetworkNamespace? ns, Func<UInt128, UInt128, (int From, int To)> ends)
    {
        using var socket = ConntrackSocket.Open(ns);
        return TrafficEdge.Merge(socket.SelectFlows<Flow>(new ConntrackFilter { StatusSet = SeenReply }, Take).CountBy(flow => flow)
            .Select(same => new TrafficEdge(IdOf(same.Key.From), IdOf(same.Key.To), TrafficEdge.NameOf(same.Key.Protocol)!, same.Key.Port, same.Value)));

        bool Take(in ConntrackFlowView view, out Flow flow)
        {
            var (from, to) = ends(KeyOf(view.Original.Source), KeyOf(view.Reply.Source));
            flow = new Flow(from, to, view.Original.Protocol, view.Original.DestinationPort);
            return (from != Outside || to != Outside) && TrafficEdge.NameOf(flow.Protocol) is not null;
        }
    }

    private int NumberOf(string serviceId) => _services.TryGetValue(serviceId, out var number) ? number : _services[serviceId] = _services.Count;

    private string IdOf(int number) => number == Outside ? TrafficEdge.Outside : _services.GetAt(number).Key;

    private readonly record struct Flow(int From, int To, byte Protocol, ushort Port);
}
