using System.Globalization;
using System.Net;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>The subnets and VNIs of a swarm's overlay networks. It remembers what is taken; pools and limits are those of the moment.</summary>
internal sealed class NetworkSegments
{
    /// <summary>Driver option: the VNI of each subnet, separated by commas.</summary>
    public const string VxlanIdList = "com.docker.network.driver.overlay.vxlanid_list";

    private const uint FirstVni = 4096;
    private const uint LastVni = (1 << 24) - 1;

    // So many free subnets are compared with the nodes' routes.
    private const int MaxCandidates = 256;

    private readonly SubnetPool _subnets = new();
    private readonly SubnetPool _subnets6 = new();
    private readonly SerialPool _vnis = new(FirstVni, LastVni);

    /// <summary>Notes what a network has.</summary>
    public void Reserve(IPAMOptions ipam, Driver driver)
    {
        SubnetsOf(ipam).ForEach(subnet => PoolOf(subnet.IsIPv6()).TryReserve(subnet));
        Vnis(driver).ForEach(vni => _vnis.TryReserve(vni));
    }

    public void Release(IPAMOptions ipam, Driver driver) => Release(ipam, Vnis(driver));

    /// <summary>Takes all that a network needs; null, and nothing is taken, when something cannot be had.</summary>
    public (IPAMOptions Ipam, Driver Driver)? TryAllocate(StoreView view, NetworkSpec spec, AddressWishes? wishes = null)
    {
        var ipam = new IPAMOptions { Driver = new Driver { Name = "default" } };
        if (spec.Ipam?.Driver?.Options is { Count: > 0 } options)
        {
            // As in Docker, the default driver keeps any option, and shows that it gives out addresses in order.
            ipam.Driver.Options.Add(options);
            ipam.Driver.Options["com.docker.network.ipam.serial"] = "true";
        }

        List<uint> vnis = [];
        if (!TryAllocateSubnets(view, spec, wishes, ipam)
            || !TryAllocateVnis(spec, SubnetsOf(ipam).Count(static subnet => !subnet.IsIPv6()), vnis))
        {
            Release(ipam, vnis);
            return null;
        }

        var driver = new Driver { Name = "overlay" };
        if (spec.DriverConfig is { } config)
        {
            driver.Options.Add(config.Options);
        }

        driver.Options[VxlanIdList] = string.Join(',', vnis);
        return (ipam, driver);
    }

    /// <summary>Takes a subnet of the default pools for each that is read, until they have no more.</summary>
    public IEnumerable<IPNetwork> Choose(StoreView view, bool ipv6)
    {
        var (pools, size) = DefaultPools.Of(view.Cluster, ipv6);
        var limits = LimitsOf(view);
        var barred = limits.SelectMany(limit => limit.Barred).Where(InPools).ToList();
        var avoided = limits.SelectMany(limit => limit.Avoided).Where(InPools).ToList();

        // A route that covers the whole pool must not make the others count for nothing.
        foreach (var widest in avoided.Select(static prefix => prefix.PrefixLength).Distinct().Order().Append(int.MaxValue))
        {
            while (PoolOf(ipv6).TryAllocate(pools, size, barred.Concat(avoided.Where(prefix => prefix.PrefixLength >= widest))) is { } subnet)
            {
                yield return subnet;
            }
        }

        bool InPools(IPNetwork prefix) => pools.Any(pool => pool.Overlaps(prefix));
    }

    /// <summary>
    /// A free IPv4 subnet of this prefix length, or the largest below that size; null when the pools are used up. Nothing is taken.
    /// It lies at the top of a pool, away from the subnets that networks get in turn and from those that clouds use by default.
    /// </summary>
    public IPNetwork? FindLarge(StoreView view, int prefixLength)
    {
        var (pools, smallest) = DefaultPools.Of(view.Cluster, ipv6: false);
        var limits = LimitsOf(view);
        var barred = limits.SelectMany(limit => limit.Barred).ToList();
        var avoided = limits.SelectMany(limit => limit.Avoided).ToList();
        for (var length = Math.Min(prefixLength, smallest); length <= smallest; length++)
        {
            var free = pools.SelectMany(pool => FromTheTop(pool, length))
                .Where(subnet => _subnets.IsFree(subnet) && !barred.Exists(range => range.Overlaps(subnet)))
                .Take(MaxCandidates).ToList();
            if (free.Count > 0)
            {
                return free.MinBy(subnet => avoided.Count(route => route.Overlaps(subnet)));
            }
        }

        return null;
    }

    private static IEnumerable<IPNetwork> FromTheTop(IPNetwork pool, int prefixLength)
    {
        var (first, last) = AddressNumber.Bounds(pool);
        var size = UInt128.One << (32 - prefixLength);
        for (var end = last + 1; end - first >= size; end -= size)
        {
            yield return new IPNetwork(AddressNumber.ToAddress(end - size, pool.BaseAddress.AddressFamily), prefixLength);
        }
    }

    private static List<SubnetLimits> LimitsOf(StoreView view) =>
        [.. view.Features.Select(feature => feature.LimitSubnets(view)).OfType<SubnetLimits>()];

    private static List<IPNetwork> SubnetsOf(IPAMOptions ipam) => [.. ipam.Configs.Select(static config => IPNetwork.Parse(config.Subnet))];

