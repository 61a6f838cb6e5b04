using System.Globalization;
using System.Net;
using SwarmNet.Grammar;

namespace SwarmNet.Engine.Networks;

/// <summary>The options of Docker's bridge driver. As in Docker, options of other namespaces are only stored.</summary>
internal static class BridgeOptions
{
    public const string HostBinding = Prefix + "bridge.host_binding_ipv4";
    public const string Communication = Prefix + "bridge.enable_icc";
    public const string Mtu = Prefix + "driver.mtu";

    private const string Prefix = "com.docker.network.";

    /// <exception cref="ContainerException">A value is wrong, or an option would have no effect.</exception>
    public static void Check(IReadOnlyDictionary<string, string> options)
    {
        foreach (var (name, value) in options.Where(option => option.Key.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            var problem = name switch
            {
                HostBinding => IPAddress.TryParse(value, out _) ? null : "give an IP address of this host",
                Communication => BooleanText.Parse(value) is null ? "give true or false" : null,
                Mtu => ushort.TryParse(value, CultureInfo.InvariantCulture, out var mtu) && mtu >= 68 ? null
                    : "give a number from 68 to 65535",
                Prefix + "bridge.name" => value.Length == 0 ? null
                    : "the bridge is in a network namespace of its own, so the host has no such link",
                Prefix + "bridge.enable_ip_masquerade" => BooleanText.Parse(value) == true ? null : "egress is always masqueraded",
                Prefix + "bridge.gateway_mode_ipv4" or Prefix + "bridge.gateway_mode_ipv6" => value == "nat" ? null
                    : "the only mode is nat",
                Prefix + "bridge.inhibit_ipv4" or Prefix + "bridge.default_bridge" => BooleanText.Parse(value) == false ? null
                    : "it can only be false",
                Prefix + "container_iface_prefix" => value == "eth" ? null : "interfaces are always named eth0, eth1 and so on",
                Prefix + "host_ipv4" or Prefix + "host_ipv6" => "egress uses the address of the host's outgoing link",
                Prefix + "bridge.trusted_host_interfaces" => "containers are only reachable through published ports",
                _ => null,
            };
            if (problem is not null)
            {
                throw new ContainerException($"the bridge option {name}={value} is not supported: {problem}. Change or remove it");
            }
        }
    }
}
