using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Lets a server answer a client that has one of the server's own addresses. The kernel's first routing rule, "lookup local", is replaced
/// by two that leave out marked packets from the ingress address.
/// </summary>
/// <remarks>
/// Only for servers that add no rules themselves: behind a second rule of priority 0, new rules get priority 0 by default
/// (net/core/fib_rules.c, fib_default_rule_pref), which reverses the order that tools like wg-quick rely on.
/// </remarks>
internal static class LocalTableBypass
{
    /// <summary>The two rules, for the server's address of either family.</summary>
    public static RuleEntry[] Rules(IPAddress address)
    {
        RuleEntry local = KernelRule(address.AddressFamily == AddressFamily.InterNetworkV6) with { Protocol = 0 };
        return
        [
            local with { IsInverted = true, From = new IPNetwork(address, local.IsIPv6 ? 128 : 32), InInterface = "lo" },
            local with { Mark = 0 },
        ];
    }

    /// <summary>The rule that they replace.</summary>
    public static RuleEntry KernelRule(bool isIPv6) =>
        new() { IsIPv6 = isIPv6, Priority = 0, Table = RoutingEntry.LocalTable, Protocol = RoutingEntry.KernelProtocol };
}