    private SubnetPool PoolOf(bool ipv6) => ipv6 ? _subnets6 : _subnets;

    private void Release(IPAMOptions ipam, List<uint> vnis)
    {
        SubnetsOf(ipam).ForEach(subnet => PoolOf(subnet.IsIPv6()).Release(subnet));
        vnis.ForEach(_vnis.Release);
    }

    private bool TryAllocateSubnets(StoreView view, NetworkSpec spec, AddressWishes? wishes, IPAMOptions taken)
    {
        foreach (var config in WantedSubnets(spec))
        {
            if ((TryTakeByWishes(view, spec, config, wishes) ?? TryTake(view, config)) is not { } subnet)
            {
                return false;
            }

            var allocated = config.Clone();
            allocated.Family = subnet.IsIPv6() ? IPAMConfig.Types.AddressFamily.Ipv6 : IPAMConfig.Types.AddressFamily.Ipv4;
            allocated.Subnet = subnet.ToString();
            if (allocated.Gateway.Length == 0)
            {
                var first = AddressNumber.Bounds(subnet).First + 1;
                if (allocated.Range.Length > 0)
                {
                    first = UInt128.Max(AddressNumber.Bounds(IPNetwork.Parse(allocated.Range)).First, first);
                }

                allocated.Gateway = AddressNumber.ToAddress(first, subnet.BaseAddress.AddressFamily).ToString();
            }

            taken.Configs.Add(allocated);
        }

        return true;
    }

    /// <summary>The subnet that a network of this name had, or else one that no other network would like back.</summary>
    private IPNetwork? TryTakeByWishes(StoreView view, NetworkSpec spec, IPAMConfig config, AddressWishes? wishes)
    {
        if (config.Subnet.Length > 0 || wishes?.Subnets.Any() != true)
        {
            return null;
        }

        var isIPv6 = config.Family == IPAMConfig.Types.AddressFamily.Ipv6;
        var (pools, size) = DefaultPools.Of(view.Cluster, isIPv6);
        var byIsOwn = wishes.Subnets.Where(one => one.Subnet.PrefixLength == size && InPools(one.Subnet))
            .ToLookup(one => one.NetworkName == spec.Annotations.Name, one => one.Subnet);
        var limits = LimitsOf(view).SelectMany(limit => limit.Barred.Concat(limit.Avoided.Where(CanBeAvoided))).Where(InPools).ToList();
        return PoolOf(isIPv6).TryAllocate([.. byIsOwn[true]], size, limits)
            ?? PoolOf(isIPv6).TryAllocate(pools, size, limits.Concat(byIsOwn[false]));

        bool InPools(IPNetwork prefix) => pools.Any(pool => pool.Overlaps(prefix));
        bool CanBeAvoided(IPNetwork route) => !pools.All(pool => route.Overlaps(pool) && route.PrefixLength <= pool.PrefixLength);
    }

    private IPNetwork? TryTake(StoreView view, IPAMConfig config)
    {
        if (config.Subnet.Length == 0)
        {
            return Choose(view, config.Family == IPAMConfig.Types.AddressFamily.Ipv6).Select(static free => (IPNetwork?)free).FirstOrDefault();
        }

        var named = IPNetwork.Parse(config.Subnet);
        return PoolOf(named.IsIPv6()).TryReserve(named) ? named : null;
    }

    /// <summary>What the specification asks for, and of each family that it leaves out a subnet of our choice; IPv4 first, which is all that stock engines look at.</summary>
    private static IEnumerable<IPAMConfig> WantedSubnets(NetworkSpec spec)
    {
        var given = (spec.Ipam?.Configs ?? []).ToLookup(static config => config.Subnet.Length > 0 && IPNetwork.Parse(config.Subnet).IsIPv6());
        var ipv6 = !spec.Ipv6Enabled ? [] : given[true].DefaultIfEmpty(new IPAMConfig { Family = IPAMConfig.Types.AddressFamily.Ipv6 });
        return given[false].DefaultIfEmpty(new IPAMConfig()).Concat(ipv6);
    }

    /// <summary>One VNI per IPv4 subnet (an IPv6 subnet shares the first): those that the driver options ask for, then free ones.</summary>
    private bool TryAllocateVnis(NetworkSpec spec, int count, List<uint> taken)
    {
        var wanted = ParseVnis(spec.DriverConfig?.Options.GetValueOrDefault(VxlanIdList));
        for (var i = 0; i < count; i++)
        {
            if (i < wanted.Count)
            {
                if (!_vnis.TryReserve(wanted[i]))
                {
                    return false;
                }

                taken.Add(wanted[i]);
            }
            else if (_vnis.TryAllocate() is { } vni)
            {
                taken.Add(vni);
            }
            else
            {
                return false;
            }
        }

        return true;
    }

    private static List<uint> Vnis(Driver driver) => ParseVnis(driver.Options.GetValueOrDefault(VxlanIdList));

    private static List<uint> ParseVnis(string? list)
    {
        List<uint> vnis = [];
        foreach (var part in (list ?? string.Empty).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (uint.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var vni))
            {
                vnis.Add(vni);
            }
        }

        return vnis;
    }
}
