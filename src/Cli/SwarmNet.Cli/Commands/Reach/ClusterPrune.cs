using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands.Reach;

/// <summary><c>prune --cluster</c>.</summary>
internal static class ClusterPrune
{
    private const string Table = "{{.Type}}\t{{.ID}}\t{{.Name}}\t{{.Size}}\t{{.Result}}";

    public static Command Command => new()
    {
        Use = "prune --cluster [OPTIONS]",
        Short = "Remove unused containers and images on all nodes",
        Long = "Remove unused containers and images on all nodes\n\nEvery node keeps the images that services have or would roll back to,\nthe containers of tasks, and named volumes.",
        Example = "{0} prune --cluster --all --dry-run",
        Arguments = ArgumentCount.None,
        Flags = flags =>
        {
            flags.Bool("all", "a", "Remove unused images that have a tag too");
            flags.Bool("cluster", "", "Prune all nodes (required)");
            flags.Bool("dry-run", "", "Only show what would be removed");
            flags.Bool("force", "f", "Do not prompt for confirmation");
            flags.AddText("format", FlagTexts.ListFormat);
            flags.Bool("volumes", "", "Remove unused anonymous volumes too");
        },
        Run = Run,
    };

    private static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        if (!flags.IsSet("cluster"))
        {
            throw new CliException("prune works on all nodes, and wants --cluster for that; for one node there are 'container prune', 'image prune' and 'volume prune'");
        }

        var (isDryRun, all, volumes) = (flags.IsSet("dry-run"), flags.IsSet("all"), flags.IsSet("volumes"));
        var warning = "WARNING! This will remove, on every node:\n  - all stopped containers that are not tasks\n"
            + $"  - all unused images{(all ? "" : " without a tag")} that no service has or would roll back to{(volumes ? "\n  - all unused anonymous volumes" : "")}";
        if (!isDryRun && !flags.IsSet("force") && !NetworkCommands.Confirm(invocation, warning))
        {
            throw new CliException("prune has been cancelled");
        }

        var answer = ClusterList.Ask(() => invocation.Context.Client.Call(ClusterCalls.Prune, new(all, isDryRun, volumes)));
        var headers = Row(new(), isDryRun).Names.ToDictionary(name => name, name => name.ToUpperInvariant());
        var exitCode = ClusterList.Write(invocation, answer, flags.Text("format"), Table, headers, item => [Row(item, isDryRun)]);
        return answer.Items.Exists(item => item.Error.Length > 0) ? 1 : exitCode;
    }

    private static TemplateRow Row(PrunedObject item, bool isDryRun) => new("prune")
    {
        ["Type"] = item.Type,
        ["ID"] = GoText.ShortId(item.ID),
        ["Name"] = item.Name,
        ["Size"] = item.Size is { } size ? Humanize.Size(size, 3) : "",
        ["Result"] = item.Error is { Length: > 0 } error ? error : isDryRun ? "would be removed" : "removed",
    };
}
