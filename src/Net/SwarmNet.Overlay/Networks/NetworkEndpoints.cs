using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// The endpoints of an <see cref="OverlayNetwork"/> on this host: their interfaces, what each may say of itself, and that their addresses are no peer's. Not thread-safe; its owner locks.
/// </summary>
internal sealed class NetworkEndpoints(
    OverlayNetworkOptions options, NetworkNamespace ns, Rtnetlink links, NetworkPeers peers, NetworkAcceleration acceleration) : IDisposable
{
    private const string PortPrefix = "ep";

    private readonly IReadOnlyList<OverlaySubnet> _subnets = options.Subnets;
    private readonly SenderGuard? _senders = SenderGuard.TryOpen(ns);

    /// <summary>IPv4 address, and IPv6 address where there is one.</summary>
    private readonly Dictionary<IPAddress, IPAddress?> _endpoints = [];

    public bool HasSenderGuard => _senders is not null;

    /// <summary>Of their interfaces, in bytes.</summary>
    public int Mtu { get; set; } = options.Mtu;

    /// <summary>Their IPv4 addresses, in no order.</summary>
    public IEnumerable<IPAddress> Addresses => _endpoints.Keys;

    /// <summary>Whether a link of a network's namespace leads to an endpoint.</summary>
    public static bool IsPort(LinkEntry link) => VethPair.AddressOf(link, PortPrefix) is not null;

    /// <summary>Names of their ports, each with the subnet on whose bridge it belongs.</summary>
    public Dictionary<string, OverlaySubnet> Ports() => _endpoints.Keys.ToDictionary(PortOf, address => SubnetOf(address)!);

    /// <summary>Goes on with those that an earlier process attached.</summary>
    public void Adopt()
    {
        Reload();
        foreach ((IPAddress address, IPAddress? address6) in _endpoints)
        {
            // Of a process that kept no such list; one that has another Ethernet address is attached again by its owner.
            if (_senders?.Has(PortOf(address)) == false)
            {
                _senders.Set(PortOf(address), address.ToMac(), address, address6);
            }
        }
    }

    public void Attach(VethPair pair)
    {
        bool isNew = !_endpoints.ContainsKey(pair.Address);
        Enter(pair.Address, pair.Address6);
        try
        {
            peers.Apply(); // it may have been a peer until now
            _senders?.Set(pair.PortName, pair.Mac, pair.Address, pair.Address6);
            using Rtnetlink targetSide = Rtnetlink.Open(pair.Target);
            pair.Ensure(links, targetSide);
            acceleration.Set(pair);
        }
        catch when (isNew)
        {
            acceleration.Remove(pair.Address);
            Forget(pair.Address); // a peer of this address is entered again with the next change
            throw;
        }
    }

    public void Detach(IPAddress address)
    {
        acceleration.Remove(address);
        Forget(address);
        links.Execute(new RtnetlinkBatch().DeleteLink(PortOf(address), ignoreMissing: true));
        _senders?.Remove(PortOf(address));
        peers.Apply();
    }

    /// <summary>Makes the list that of the links that are there.</summary>
    /// <returns>Number of endpoints whose links are gone.</returns>
    public int Reload()
    {
        Dictionary<IPAddress, IPAddress?> found = links.GetLinks().Where(IsPort)
            .ToDictionary(static link => VethPair.AddressOf(link, PortPrefix)!.Value.ToIPAddress(), VethPair.Address6Of);
        List<IPAddress> lost = [.. _endpoints.Keys.Where(address => !found.ContainsKey(address))];
        foreach (IPAddress address in lost)
        {
            acceleration.Remove(address);
            Forget(address);
            _senders?.Remove(PortOf(address));
        }

        foreach ((IPAddress address, IPAddress? address6) in found)
        {
            Enter(address, address6);
        }

        peers.Apply();
        return lost.Count;
    }

    /// <summary>Compares both ends of an interface, and what the endpoint believes of peers.</summary>
    public List<Repair> Repair(VethPair pair)
    {
        var repairs = new List<Repair>();
        using Rtnetlink targetSide = Rtnetlink.Open(pair.Target);
        pair.Ensure(links, targetSide, repairs);
        if (!pair.IsInspection)
        {
            acceleration.Set(pair);
        }

        StaleNeighbours.Drop(targetSide, pair.InterfaceName, peers.Resolve, pair.IsInspection, repairs);
        return repairs;
    }

    /// <summary>Compares the rules by which each speaks in its own name only.</summary>
    public IReadOnlyList<Repair> RepairGuard(bool inspectOnly) => _senders?.Repair(inspectOnly) ?? [];

    /// <summary>What an endpoint's interface should be.</summary>
    /// <exception cref="ArgumentException">An address is outside the network.</exception>
    public VethPair PairOf(NetworkNamespace target, string interfaceName, IPAddress address, MacAddress? mac, IPAddress? address6)
    {
        OverlaySubnet subnet = SubnetOf(address) ?? throw new ArgumentException(
            $"The address {address} is outside the subnet {string.Join(", ", _subnets.Select(static s => s.Subnet))} of network {options.Id}.", nameof(address));
        if (address6 is not null && options.IPv6Subnet?.Contains(address6) != true)
        {
            throw new ArgumentException($"The address {address6} is outside the IPv6 subnet {options.IPv6Subnet?.ToString() ?? "(none)"} of network {options.Id}.", nameof(address6));
        }

        return new VethPair
        {
            PortPrefix = PortPrefix,
            Bridge = links.FindLink(subnet.Bridge)?.Index ?? 0, // 0: missing, which is another repair
            PortNamespace = ns,
            Target = target,
            InterfaceName = interfaceName,
            Address = address,
            PrefixLength = subnet.Subnet.Contains(address) ? subnet.Subnet.Length : 32,
            KeepsPrefixLength = options.IsIngress,
            Mac = mac ?? address.ToMac(),
            Address6 = address6,
            PrefixLength6 = options.IPv6Subnet?.PrefixLength ?? 0,
            Mtu = Mtu,
            Group = NetworkPlanner.EndpointGroup,
            Routes = [.. _subnets.Where(other => other.Number != subnet.Number)
                .Select(other => (new IPNetwork(other.Subnet.Network, other.Subnet.Length), subnet.Gateway))],
        };
    }

    public void Dispose() => _senders?.Dispose();

    private static string PortOf(IPAddress address) => VethPair.PortOf(PortPrefix, address);

    private OverlaySubnet? SubnetOf(IPAddress address) => _subnets.FirstOrDefault(subnet => options.IsIn(subnet, address));

    private void Enter(IPAddress address, IPAddress? address6)
    {
        Forget(address);
        _endpoints.Add(address, address6);
        peers.SetLocal(address, isLocal: true);
        if (address6 is not null)
        {
            peers.SetLocal(address6, isLocal: true);
        }
    }

    private void Forget(IPAddress address)
    {
        peers.SetLocal(address, isLocal: false);

        // A new endpoint may have the IPv6 address of one whose loss is noticed later.
        if (_endpoints.Remove(address, out IPAddress? address6) && address6 is not null && !_endpoints.ContainsValue(address6))
        {
            peers.SetLocal(address6, isLocal: false);
        }
    }
}
