using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary><c>prune</c> of every kind of object: warns, asks, and lists what the engine has removed.</summary>
internal static class Pruning
{
    /// <param name="invocation">The command.</param>
    /// <param name="kind">Such as <c>image</c>.</param>
    /// <param name="meant">What will be removed, for the warning.</param>
    /// <param name="filters">Those of the command, and its own.</param>
    public static int Run(Invocation invocation, string kind, string meant, Filters filters)
    {
        if (!invocation.Flags.IsSet("force") && !NetworkCommands.Confirm(invocation, $"WARNING! This will remove {meant}."))
        {
            throw new CliException($"{kind} prune has been cancelled");
        }

        var reclaimed = Remove(invocation, kind, filters);

        // This engine does not count what volumes had.
        if (kind is "container" or "image")
        {
            invocation.Out.WriteLine($"Total reclaimed space: {Humanize.Size(reclaimed)}");
        }

        return 0;
    }

    /// <summary>Prunes without asking, lists what was removed, and returns the bytes reclaimed.</summary>
    public static long Remove(Invocation invocation, string kind, Filters filters)
    {
        if (invocation.Context.IsDocker)
        {
            AddConfigured(invocation.Context, filters);
        }

        var answer = invocation.Context.Client.Post<PruneReport>(filters.AppendTo($"/{kind}s/prune"));
        var kinds = $"{char.ToUpperInvariant(kind[0])}{kind[1..]}s";
        List<string> removed = [.. answer.ContainersDeleted, .. answer.NetworksDeleted, .. answer.VolumesDeleted];
        removed.AddRange(answer.ImagesDeleted.Select(ImageUpkeep.DescribeRemoved));
        if (removed.Count > 0)
        {
            invocation.Out.Write($"Deleted {kinds}:\n{string.Join('\n', removed)}\n\n");
        }

        return answer.SpaceReclaimed;
    }

    /// <summary>Adds <c>pruneFilters</c> of <c>config.json</c>, except a label filter whose opposite is on the command line.</summary>
    private static void AddConfigured(CliContext context, Filters filters)
    {
        foreach (var filter in context.EngineChoice.Config.Read().Items("pruneFilters"))
        {
            var key = KeyValue.Cut(filter.Text(), out var value);
            var opposite = key switch { "label" => "label!", "label!" => "label", _ => "" };
            if (value is not null && !filters.Get(opposite).Contains(value))
            {
                filters.Add(key, value);
            }
        }
    }
}
