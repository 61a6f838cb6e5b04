using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>The link that holds a <see cref="HostGateway"/>'s address, and the host's forwarding. Making, adopting and repairing are the same. Not thread-safe; its owner locks.</summary>
internal sealed class GatewayLink
{
    private const string Alias = "swarmnet gateway";
    private const string ForwardingSetting = "net.ipv4.ip_forward";

    private readonly HostGatewayOptions _options;
    private readonly Rtnetlink _links;

    /// <summary>Settles the subnet; <see cref="Repair"/> makes the link.</summary>
    /// <exception cref="OverlayException">A link of that name exists that is not ours, or no subnet is free.</exception>
    public GatewayLink(HostGatewayOptions options, Rtnetlink links)
    {
        (_options, _links) = (options, links);
        LinkEntry? gateway = links.FindLink(options.Name);
        if (gateway is not null && (gateway.Kind != "bridge" || gateway.Alias != Alias))
        {
            throw new OverlayException($"The link {options.Name} exists already and was not made by SwarmNet: delete it or choose another name.");
        }

        Subnet = (gateway is null ? null : SubnetOf(gateway)) ?? ChooseSubnet();
    }

    /// <summary>Its first address is the link's.</summary>
    public IPv4Prefix Subnet { get; }

    /// <summary>Compares the kernel with what is wanted, and puts right what differs, unless it shall only be named.</summary>
    public List<Repair> Repair(bool inspectOnly = false)
    {
        LinkEntry? gateway = _links.FindLink(_options.Name);
        List<Repair> repairs = [.. Compare(gateway)];
        if (repairs.Count == 0 || inspectOnly)
        {
            return repairs;
        }

        if (gateway is null)
        {
            _links.Execute(new RtnetlinkBatch()
                .AddLink(new BridgeSpec { Name = _options.Name, Mtu = _options.Mtu, Address = Subnet.First.ToMac() })
                .SetAlias(_options.Name, Alias));
            gateway = _links.GetLink(_options.Name);
        }

        _links.Execute(new RtnetlinkBatch()
            .EnsureAddress(new AddressEntry { Link = gateway.Index, Address = Subnet.First, PrefixLength = Subnet.Length })
            .SetUp(gateway.Index));
        HostSysctl.Set(_options.Namespace, ForwardingSetting, "1");
        return repairs;
    }

    private IEnumerable<Repair> Compare(LinkEntry? gateway)
    {
        if (gateway is not { IsUp: true })
        {
            yield return gateway is null ? new Repair($"bridge {_options.Name}", "was missing") : new Repair($"link {_options.Name}", "was down");
        }

        if (gateway is not null && !_links.GetAddresses(gateway.Index).Any(address => address.Address.Equals(Subnet.First) && address.PrefixLength == Subnet.Length))
        {
            yield return new Repair($"address {Subnet.First}/{Subnet.Length} of {_options.Name}", "was missing");
        }

        if (HostSysctl.TryGet(_options.Namespace, ForwardingSetting) == "0")
        {
            yield return new Repair($"setting {ForwardingSetting}", "was 0 instead of 1");
        }
    }

    /// <summary>The subnet of a gateway that is there, when it is the wanted one or none is wanted.</summary>
    private IPv4Prefix? SubnetOf(LinkEntry gateway)
    {
        var batch = new RtnetlinkBatch();
        IPv4Prefix? found = null;
        foreach (AddressEntry address in _links.GetAddresses(gateway.Index))
        {
            if (address.Address.AddressFamily != AddressFamily.InterNetwork)
            {
                continue;
            }

            var subnet = new IPv4Prefix(address.Address, address.PrefixLength);
            if (found is null && (_options.Subnet is null || _options.Subnet == subnet))
            {
                found = subnet;
            }
            else
            {
                batch.DeleteAddress(address, ignoreMissing: true);
            }
        }

        _links.Execute(batch);
        return found;
    }

    private IPv4Prefix ChooseSubnet()
    {
        if (_options.Subnet is { } wanted)
        {
            return wanted;
        }

        return SubnetPicker.Pick(_options.Pools, _links, _options.Taken)
            ?? throw new OverlayException(
                $"No subnet is free for the gateway {_options.Name}: the host's addresses and networks overlap all of "
                + $"{string.Join(", ", _options.Pools.Select(pool => pool.Base))}; give one explicitly.");
    }
}
