using System.ComponentModel;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// The tasks' ways where iptables guards the host: Docker and ufw both leave it forwarding nothing that no rule lets pass. Ours are put after all others, so what the host's
/// owner forbids stays forbidden. By the program iptables(8), since only that knows which of the kernel's two filters the host uses.
/// </summary>
internal static partial class ForwardFilter
{
    private const string Chain = "FORWARD";

    // Where a Docker engine drops what goes to any of its bridges, whatever their names, from the moment that it makes one.
    private const string DockerBridges = "DOCKER-ISOLATION-STAGE-2";

    private static readonly Filter[] _filters = [new("iptables", NfFamily.Ip, "/proc/net/ip_tables_names"), new("ip6tables", NfFamily.Ip6, "/proc/net/ip6_tables_names")];

    /// <summary>Adds the rules that are missing, if the host has such filters at all.</summary>
    public static void Admit(HostEdgeOptions options, ILogger logger)
    {
        foreach (var filter in _filters.Where(IsThere))
        {
            Admit(filter, options, logger);
        }
    }

    /// <summary>Removes them.</summary>
    public static void Withdraw(HostEdgeOptions options)
    {
        foreach (var filter in _filters.Where(IsThere))
        {
            Withdraw(filter, options);
        }
    }

    private static void Admit(Filter filter, HostEdgeOptions options, ILogger logger)
    {
        try
        {
            var hasDocker = Run(filter, "-S", [], DockerBridges).ExitCode == 0;
            var rules = Rules(filter, options).Where(rule => hasDocker || rule[^1] != DockerBridges).ToList();
            if (rules.All(rule => Run(filter, "-C", rule).ExitCode == 0))
            {
                return;
            }

            // All anew: their order counts.
            Withdraw(filter, options);
            foreach (var rule in rules)
            {
                if (Run(filter, "-A", rule) is { ExitCode: not 0 } failed)
                {
                    LogNotAdmitted(logger, failed.Error);
                    return;
                }
            }
        }
        catch (Win32Exception e)
        {
            LogNotAdmitted(logger, e.Message);
        }
    }

    private static void Withdraw(Filter filter, HostEdgeOptions options)
    {
        try
        {
            foreach (var rule in Rules(filter, options))
            {
                Run(filter, "-D", rule);
            }
        }
        catch (Win32Exception)
        {
            // No iptables, no rules.
        }
    }

    // Of IPv6 there is the mesh alone.
    private static string[][] Rules(Filter filter, HostEdgeOptions options) =>
        [.. filter.Family == NfFamily.Ip ? GatewayRules() : [], ["-i", options.IngressInterface, "-j", "ACCEPT"], ["-o", options.IngressInterface, "-j", "ACCEPT"]];

    // What goes to a container is an answer, or was sent to a published port. What tasks send to bridges of a Docker engine and its rules have not let pass is
    // dropped: ports that its containers have not published stay closed. The usual names are for an engine that starts later unnoticed, as it does with the legacy filter.
    private static string[][] GatewayRules() =>
    [
        ["-i", HostGateway.PortPrefix + "+", "-j", DockerBridges],
        ["-i", HostGateway.PortPrefix + "+", "-o", "docker0", "-j", "RETURN"],
        ["-i", HostGateway.PortPrefix + "+", "-o", "br-+", "-j", "RETURN"],
        ["-i", HostGateway.PortPrefix + "+", "-j", "ACCEPT"],
        ["-o", HostGateway.PortPrefix + "+", "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED,DNAT", "-j", "ACCEPT"],
    ];

    /// <summary>Asked of the kernel: iptables itself would make the filter by looking for it.</summary>
    private static bool IsThere(Filter filter)
    {
        using var socket = NfTablesSocket.Open();
        return socket.FindTable(new NfTable(filter.Family, HostWatch.FilterTable)) is not null
            || (File.Exists(filter.LegacyNames) && File.ReadLines(filter.LegacyNames).Contains(HostWatch.FilterTable));
    }

    private static (int ExitCode, string Error) Run(Filter filter, string action, string[] rule, string chain = Chain)
    {
        using var process = Process.Start(new ProcessStartInfo(filter.Program, ["-w", action, chain, .. rule]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        process.BeginOutputReadLine();
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, error.Trim());
    }

    [LoggerMessage(3044, LogLevel.Warning, "This host's iptables may keep tasks from the world outside, and clients from published ports: rules that let them pass could not be added to FORWARD: {Reason}")]
    private static partial void LogNotAdmitted(ILogger logger, string reason);

    private sealed record Filter(string Program, NfFamily Family, string LegacyNames);
}
