using System.Text;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Why;
using SwarmNet.Cli.Features;
using SwarmNet.Features.Diagnostics.Doctor;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm doctor</c>: not Docker's.</summary>
internal static class DoctorCommand
{
    public static Command Command => new()
    {
        Use = "doctor [OPTIONS]",
        Short = "Check all nodes and their connectivity, and suggest fixes",
        Long = "Check all nodes and their connectivity, and suggest fixes. Run it on a manager.\n"
            + "Between every two nodes: small, full-size and checksum-offloaded overlay frames, the MTU, and the ports of\n"
            + "gossip and managers. On each node: clock, version, disk, certificate, kernel, routes, and all that\n"
            + "\"network doctor\" compares. Of the swarm: quorum, root certificate, addresses and subnets left.\n"
            + "From a task's sandbox on each node: the gateway, egress, DNS, a host-mode port, mesh ports and VIPs.\n"
            + "On a host that is in no swarm, it checks that host: kernel, disk, routes, firewall and free ports.\n"
            + "The exit code is 1 when an error is left; warnings do not count.",
        Example = "{0} doctor\n{0} doctor --repair\n{0} doctor --format json",
        Flags = flags =>
        {
            flags.Bool("repair", "", "Repair differences in the nodes' networks");
            flags.Add("format", "", FlagKind.Text, "string", "Format of the output (\"text\", \"json\") (default \"text\")", "text", CheckFormat);
        },
        Run = Run,
    };

    public static void Write(TextWriter output, Finding finding)
    {
        output.WriteLine($"{Outcome(finding)} [{finding.Check}] {finding.Text}");
        if (!finding.Repaired && finding.Cure.Length > 0)
        {
            output.WriteLine($"  remedy: {finding.Cure}");
            ReasonText.Losses(finding.Remedies).ToList().ForEach(output.WriteLine);
        }
    }

    private static void CheckFormat(string format)
    {
        if (format is not ("text" or "json"))
        {
            throw new FormatException("must be \"text\" or \"json\"");
        }
    }

    private static int Run(Invocation invocation)
    {
        var (client, call) = (invocation.Context.Client, invocation.Flags.IsSet("repair") ? DoctorCalls.Repair : DoctorCalls.Examine);
        using var response = client.Send(new(call.Method), call.Pattern);
        var answer = client.Read(response);
        var report = EngineCalls.Read<DoctorReport>(call, answer);
        var findings = report.Findings;
        var outcomes = findings.ToLookup(Outcome);
        var exitCode = outcomes.Contains("error") ? 1 : 0;
        if (invocation.Flags.Text("format") == "json")
        {
            invocation.Out.WriteLine(Encoding.UTF8.GetString(answer).Trim());
            return exitCode;
        }

        WritePaths(invocation.Out, report.WireGuard ?? []);
        findings.ForEach(finding => Write(invocation.Out, finding));
        var counts = outcomes.Select(same => Count(same.Count(), same.Key == "repaired" ? "repair" : same.Key)).DefaultIfEmpty("all is as it should be");
        if (report.FastPathNodes is > 0 and var fast && fast < report.Nodes)
        {
            invocation.Out.WriteLine($"The fast path is off on {Count(report.Nodes - fast, "node")}; 'swarm info' there says why.");
        }

        var scope = report.HostOnly == true ? "This host is in no swarm, and only it was"
            : $"{Count(report.Nodes, "node")} and {Count(report.Pairs, "pair")}";
        var probes = (report.Probes ?? []).GroupBy(probe => probe.Nodes, probe => probe.Name)
            .Select(same => $"{string.Join(", ", same)} on {(same.Key == 0 ? "no node" : Count(same.Key, "node"))}").ToList();
        var tried = probes.Count == 0 ? "" : $" (tried as a task: {string.Join("; ", probes)})";
        invocation.Out.WriteLine($"{scope} examined{tried}: {string.Join(", ", counts)}");
        return exitCode;
    }

    /// <summary>Paths that are not direct come first, in case there are too many to print.</summary>
    private static void WritePaths(TextWriter output, List<NodeWireGuardPaths> nodes)
    {
        const int MaxLines = 60;
        var paths = nodes.SelectMany(node => node.Paths.Select(path => (From: node.Node, Path: path)))
            .OrderBy(one => one.Path.State == "direct").ToList();
        foreach (var (from, path) in paths.Take(MaxLines))
        {
            output.WriteLine($"WireGuard from {from} to {WireGuardText.Line(path)}");
        }

        if (paths.Count > MaxLines)
        {
            output.WriteLine($"{Count(paths.Count - MaxLines, "more WireGuard path")}: 'swarm node inspect --pretty NODE' shows a node's.");
        }
    }

    private static string Outcome(Finding finding) => finding.Repaired ? "repaired" : finding.Severity;

    private static string Count(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";
}
