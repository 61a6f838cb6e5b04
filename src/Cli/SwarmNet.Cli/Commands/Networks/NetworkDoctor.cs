using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Diagnostics.Doctor;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm network doctor</c>: not Docker's.</summary>
internal static class NetworkDoctor
{
    /// <summary>0 when all is as it should be, or is again; 1 when something differs.</summary>
    public static int Run(Invocation invocation)
    {
        var context = invocation.Context;
        var repair = invocation.Flags.IsSet("repair");
        var report = context.Client.Call(repair ? DoctorCalls.RepairNetwork : DoctorCalls.ExamineNetwork);
        var findings = report.Findings;
        var left = findings.Count(f => !f.Repaired);
        if (!invocation.Flags.IsSet("quiet"))
        {
            context.Out.Write($"node {report.Hostname}: {report.Sandboxes} task namespaces\n");
            foreach (var network in report.Networks)
            {
                context.Out.Write(
                    $"network {network.Name}: {network.LocalEndpoints} endpoints here, {network.RemoteEndpoints} on other nodes\n");
            }
        }

        foreach (var finding in findings)
        {
            var outcome = finding.Repaired ? "repaired" : "differs";
            context.Out.Write($"{outcome}: {finding.Scope}: {finding.Object} {finding.Difference}\n");
        }

        if (!invocation.Flags.IsSet("quiet"))
        {
            context.Out.Write(findings.Count == 0 ? "all is as it should be\n"
                : left == 0 ? "all is as it should be again\n"
                : repair ? $"{left} of {findings.Count} differences are left\n"
                : $"{(left == 1 ? "1 difference" : $"{left} differences")} (to put right what differs: swarm network doctor --repair)\n");
        }

        return left == 0 ? 0 : 1;
    }
}
