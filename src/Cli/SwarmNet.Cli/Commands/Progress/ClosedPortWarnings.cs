using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.HostFirewalls;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>Names the published ports that a node's firewall closes. It is no failure: the operator may want them closed.</summary>
internal static class ClosedPortWarnings
{
    public static void Write(CliContext context, ClosedPortsQuery query) =>
        Read(context, query).ForEach(warning => context.Error.WriteLine($"warning: {warning}"));

    public static List<string> Read(CliContext context, ClosedPortsQuery query)
    {
        try
        {
            return context.Client.Call(FirewallCalls.ClosedPorts, query);
        }
        catch (EngineException error) when (error.Status == 404)
        {
            // A Docker Engine lacks the route.
            return [];
        }
    }
}
