using System.Globalization;
using System.Net;
using SwarmNet.Grammar;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// The options of Docker's bridge driver. One that this engine cannot honour is refused if going on would let containers reach, or be
/// reached by, more than was asked for, and otherwise gives a warning. As in Docker, options of other namespaces are only stored.
/// </summary>
internal static class BridgeOptions
{
    public const string HostBinding = Prefix + "bridge.host_binding_ipv4";
    public const string Communication = Prefix + "bridge.enable_icc";
    public const string Mtu = Prefix + "driver.mtu";

    private const string Prefix = "com.docker.network.";

    public static Dictionary<string, string> OfDefaultBridge(string link, int mtu, IPAddress? hostAddress) => new()
    {
        [Prefix + "bridge.default_bridge"] = "true",
        [Prefix + "bridge.enable_ip_masquerade"] = "true",
        [Prefix + "bridge.name"] = link,
        [Communication] = "true",
        [HostBinding] = $"{hostAddress ?? IPAddress.Any}",
        [Mtu] = mtu.ToString(CultureInfo.InvariantCulture),
    };

    /// <exception cref="ContainerException">A value is wrong, or ignoring it would weaken isolation.</exception>
    public static void Check(IReadOnlyDictionary<string, string> options)
    {
        foreach (var (name, value) in options)
        {
            var problem = name switch
            {
                HostBinding => IPAddress.TryParse(value, out _) ? null : "give an IP address of this host",
                Communication => BooleanText.Parse(value) is null ? "give true or false" : null,
                Mtu => ushort.TryParse(value, CultureInfo.InvariantCulture, out var mtu) && mtu >= 68 ? null
                    : "give a number from 68 to 65535",
                Prefix + "bridge.enable_ip_masquerade" => BooleanText.Parse(value) == true ? null
                    : "egress is always masqueraded, unless the network is internal",
                Prefix + "bridge.gateway_mode_ipv4" or Prefix + "bridge.gateway_mode_ipv6" =>
                    value is "nat" or "nat-unprotected" ? null : "the only mode is nat",
                Prefix + "bridge.inhibit_ipv4" => BooleanText.Parse(value) == false ? null : "make the network internal instead",
                _ => null,
            };
            if (problem is not null)
            {
                throw new ContainerException($"the bridge option {name}={value} is not supported: {problem}. Change or remove it");
            }
        }
    }

    public static IEnumerable<string> Warnings(IReadOnlyDictionary<string, string> options) =>
        from option in options
        let reason = option.Key switch
        {
            Prefix + "bridge.name" when option.Value.Length > 0 =>
                "the bridge is in a network namespace of its own, so firewall rules that name this link do not match",
            Prefix + "bridge.default_bridge" when BooleanText.Parse(option.Value) != false => "the default bridge cannot be replaced",
            Prefix + "container_iface_prefix" when option.Value != "eth" => "interfaces are always named eth0, eth1 and so on",
            Prefix + "host_ipv4" or Prefix + "host_ipv6" => "egress uses the address of the host's outgoing link",
            Prefix + "bridge.trusted_host_interfaces" => "containers are only reachable through published ports",
            Prefix + "bridge.gateway_mode_ipv4" or Prefix + "bridge.gateway_mode_ipv6" when option.Value != "nat" =>
                "containers are only reachable through published ports",
            _ => null,
        }
        where reason is not null
        select $"the bridge option {option.Key} has no effect: {reason}";
}
