using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Projects;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Names the sites that run where another project's proxy does not look.</summary>
internal static class UnseenSites
{
    /// <param name="context">The command's.</param>
    /// <param name="stack">The stack of the sites or of their proxy; empty for all.</param>
    public static void Warn(CliContext context, string stack = "")
    {
        try
        {
            context.Client.Call(ProjectCalls.UnseenSites, new(stack)).ForEach(warning => context.Error.WriteLine($"warning: {warning}"));
        }
        catch (EngineException error) when (error.Status == 404)
        {
            // A Docker Engine lacks the route.
        }
    }
}
