using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>The addresses of one allocated overlay network, subnet by subnet.</summary>
internal sealed class NetworkAddresses
{
    private readonly List<Subnet> _subnets = [];

    public NetworkAddresses(Network network) => Follow(network);

    public Network Network { get; private set; }

    /// <summary>The addresses that are handed out last.</summary>
    public AddressWishes? Wishes { get; init; }

    /// <summary>Takes the network as it is stored now; true when it has got a subnet.</summary>
    [MemberNotNull(nameof(Network))]
    public bool Follow(Network network)
    {
        Network = network;
        var known = _subnets.Count;
        foreach (var config in network.Ipam.Configs.Where(config => !_subnets.Exists(old => old.Prefix == IPNetwork.Parse(config.Subnet))))
        {
            var subnet = new Subnet(IPNetwork.Parse(config.Subnet), config.Range.Length > 0 ? IPNetwork.Parse(config.Range) : null);
            subnet.TryReserve(IPAddress.Parse(config.Gateway));
            foreach (var text in config.Reserved.Values)
            {
                // Networks of earlier versions were not checked.
                if (IPAddress.TryParse(text, out var auxiliary) && subnet.Prefix.Contains(auxiliary))
                {
                    subnet.Exclude(auxiliary);
                }
            }

            _subnets.Add(subnet);
        }

        return _subnets.Count > known;
    }

    /// <summary>Whether its endpoints have an IPv6 address beside the IPv4 one.</summary>
    public bool HasIPv6 => _subnets.Exists(static subnet => subnet.Prefix.IsIPv6());

    /// <summary>
    /// Takes an address of each family that the network has, in CIDR form, IPv4 first; null, and nothing is taken, when one cannot be had.
    /// </summary>
    /// <param name="asked">The addresses that it must be, at most one of each family; of a family that is not there the next one.</param>
    /// <param name="preferred">Addresses that it gets instead of the next one, if they are free.</param>
    public IReadOnlyList<string>? TryAllocate(IReadOnlyCollection<string> asked, params IReadOnlyList<IPAddress> preferred)
    {
        List<string> taken = [];
        foreach (var ipv6 in (IEnumerable<bool>)[false, true])
        {
            var wish = asked.FirstOrDefault(address => address.Contains(':', StringComparison.Ordinal) == ipv6);
            if (wish is null && ipv6 && !HasIPv6)
            {
                continue;
            }

            if ((wish is null ? TryAllocate(ipv6, preferred) : TryAllocate(wish)) is not { } address)
            {
                taken.ForEach(Release);
                return null;
            }

            taken.Add(address);
        }

        return taken;
    }

    /// <summary>How many IPv4 addresses are left to hand out beside the gateways, the auxiliary ones and these, which are in CIDR form.</summary>
    public long CountFree(IEnumerable<string> taken) => _subnets.Where(static subnet => !subnet.Prefix.IsIPv6()).Sum(static subnet => subnet.Size)
        - taken.Concat(Network.Ipam.Configs.SelectMany(config => config.Reserved.Values.Append(config.Gateway))).Select(Find).Distinct()
            .Count(found => found is { } place && !place.Subnet.Prefix.IsIPv6() && place.Subnet.HandsOut(place.Address));

