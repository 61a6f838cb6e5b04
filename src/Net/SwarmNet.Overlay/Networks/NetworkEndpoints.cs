using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Policy;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// The endpoints of an <see cref="OverlayNetwork"/> on this host: their interfaces, what each may say of itself, and that their addresses are no peer's. Not thread-safe; its owner locks.
/// </summary>
internal sealed class NetworkEndpoints(
    OverlayNetworkOptions options, NetworkNamespace ns, Rtnetlink links, NetworkPeers peers, NetworkAcceleration acceleration) : IDisposable
{
    private const string PortPrefix = "ep";
    private const int LoopbackIndex = 1; // LOOPBACK_IFINDEX

    private readonly IReadOnlyList<OverlaySubnet> _subnets = options.Subnets;
    private readonly SenderGuard? _senders = SenderGuard.TryOpen(ns);

    /// <summary>By their IPv4 addresses.</summary>
    private readonly Dictionary<IPAddress, Identity> _endpoints = [];

    /// <summary>
    /// The alias of the namespace's loopback link as this object last saw it. Whoever changes an endpoint first writes a new one, which
    /// tells the other objects to read the endpoints again.
    /// </summary>
    private string? _revision;

    public bool HasSenderGuard => _senders is not null;

    /// <summary>Of their interfaces, in bytes.</summary>
    public int Mtu { get; set; } = options.Mtu;

    public PortPolicy? Policy { get; set; }

    public EchoFilters Echo { get; } = new(links);

    /// <summary>Their IPv4 addresses, in no order.</summary>
    public IEnumerable<IPAddress> Addresses => _endpoints.Keys;

    public MacAddress MacOf(IPAddress address) => _endpoints[address].Mac;

    /// <summary>Whether a link of a network's namespace leads to an endpoint.</summary>
    public static bool IsPort(LinkEntry link) => AddressOf(link) is not null;

    /// <summary>The address of a port's endpoint; null for other links.</summary>
    public static uint? AddressOf(LinkEntry link) => VethPair.AddressOf(link, PortPrefix);

    /// <summary>Names of their ports, each with the subnet on whose bridge it belongs.</summary>
    public Dictionary<string, OverlaySubnet> Ports() => _endpoints.Keys.ToDictionary(PortOf, address => SubnetOf(address)!);

    /// <summary>Whether a port's endpoint has an address outside of these options' subnets.</summary>
    public bool IsOutside(LinkEntry link) => VethPair.AddressOf(link, PortPrefix) is { } address && SubnetOf(address.ToIPAddress()) is null;

    /// <summary>Goes on with those that an earlier process or another object attached.</summary>
    public void Adopt()
    {
        string? revision = links.FindLink(LoopbackIndex)!.Alias;
        Reload();
        foreach ((IPAddress address, Identity identity) in _endpoints)
        {
            // Of a process that kept no such list; one whose Ethernet address is unknown is attached again by its owner.
            if (_senders?.Has(PortOf(address)) == false)
            {
                _senders.Set(PortOf(address), identity.Mac, address, identity.Address6);
            }
        }

        _revision = revision;
    }

    /// <summary>Adopts what other objects have changed since this one last looked.</summary>
    public void CatchUp()
    {
        if (links.FindLink(LoopbackIndex)!.Alias != _revision)
        {
            _senders?.Reload();
            acceleration.DropInvalidated();
            Adopt();
        }
    }

    public void Attach(VethPair pair)
    {
        using Rtnetlink targetSide = Rtnetlink.Open(pair.Target);
        var identity = new Identity(pair.Mac, pair.Address6);
        bool isNew = !_endpoints.TryGetValue(pair.Address, out Identity before);
        bool exists = pair.FindEnd(links, targetSide) == pair.InterfaceName;
        if (!exists || isNew || before != identity)
        {
            CheckAddresses(pair, exists);
            BeginChange(pair.Address, pair.Mac);
        }

        Enter(pair.Address, identity);
        try
        {
            peers.Apply(); // it may have been a peer until now
            _senders?.Set(pair.PortName, pair.Mac, pair.Address, pair.Address6);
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
        BeginChange(address, address.ToMac());
        acceleration.Remove(address);
        Forget(address);
        if (links.FindLink(PortOf(address)) is { } port)
        {
            QuickDeletion.Run(ns, links, port);
        }

        _senders?.Remove(PortOf(address));
        peers.Apply();
    }

    /// <summary>Makes the list that of the links that are there.</summary>
    /// <returns>Number of endpoints whose links are gone.</returns>
    public int Reload()
    {
        Dictionary<IPAddress, LinkEntry> found = links.GetLinks().Where(IsPort)
            .ToDictionary(static link => VethPair.AddressOf(link, PortPrefix)!.Value.ToIPAddress());
        List<IPAddress> lost = [.. _endpoints.Keys.Where(address => !found.ContainsKey(address))];
        foreach (IPAddress address in lost)
        {
            acceleration.Remove(address);
            Forget(address);
            _senders?.Remove(PortOf(address));
        }

        foreach ((IPAddress address, LinkEntry port) in found)
        {
            Enter(address, new Identity(VethPair.MacOf(port) ?? address.ToMac(), VethPair.Address6Of(port)));
        }

        peers.Apply();
        return lost.Count;
    }

    /// <summary>Compares both ends of an interface, and what the endpoint believes of peers.</summary>
    public List<Repair> Repair(VethPair pair)
    {
        var repairs = new List<Repair>();
        using Rtnetlink targetSide = Rtnetlink.Open(pair.Target);
        if (!pair.IsInspection && pair.FindEnd(links, targetSide) is var end && end != pair.InterfaceName)
        {
            // An interface that its own namespace has renamed is made anew.
            CheckAddresses(pair, exists: end is not null);
            BeginChange(pair.Address, pair.Mac);
        }

        pair.Ensure(links, targetSide, repairs);
        if (!pair.IsInspection)
        {
            acceleration.Set(pair);
        }

        Echo.Repair(pair, repairs);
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
            Policy = Policy,
            Group = NetworkPlanner.EndpointGroup,
            Routes = [.. _subnets.Where(other => other.Number != subnet.Number)
                .Select(other => (new IPNetwork(other.Subnet.Network, other.Subnet.Length), subnet.Gateway))],
        };
    }

    public void Dispose() => _senders?.Dispose();

    private static string PortOf(IPAddress address) => VethPair.PortOf(PortPrefix, address);

    private OverlaySubnet? SubnetOf(IPAddress address) => _subnets.FirstOrDefault(subnet => options.IsIn(subnet, address));

    /// <summary>Refuses addresses that no endpoint may have, or that another one has.</summary>
    /// <param name="pair">The interface that is wanted.</param>
    /// <param name="exists">The port of its IPv4 address is its own.</param>
    private void CheckAddresses(VethPair pair, bool exists)
    {
        if (!exists && options.ReservedAs(pair.Address) is { } role)
        {
            throw new ArgumentException($"{pair.Address} is {role} in network {options.Id}: give the endpoint another address.");
        }

        if (options.ReplacesEndpoints)
        {
            return;
        }

        foreach ((IPAddress address, Identity other) in _endpoints)
        {
            string? shared = address.Equals(pair.Address) ? (exists ? null : $"{address}")
                : other.Mac == pair.Mac ? $"{pair.Mac}"
                : pair.Address6?.Equals(other.Address6) == true ? $"{pair.Address6}"
                : null;
            if (shared is not null && VethPair.IsInUse(links, PortOf(address)))
            {
                throw new OverlayException(
                    $"The address {shared} of network {options.Id} is in use on this host: detach the endpoint {address}, or use another.");
            }
        }
    }

    /// <summary>Tells the other objects that the endpoint of this address is about to change.</summary>
    private void BeginChange(IPAddress address, MacAddress mac)
    {
        acceleration.Invalidate(mac, _endpoints.TryGetValue(address, out Identity before) ? before.Mac : mac);
        _revision = Guid.NewGuid().ToString("N");
        links.Execute(new RtnetlinkBatch().SetAlias(LoopbackIndex, _revision));
    }

    private void Enter(IPAddress address, Identity identity)
    {
        Forget(address);
        _endpoints.Add(address, identity);
        peers.SetLocal(address, isLocal: true);
        if (identity.Address6 is { } address6)
        {
            peers.SetLocal(address6, isLocal: true);
        }
    }

    private void Forget(IPAddress address)
    {
        peers.SetLocal(address, isLocal: false);

        // A new endpoint may have the IPv6 address of one whose loss is noticed later.
        if (_endpoints.Remove(address, out Identity gone) && gone.Address6 is { } address6
            && !_endpoints.Values.Any(other => address6.Equals(other.Address6)))
        {
            peers.SetLocal(address6, isLocal: false);
        }
    }

    private readonly record struct Identity(MacAddress Mac, IPAddress? Address6);
}
