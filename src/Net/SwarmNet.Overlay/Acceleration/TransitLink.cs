using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// The veth pair by which the fast path's packets change between a network's namespace and the host's. A program can hand a packet only
/// to the peer of a link in its own namespace. The pair has no addresses, and nothing is ever queued on it.
/// </summary>
/// <param name="Inside">The network's end.</param>
/// <param name="Outside">The host's end.</param>
internal sealed record TransitLink(LinkEntry Inside, LinkEntry Outside)
{
    public const string Name = "fast0";

    /// <summary>Null unless both ends exist and are up.</summary>
    public static TransitLink? Find(Rtnetlink network, Rtnetlink host) =>
        network.FindLink(Name) is { IsUp: true } inside && host.FindLink(inside.Link) is { IsUp: true } outside
            ? new(inside, outside)
            : null;

    /// <summary>Creates the pair unless it is there.</summary>
    public static TransitLink Ensure(OverlayNetworkOptions options, NetworkNamespace ns, Rtnetlink network, Rtnetlink host)
    {
        if (Find(network, host) is { } found)
        {
            return found;
        }

        // The name matches the patterns that network managers are told to leave alone, and udev keeps an address that was given.
        string name = $"swarm_fp{options.Vni:x6}";
        var mac = new MacAddress(0xfe, 0x43, 0, (byte)(options.Vni >> 16), (byte)(options.Vni >> 8), (byte)options.Vni);
        Delete(network);
        host.Execute(new RtnetlinkBatch().DeleteLink(name, ignoreMissing: true).AddLink(new VethSpec
        {
            Name = name,
            Address = mac,
            Queues = 1,
            Peer = new VethPeer { Name = Name, Namespace = ns, Queues = 1 },
        }));
        HostSysctl.TrySet(options.HostNamespace, $"net/ipv6/conf/{name}/disable_ipv6", "1");
        host.Execute(new RtnetlinkBatch().SetUp(name));
        network.Execute(new RtnetlinkBatch().SetUp(Name));
        return new(network.GetLink(Name), host.GetLink(name));
    }

    public static void Delete(Rtnetlink network) => network.Execute(new RtnetlinkBatch().DeleteLink(Name, ignoreMissing: true));
}
