using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Lan;

/// <summary>
/// An interface of a namespace right on a link of the host, by which the namespace is a machine of its own on the host's LAN. It and the host do not reach each other
/// there: what either sends leaves by the link.
/// </summary>
public sealed record LanInterface
{
    // IFA_F_NODAD of linux/if_addr.h: the address is the network's choice, and asking would keep it unusable for a second.
    private const uint NoDuplicateDetection = 0x02;

    // Older kernels, 6.1 among them, want a new link's name to be free on the host, too, where there may well be an eth0.
    private const string NameAtFirst = "eth_swarmnet";

    /// <summary>The host's namespace; null = the one of this process.</summary>
    public NetworkNamespace? Host { get; init; }

    /// <summary>Name of the host's link, for example <c>eth0</c>.</summary>
    public required string Parent { get; init; }

    /// <summary>How it is shared.</summary>
    public required LanMode Mode { get; init; }

    /// <summary>Name of the interface in its namespace.</summary>
    public required string Name { get; init; }

    /// <summary>Its Ethernet address, where the mode gives it one of its own.</summary>
    public required MacAddress Mac { get; init; }

    /// <summary>Its addresses, each with the prefix length of its subnet.</summary>
    public required IReadOnlyList<(IPAddress Address, int PrefixLength)> Addresses { get; init; }

    /// <summary>The LAN's routers, one of each family at most. Another way out of the namespace is preferred to them.</summary>
    public IReadOnlyList<IPAddress> Gateways { get; init; } = [];

    private bool IsRouted => Mode is LanMode.L3 or LanMode.L3S;

    private bool IsIpvlan => IsRouted || Mode == LanMode.L2;

    /// <summary>Whether the host has a link of this name.</summary>
    public static bool HasParent(string name)
    {
        using Rtnetlink host = Rtnetlink.Open();
        return host.FindLink(name) is not null;
    }

    /// <summary>Removes an interface. One that is gone already is no error.</summary>
    public static void Detach(NetworkNamespace target, string name)
    {
        using Rtnetlink inside = Rtnetlink.Open(target);
        inside.Execute(new RtnetlinkBatch().DeleteLink(name, ignoreMissing: true));
    }

    /// <summary>Makes the interface in a namespace, or completes what is there.</summary>
    /// <returns>Its Ethernet address.</returns>
    /// <exception cref="OverlayException">The host has no such link, or it does not take the interface; or the namespace has another one of that name.</exception>
    public MacAddress Attach(NetworkNamespace target)
    {
        using Rtnetlink inside = Rtnetlink.Open(target);
        string kind = IsIpvlan ? "ipvlan" : "macvlan";
        if (inside.FindLink(Name) is not { } link)
        {
            inside.Execute(new RtnetlinkBatch().DeleteLink(NameAtFirst, ignoreMissing: true));
            Make(target, kind);
            inside.Execute(new RtnetlinkBatch().Rename(inside.GetLink(NameAtFirst).Index, Name));
            link = inside.GetLink(Name);
        }
        else if (link.Kind != kind)
        {
            throw new OverlayException($"The interface {Name} exists already in {target.Path} and is no {kind} interface.");
        }

        bool hasIPv6 = Addresses.Any(static entry => entry.Address.AddressFamily == AddressFamily.InterNetworkV6);
        HostSysctl.TrySet(target, $"net/ipv6/conf/{Name}/accept_ra", "0");
        HostSysctl.TrySet(target, $"net/ipv6/conf/{Name}/disable_ipv6", hasIPv6 ? "0" : "1");
        var batch = new RtnetlinkBatch();
        foreach ((IPAddress address, int prefixLength) in Addresses)
        {
            uint flags = address.AddressFamily == AddressFamily.InterNetworkV6 ? NoDuplicateDetection : 0;
            batch.EnsureAddress(new AddressEntry { Link = link.Index, Address = address, PrefixLength = prefixLength, Flags = flags });
        }

        batch.SetUp(link.Index);
        foreach (IPAddress gateway in Gateways)
        {
            var everywhere = new IPNetwork(gateway.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0);
            batch.ReplaceRoute(new RouteEntry { Destination = everywhere, Gateway = IsRouted ? null : gateway, Link = link.Index, Priority = (uint)link.Index });
        }

        inside.Execute(batch);
        return link.Address ?? Mac;
    }

    private void Make(NetworkNamespace target, string kind)
    {
        using Rtnetlink host = Rtnetlink.Open(Host);
        int parent = host.FindLink(Parent)?.Index ?? throw new OverlayException($"the requested parent interface {Parent} was not found on this host");
        try
        {
            host.Execute(new RtnetlinkBatch().AddLink(IsIpvlan
                ? new IpvlanSpec { Name = NameAtFirst, Namespace = target, Link = parent, Mode = Mode switch { LanMode.L3 => IpvlanMode.L3, LanMode.L3S => IpvlanMode.L3S, _ => IpvlanMode.L2 } }
                : new MacvlanSpec { Name = NameAtFirst, Namespace = target, Link = parent, Mode = ModeOfMacvlan(), Address = Mode == LanMode.Passthru ? null : Mac }));
        }
        catch (NetlinkException e) when (KernelSupport.IsUnsupported(e.Errno))
        {
            throw new OverlayException($"this host's kernel has no {kind} links (CONFIG_{kind.ToUpperInvariant()})", e);
        }
        catch (NetlinkException e) when (e.Errno is Errno.EBUSY or Errno.EINVAL)
        {
            throw new OverlayException($"{Parent} takes no {kind} interface in mode {Mode.ToString().ToLowerInvariant()}: it is in use in another way, as a port of a bridge or by networks of another driver or mode", e);
        }
    }

    private MacvlanMode ModeOfMacvlan() => Mode switch
    {
        LanMode.Private => MacvlanMode.Private,
        LanMode.Vepa => MacvlanMode.Vepa,
        LanMode.Passthru => MacvlanMode.Passthru,
        _ => MacvlanMode.Bridge,
    };
}
