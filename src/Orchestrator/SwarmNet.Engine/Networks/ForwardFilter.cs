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

    /// <summary>Adds the rules that are missing, if the host has such a filter at all.</summary>
    public static void Admit(HostEdgeOptions options, ILogger logger)
    {
        if (!IsThere())
        {
            return;
        }

        try
        {
            var hasDocker = Run("-S", [], DockerBridges).ExitCode == 0;
            var rules = Rules(options).Where(rule => hasDocker || rule[^1] != DockerBridges).ToList();
            if (rules.All(rule => Run("-C", rule).ExitCode == 0))
            {
                return;
            }

            // All anew: their order counts.
            Withdraw(options);
            foreach (var rule in rules)
            {
                if (Run("-A", rule) is { ExitCode: not 0 } failed)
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

    /// <summary>Removes them.</summary>
    public static void Withdraw(HostEdgeOptions options)
    {
        try
        {
            foreach (var rule in IsThere() ? Rules(options) : [])
            {
                Run("-D", rule);
            }
        }
        catch (Win32Exception)
        {
            // No iptables, no rules.
        }
    }

    // What goes to a container is an answer, or was sent to a published port. What tasks send to bridges of a Docker engine and its rules have not let pass is
    // dropped: ports that its containers have not published stay closed. The usual names are for an engine that starts later unnoticed, as it does with the legacy filter.
    private static string[][] Rules(HostEdgeOptions options) =>
    [
        ["-i", HostGateway.PortPrefix + "+", "-j", DockerBridges],
        ["-i", HostGateway.PortPrefix + "+", "-o", "docker0", "-j", "RETURN"],
        ["-i", HostGateway.PortPrefix + "+", "-o", "br-+", "-j", "RETURN"],
        ["-i", HostGateway.PortPrefix + "+", "-j", "ACCEPT"],
        ["-o", HostGateway.PortPrefix + "+", "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED,DNAT", "-j", "ACCEPT"],
        ["-i", options.IngressInterface, "-j", "ACCEPT"],
        ["-o", options.IngressInterface, "-j", "ACCEPT"],
    ];

    /// <summary>Asked of the kernel: iptables itself would make the filter by looking for it.</summary>
    private static bool IsThere()
    {
        const string Legacy = "/proc/net/ip_tables_names";
        using var socket = NfTablesSocket.Open();
        return socket.FindTable(new NfTable(NfFamily.Ip, HostWatch.FilterTable)) is not null
            || (File.Exists(Legacy) && File.ReadLines(Legacy).Contains(HostWatch.FilterTable));
    }

    private static (int ExitCode, string Error) Run(string action, string[] rule, string chain = Chain)
    {
        using var process = Process.Start(new ProcessStartInfo("iptables", ["-w", action, chain, .. rule]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        process.BeginOutputReadLine();
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, error.Trim());
    }

    [LoggerMessage(3044, LogLevel.Warning, "This host's iptables may keep tasks from the world outside, and clients from published ports: rules that let them pass could not be added to FORWARD: {Reason}")]
    private static partial void LogNotAdmitted(ILogger logger, string reason);
}
