using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Commands;

/// <summary><c>docker builder prune</c>, which cleanup scripts call.</summary>
internal static class BuilderCommands
{
    public static Command Group => new()
    {
        Use = "builder",
        Short = "Manage builds",
        Commands =
        [
            new Command
            {
                Use = "prune [OPTIONS]", Short = "Remove build cache", Run = Prune,
                Flags = flags =>
                {
                    flags.Bool("all", "a", "Remove all unused build cache, not just dangling ones");
                    flags.AddFilter("Provide filter values (e.g. \"until=24h\")", "filter");
                    flags.Bool("force", "f", "Do not prompt for confirmation");
                },
            },
        ],
    };

    private static int Prune(Invocation invocation)
    {
        var all = invocation.Flags.IsSet("all");
        if (!invocation.Flags.IsSet("force")
            && !NetworkCommands.Confirm(invocation, $"WARNING! This will remove all {(all ? "" : "dangling ")}build cache."))
        {
            throw new CliException("builder prune has been cancelled");
        }

        var answer = invocation.Context.Client.Post<PruneReport>(
            Filters.FromFlag(invocation.Flags).AppendTo("/build/prune", ("all", all ? "1" : "0")));
        invocation.Out.WriteLine($"Total reclaimed space: {Humanize.Size(answer.SpaceReclaimed)}");
        return 0;
    }
}
