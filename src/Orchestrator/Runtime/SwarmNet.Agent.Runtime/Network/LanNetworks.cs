using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>
/// The swarm's networks with driver macvlan or ipvlan: no manager gives addresses on them. Each node takes them from a configuration network of its own, and knows the
/// names of its own tasks alone. Callers hold the gate.
/// </summary>
internal sealed class LanNetworks(NodeNetworkOptions options)
{
    private readonly Dictionary<string, (LocalLan Lan, Protocol.Network Message)> _lans = new(StringComparer.Ordinal);

    public IEnumerable<(LocalLan Lan, Protocol.Network Message)> All => _lans.Values;

    public static bool IsLan(NetworkAttachment attachment) => attachment.Network?.DriverState?.Name is "macvlan" or "ipvlan";

    /// <summary>Those of these networks that are here.</summary>
    public IEnumerable<LocalLan> Among(IEnumerable<string> ids) => ids.Where(_lans.ContainsKey).Select(id => _lans[id].Lan);

    /// <summary>Gives a task its interface on the LAN, or takes up the one that it has.</summary>
    public void Join(SandboxState sandbox, NetworkAttachment attachment, string interfaceName)
    {
        try
        {
            var lan = LanOf(attachment.Network);
            var request = new EndpointRequest { IPv4Address = attachment.Addresses.FirstOrDefault("").Split('/')[0] };
            List<string> names = [sandbox.Name, .. attachment.Aliases, sandbox.ContainerId[..Math.Min(12, sandbox.ContainerId.Length)]];
            lan.Join(sandbox.TaskId, sandbox.Namespace, interfaceName, names, request, $"{AddressesOf(sandbox.Namespace, interfaceName).Find(lan.Subnet.Contains)}");
        }
        catch (ContainerException e)
        {
            throw new TaskException(e.Message, inner: e);
        }
    }

    /// <summary>Takes a task off the LAN.</summary>
    /// <param name="sandbox">The task's; its namespace is still there.</param>
    /// <param name="isKept">Its interfaces stay as they are.</param>
    public void Leave(SandboxState sandbox, bool isKept = false)
    {
        foreach (var lan in Of(sandbox).ToList())
        {
            _ = isKept ? lan.Forget(sandbox.TaskId) is not null : lan.Leave(sandbox.TaskId);
        }

        // The next task finds the configuration as it is then.
        foreach (var (id, _) in _lans.Where(entry => entry.Value.Lan.Members.Count == 0).ToList())
        {
            _lans.Remove(id);
        }
    }

    public IEnumerable<LocalLan> Of(SandboxState sandbox) => _lans.Values.Select(entry => entry.Lan).Where(lan => lan.Members.ContainsKey(sandbox.TaskId));

    private LocalLan LanOf(Protocol.Network message)
    {
        if (_lans.TryGetValue(message.Id, out var known))
        {
            return known.Lan;
        }

        var network = new LocalNetwork
        {
            Id = message.Id,
            Name = message.Spec.Annotations.Name,
            Driver = message.DriverState.Name,
            ConfigFrom = message.Spec.Network,
            IsInternal = message.Spec.Internal,
        }.Configured(options.LocalNetworks());
        LocalLan.Check(network);
        var subnet = LocalNetworkStore.ParseSubnet(network.Subnet);

        // Tasks and containers of an earlier start that are not taken up yet have addresses, too: new ones get those behind.
        var last = Directory.GetFiles(options.NamespaceDirectory, TaskSandboxes.Prefix + "*").SelectMany(AddressesOf)
            .Concat(options.ContainerAddresses()).Where(subnet.Contains).MaxBy(LocalSegment.NumberOf);
        var lan = new LocalLan(LocalNetworkStore.Within(subnet, network), last);
        _lans.Add(message.Id, (lan, message));
        return lan;
    }

    private static List<IPAddress> AddressesOf(string sandboxPath)
    {
        using var ns = NetworkNamespace.Open(sandboxPath);
        return AddressesOf(ns, null);
    }

    private static List<IPAddress> AddressesOf(NetworkNamespace ns, string? interfaceName)
    {
        using var links = Rtnetlink.Open(ns);
        var link = interfaceName is null ? 0 : links.FindLink(interfaceName)?.Index;
        return link is null ? [] : [.. links.GetAddresses(link.Value).Select(a => a.Address).Where(a => a.AddressFamily == AddressFamily.InterNetwork)];
    }
}
