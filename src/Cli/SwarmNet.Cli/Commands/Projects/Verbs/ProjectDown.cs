using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>swarm down</c> and <c>swarm project down</c>.</summary>
internal static class ProjectDown
{
    private const string Summary = "Remove a Compose project from the swarm, and keep its data";

    public static Command OfProject => ProjectVerb.Make("down [OPTIONS]", Summary, _ => { }, call => Run(ProjectVerb.ForProgress(call)));

    public static Command OfSwarm => new()
    {
        Use = "down [OPTIONS]",
        Short = Summary,
        Flags = flags =>
        {
            ProjectVerb.FileFlags(flags);
            flags.Bool("detach", "d", "Do not wait until the tasks have stopped");
        },
        Run = Run,
    };

    private static int Run(Invocation invocation)
    {
        new StackRemoval(invocation.Context, DeployedProject.Open(invocation, []).Name).RemoveAll(!invocation.Flags.IsGiven("detach"));
        return 0;
    }
}
