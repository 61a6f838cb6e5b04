using System.Net;
using System.Net.Sockets;
using SwarmNet.Manager.Allocator;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>What a network specification must be.</summary>
internal static class NetworkValidator
{
    private const string IpamError = "ipam configuration: ";

    // 256 addresses: what an IPv4 subnet of the default size has.
    private const int LongestPrefix6 = 120;

    // Each task carries a copy of its networks.
    private const int MaxAuxiliaryAddresses = 256;

    // Loopback and what is mapped or translated from IPv4 (RFC 4291 §2.5), link-local (§2.5.6), multicast (§2.7).
    private static readonly IPNetwork[] _noHosts = [IPNetwork.Parse("::/64"), IPNetwork.Parse("fe80::/10"), IPNetwork.Parse("ff00::/8")];

    public static void Check(NetworkSpec spec)
    {
        NameRules.CheckDnsName(spec.Annotations);
        if (spec.Ingress && spec.Attachable)
        {
            throw Refuse.Invalid("ingress network cannot be attachable");
        }

        if (spec.Annotations.Labels.ContainsKey(NetworkRules.PredefinedLabel))
        {
            throw Refuse.Denied(
                $"label {NetworkRules.PredefinedLabel} is for internally created predefined networks and cannot be applied by users");
        }

        CheckDriver(spec);
        var ipv6 = 0;
        foreach (var config in spec.Ipam?.Configs ?? [])
        {
            if (CheckIpam(config) is { } subnet && subnet.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6)
            {
                CheckIPv6(spec, subnet);
                ipv6++;
            }
        }

        if (ipv6 > 1)
        {
            throw Refuse.Unimplemented($"{ipv6} IPv6 subnets are asked for, and a network can have one: leave the others out");
        }
    }

    /// <summary>A requested subnet must not meet one that another network has or asks for.</summary>
    public static void CheckOverlap(StoreView view, NetworkSpec spec)
    {
        foreach (var config in spec.Ipam?.Configs ?? [])
        {
            if (!IPNetwork.TryParse(config.Subnet, out var subnet))
            {
                continue;
            }

            foreach (var other in view.Networks.All)
            {
                var taken = (other.Ipam ?? other.Spec.Ipam)?.Configs ?? [];
                if (taken.Any(c => IPNetwork.TryParse(c.Subnet, out var used) && used.Overlaps(subnet)))
                {
                    throw Refuse.Invalid(
                        $"invalid pool request: Pool overlaps with other one on this address space: subnet {config.Subnet} overlaps with network {other.Spec.Annotations.Name}");
                }
            }
        }
    }

    private static void CheckDriver(NetworkSpec spec)
    {
        if (spec.DriverConfig is { Name.Length: 0, Options.Count: > 0 })
        {
            throw Refuse.Invalid("driver name: if driver is specified name is required");
        }

        var driver = NetworkRules.DriverName(spec);
        if (spec.Ingress && driver != "overlay")
        {
            throw Refuse.Unimplemented("only overlay driver is currently supported for ingress network");
        }

        if (NetworkRules.IsLan(driver))
        {
            CheckLan(spec, driver);
        }
        else if (driver == "bridge")
        {
            CheckBridge(spec);
        }
        else if (driver != "overlay")
        {
            throw Refuse.Invalid($"plugin {driver} not supported");
        }

        if (spec.Ipam?.Driver is { Name: not ("" or "default") } ipam)
        {
            throw Refuse.Invalid($"plugin {ipam.Name} not supported");
        }
    }

    private static void CheckBridge(NetworkSpec spec)
    {
        if (spec.Network.Length > 0)
        {
            CheckLan(spec, "bridge");
        }
        else if (spec.Ipam?.Configs.Count > 0 || spec.Ipv6Enabled)
        {
            throw Refuse.Invalid(
                "each node chooses the addresses of a swarm-scoped bridge: set them in a --config-only network there, and use --config-from");
        }

        if (spec.DriverConfig.Options.Keys.Except(["com.docker.network.driver.mtu", "com.docker.network.bridge.enable_icc"])
            .FirstOrDefault(name => name.StartsWith("com.docker.network.", StringComparison.Ordinal)) is { } option)
        {
            throw Refuse.Invalid($"a swarm-scoped bridge does not support the option {option}: remove it");
        }
    }

