using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Commands;

/// <summary><c>system prune</c>: the <c>prune</c> of each kind of object, after one confirmation.</summary>
internal static class SystemPrune
{
    public static Command Command => new()
    {
        Use = "prune [OPTIONS]",
        Short = "Remove unused data",
        Flags = flags =>
        {
            flags.Bool("all", "a", "Remove all unused images, not just dangling ones");
            flags.AddFilter("Provide filter values (e.g. \"label=<key>=<value>\")", "filter");
            flags.Bool("force", "f", "Do not prompt for confirmation");
            flags.Bool("volumes", "", "Prune anonymous volumes");
        },
        Run = Run,
    };

    private static int Run(Invocation invocation)
    {
        var (flags, client) = (invocation.Flags, invocation.Context.Client);
        var (all, volumes) = (flags.IsSet("all"), flags.IsSet("volumes"));
        var filters = Filters.FromFlag(flags);
        if (volumes && filters.Get("until").Count > 0)
        {
            throw new CliException("ERROR: The \"until\" filter is not supported with \"--volumes\"");
        }

        var warning = "WARNING! This will remove:\n  - all stopped containers\n  - all networks not used by at least one container\n"
            + (volumes ? "  - all anonymous volumes not used by at least one container\n" : "")
            + (all ? "  - all images without at least one container associated to them\n  - all build cache\n"
                : "  - all dangling images\n  - unused build cache\n")
            + (filters.Count > 0 ? "\n  Items to be pruned will be filtered with:\n" : "")
            + string.Concat(flags.List("filter").Select(filter => $"  - {filter}\n"));
        if (!flags.IsSet("force") && !NetworkCommands.Confirm(invocation, warning))
        {
            throw new CliException("system prune has been cancelled");
        }

        var reclaimed = Pruning.Remove(invocation, "container", filters) + Pruning.Remove(invocation, "network", filters);
        reclaimed += volumes ? Pruning.Remove(invocation, "volume", filters) : 0;
        reclaimed += Pruning.Remove(invocation, "image", Filters.FromFlag(flags).Add("dangling", all ? "false" : "true"));
        reclaimed += client.Post<PruneReport>(filters.AppendTo("/build/prune", ("all", all ? "1" : "0"))).SpaceReclaimed;
        invocation.Out.WriteLine($"Total reclaimed space: {Humanize.Size(reclaimed)}");
        return 0;
    }
}
