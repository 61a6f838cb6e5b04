using System.Net;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Lan;

namespace SwarmNet.Engine.Networks;

/// <summary>A network with driver <c>macvlan</c> or <c>ipvlan</c>: its containers are on the LAN of one of the host's links.</summary>
internal sealed class LocalLan(LocalNetwork network, IPAddress? last = null) : LocalSegment(network, last)
{
    private const string ParentOption = "parent";

    private static readonly Dictionary<string, LanMode> s_macvlan = new(StringComparer.Ordinal)
    {
        ["bridge"] = LanMode.Bridge,
        ["private"] = LanMode.Private,
        ["vepa"] = LanMode.Vepa,
        ["passthru"] = LanMode.Passthru,
    };

    private static readonly Dictionary<string, LanMode> s_ipvlan = new(StringComparer.Ordinal)
    {
        ["l2"] = LanMode.L2,
        ["l3"] = LanMode.L3,
        ["l3s"] = LanMode.L3S,
    };

    private readonly LanMode _mode = ModeOf(network);

    /// <summary>Whether a network can be made from these options on this host.</summary>
    /// <exception cref="ContainerException">It cannot.</exception>
    public static void Check(LocalNetwork network)
    {
        ModeOf(network);
        if (network.Options.Keys.FirstOrDefault(key => key != ParentOption && key != $"{network.Driver}_mode") is { } unknown)
        {
            throw new ContainerException($"option {unknown} is not supported by driver {network.Driver}: parent and {network.Driver}_mode are");
        }

        var parent = network.Options.GetValueOrDefault(ParentOption, "");
        if (parent.Length == 0)
        {
            throw new ContainerException($"a network with driver {network.Driver} needs a link of this host to be on: -o parent=eth0");
        }

        if (parent == "lo")
        {
            throw new ContainerException($"loopback interface is not a valid {network.Driver} parent link");
        }

        if (!LanInterface.HasParent(parent))
        {
            throw new ContainerException($"the requested parent interface {parent} was not found on this host{HintOf(parent)}");
        }
    }

    /// <summary>Nothing: the interfaces went with their containers.</summary>
    public override void Delete()
    {
    }

    /// <summary>As <see cref="Delete"/>.</summary>
    public override void Dispose()
    {
    }

    protected override MacAddress Attach(SegmentMember member) => new LanInterface
    {
        Parent = Network.Options[ParentOption],
        Mode = _mode,
        Name = member.InterfaceName,
        Mac = member.Mac,
        Addresses = [(member.Address, Subnet.Length), .. member.Address6 is null ? [] : new[] { (member.Address6, IPv6Subnet!.Value.PrefixLength) }],
        Gateways = Network.IsInternal ? [] : [.. new[] { Network.Gateway, Network.IPv6Gateway }.Where(gateway => gateway.Length > 0).Select(IPAddress.Parse)],
    }.Attach(member.Namespace);

    protected override void Detach(SegmentMember member) => LanInterface.Detach(member.Namespace, member.InterfaceName);

    private static LanMode ModeOf(LocalNetwork network)
    {
        var (modes, normal) = network.Driver == "ipvlan" ? (s_ipvlan, "l2") : (s_macvlan, "bridge");
        var wanted = network.Options.GetValueOrDefault($"{network.Driver}_mode", "");
        return modes.TryGetValue(wanted.Length == 0 ? normal : wanted, out var mode) ? mode
            : throw new ContainerException($"requested {network.Driver} mode '{wanted}' is not valid, '{normal}' mode is the {network.Driver} driver default");
    }

    /// <summary>A VLAN's link is the host's own matter, and would be there again after a restart.</summary>
    private static string HintOf(string parent) => parent.Split('.') is [var link, var vlan] && int.TryParse(vlan, out _)
        ? $": make it first, for example with \"ip link add link {link} name {parent} type vlan id {vlan}\"" : "";
}
