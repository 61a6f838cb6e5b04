using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>up --renew-anon-volumes</c>.</summary>
internal static class AnonymousVolumes
{
    /// <summary>Stops the named services, or all selected ones, and sets their anonymous volumes aside. The caller plans again.</summary>
    public static void Renew(Invocation invocation, DeployedProject project, StackPlan plan) =>
        throw new CliException("--renew-anon-volumes is not available");
}