    /// <summary>Takes a preferred address of a family, or else the next one, in CIDR form; null when there is none.</summary>
    public string? TryAllocate(bool ipv6, params IReadOnlyList<IPAddress> preferred)
    {
        foreach (var address in preferred)
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6 == ipv6 && TryPick(address) is { } picked)
            {
                return picked;
            }
        }

        foreach (var subnet in _subnets)
        {
            if (subnet.Prefix.IsIPv6() == ipv6 && subnet.TryAllocate(IsWished, IsFixed) is { } address)
            {
                return $"{address}/{subnet.Prefix.PrefixLength}";
            }
        }

        return null;
    }

    /// <summary>Takes this address, in CIDR form or without its length; null when it is taken or lies in no subnet.</summary>
    public string? TryAllocate(string asked) => Find(asked) is { } found && found.Subnet.TryReserve(found.Address)
        ? $"{found.Address}/{found.Subnet.Prefix.PrefixLength}" : null;

    /// <summary>Takes an address in CIDR form; false when it is taken or lies in no subnet.</summary>
    public bool TryReserve(string cidr) => Find(cidr) is { } found && found.Subnet.TryReserve(found.Address);

    public void Release(string cidr)
    {
        if (Find(cidr) is { } found)
        {
            found.Subnet.Release(found.Address);
        }
    }

    /// <summary>Whether an endpoint can have this address now.</summary>
    public bool IsFree(IPAddress address) => _subnets.Exists(subnet => subnet.IsFree(address));

    /// <summary>Takes this address, and returns it in CIDR form; null unless it is free.</summary>
    public string? TryPick(IPAddress address) => _subnets.Find(subnet => subnet.IsFree(address))?.Pick(address);

    /// <summary>People fix low addresses in a subnet of their own choice, also for services that they deploy later.</summary>
    public void SpareLowAddresses()
    {
        if (Network.Spec.Ipam?.Configs.Any(config => config is { Subnet.Length: > 0, Range.Length: 0 }) == true)
        {
            _subnets.ForEach(subnet => subnet.SkipLowerHalf());
        }
    }

    private bool IsWished(IPAddress address) => Wishes?.IsWished(Network, address) == true;

    private bool IsFixed(IPAddress address) => Wishes?.IsFixed(Network, address) == true;

    private (Subnet Subnet, IPAddress Address)? Find(string cidr)
    {
        var slash = cidr.IndexOf('/', StringComparison.Ordinal);
        if (!IPAddress.TryParse(slash < 0 ? cidr : cidr[..slash], out var address))
        {
            return null;
        }

        foreach (var subnet in _subnets)
        {
            if (subnet.Prefix.Contains(address))
            {
                return (subnet, address);
            }
        }

        return null;
    }

    /// <summary>Addresses are counted from the start of what may be handed out, of which 2^32 are enough.</summary>
    private sealed class Subnet
    {
        private readonly UInt128 _origin;
        private readonly SerialPool _numbers;

        // Taken ones beside those that are handed out: gateways, and what was asked for.
        private readonly HashSet<UInt128> _others = [];
        private readonly HashSet<IPAddress> _auxiliary = [];

        public Subnet(IPNetwork prefix, IPNetwork? range)
        {
            Prefix = prefix;
            var (first, last) = AddressNumber.Bounds(prefix);
            var pool = range is { } part ? AddressNumber.Bounds(part) : (First: first, Last: last);

            // Neither the network's own address (of IPv6: that of its routers) nor its broadcast address is anybody's.
            _origin = UInt128.Max(pool.First, first + 1);
            Size = (long)UInt128.Min(UInt128.Min(pool.Last, last - 1) - _origin, uint.MaxValue) + 1;
            _numbers = new SerialPool(0, (uint)(Size - 1));
        }

        public IPNetwork Prefix { get; }

        public long Size { get; }

        public bool HandsOut(IPAddress address) => Number(address) < Size;

        /// <summary>Nobody gets this address from now on.</summary>
        public void Exclude(IPAddress address) => _auxiliary.Add(address);

        public void SkipLowerHalf() => _numbers.SkipLowerHalf();

        public bool IsFree(IPAddress address)
        {
            var (first, last) = AddressNumber.Bounds(Prefix);
            var value = AddressNumber.Of(address);
            if (!Prefix.Contains(address) || value <= first || value >= last || _auxiliary.Contains(address))
            {
                return false;
            }

            return Number(address) is { } number ? _numbers.IsFree(number) : !_others.Contains(value);
        }

        public string? Pick(IPAddress address)
        {
            var isTaken = Number(address) is { } number ? _numbers.TryPick(number) : _others.Add(AddressNumber.Of(address));
            return isTaken ? $"{address}/{Prefix.PrefixLength}" : null;
        }

        public IPAddress? TryAllocate(Func<IPAddress, bool> isWished, Func<IPAddress, bool> isFixed) =>
            TryAllocateExcept(isWished) ?? TryAllocateExcept(isFixed);

        private IPAddress? TryAllocateExcept(Func<IPAddress, bool> isSpared)
        {
            List<IPAddress> passed = [];
            var address = TryAllocate();
            for (; address is not null && isSpared(address); address = TryAllocate())
            {
                passed.Add(address);
            }

            passed.ForEach(Release);
            return address;
        }

        private IPAddress? TryAllocate()
        {
            // An auxiliary address stays taken when its turn has come.
            while (_numbers.TryAllocate() is { } number)
            {
                var address = AddressNumber.ToAddress(_origin + number, Prefix.BaseAddress.AddressFamily);
                if (!_auxiliary.Contains(address))
                {
                    return address;
                }
            }

            return null;
        }

        public bool TryReserve(IPAddress address) =>
            !_auxiliary.Contains(address) && (Number(address) is { } number ? _numbers.TryReserve(number) : _others.Add(AddressNumber.Of(address)));

        public void Release(IPAddress address)
        {
            if (Number(address) is { } number)
            {
                _numbers.Release(number);
            }
            else
            {
                _others.Remove(AddressNumber.Of(address));
            }
        }

        private uint? Number(IPAddress address) =>
            AddressNumber.Of(address) is var number && number >= _origin && number - _origin <= uint.MaxValue ? (uint)(number - _origin) : null;
    }
}