    /// <summary>Of one subnet for all nodes each would give out the same addresses.</summary>
    private static void CheckLan(NetworkSpec spec, string driver)
    {
        if (spec.Network.Length == 0)
        {
            throw Refuse.Invalid($"a network of the swarm with driver {driver} takes its addresses and options from a configuration network of each node: make one there (--config-only), and name it here (--config-from)");
        }

        if (spec.DriverConfig.Options.Count > 0 || spec.Ipam?.Configs.Count > 0 || spec.Ipv6Enabled)
        {
            throw Refuse.Invalid("user-specified configurations are not supported if the network depends on a configuration network");
        }
    }

    private static void CheckIPv6(NetworkSpec spec, IPNetwork subnet)
    {
        if (!spec.Ipv6Enabled)
        {
            throw Refuse.Invalid($"{IpamError}subnet {subnet} is an IPv6 subnet, and IPv6 is not enabled on the network: enable it (--ipv6)");
        }

        if (subnet.PrefixLength > LongestPrefix6)
        {
            throw Refuse.Invalid($"{IpamError}subnet {subnet} is too small: an IPv6 subnet needs a prefix of at most {LongestPrefix6} bits, such as /64");
        }

        if (_noHosts.FirstOrDefault(range => range.Overlaps(subnet)) is { PrefixLength: > 0 } special)
        {
            throw Refuse.Invalid($"{IpamError}subnet {subnet} cannot be given to endpoints, it overlaps {special}: a unique local one such as fd00:1::/64 can");
        }
    }

    /// <summary>The subnet, checked; null when none is asked for.</summary>
    private static IPNetwork? CheckIpam(IPAMConfig config)
    {
        const string prefix = IpamError;
        if (config.Subnet.Length == 0 && config.Range.Length == 0 && config.Gateway.Length == 0 && config.Reserved.Count == 0)
        {
            return null;
        }

        if (!IPNetwork.TryParse(config.Subnet, out var subnet))
        {
            throw Refuse.Invalid($"{prefix}invalid subnet {config.Subnet}");
        }

        // Parsing clears the host bits; what the user meant by them is not ours to guess.
        if (IPAddress.TryParse(config.Subnet.AsSpan(0, config.Subnet.IndexOf('/', StringComparison.Ordinal)), out var written)
            && !written.Equals(subnet.BaseAddress))
        {
            throw Refuse.Invalid($"{prefix}invalid subnet {config.Subnet}: it should be {subnet}");
        }

        if (config.Range.Length > 0)
        {
            if (!IPNetwork.TryParse(config.Range, out var range))
            {
                throw Refuse.Invalid($"{prefix}invalid range {config.Range}");
            }

            if (!subnet.Contains(range.BaseAddress) || range.PrefixLength < subnet.PrefixLength)
            {
                throw Refuse.Invalid($"{prefix}subnet {config.Subnet} does not contain range {config.Range}");
            }
        }

        if (config.Gateway.Length > 0)
        {
            if (!IPAddress.TryParse(config.Gateway, out var gateway))
            {
                throw Refuse.Invalid($"{prefix}invalid gateway {config.Gateway}");
            }

            if (!subnet.Contains(gateway))
            {
                throw Refuse.Invalid($"{prefix}subnet {config.Subnet} does not contain gateway {config.Gateway}");
            }
        }

        if (config.Reserved.Count > MaxAuxiliaryAddresses)
        {
            throw Refuse.Invalid($"{prefix}subnet {config.Subnet} has {config.Reserved.Count} auxiliary addresses, and can have {MaxAuxiliaryAddresses}: keep a larger part free by --ip-range");
        }

        if (config.Reserved.Values.FirstOrDefault(text => !IPAddress.TryParse(text, out var address) || !subnet.Contains(address)) is { } foreign)
        {
            throw Refuse.Invalid($"{prefix}subnet {config.Subnet} does not contain auxiliary address {foreign}");
        }

        return subnet;
    }
}
