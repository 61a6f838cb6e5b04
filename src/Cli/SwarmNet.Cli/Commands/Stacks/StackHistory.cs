using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary><c>stack history</c>: not Docker's.</summary>
internal static class StackHistory
{
    private static readonly string[] s_columns = ["Number", "When", "By", "Kind", "Outcome", "Images", "Message"];

    public static Command History => new()
    {
        Use = "history [OPTIONS] STACK",
        Short = "List the last deployments of a stack",
        Flags = flags => flags.AddText("format", FlagTexts.ListFormat),
        Complete = StackCommands.StackNames,
        Run = List,
    };

    public static List<Json> Records(Invocation invocation, string stack)
    {
        try
        {
            return invocation.Context.Client.Get(StackTurn.PathOf(stack, "deployments")).Items() is { Count: > 0 } records ? records
                : throw new CliException($"stack {stack} has no deployment on record: only \"swarm stack deploy\" records one");
        }
        catch (EngineException error) when (error.Status == 404)
        {
            throw new CliException("a Docker Engine keeps no history of deployments");
        }
    }

    private static int List(Invocation invocation)
    {
        List<TemplateRow> rows = [];
        List<string> earlier = [];
        foreach (var record in Records(invocation, StackLabel.Checked(invocation.Args[0])))
        {
            List<string> images =
                [.. record.Items("Services").Where(one => one.IsTrue("Deployed")).Select(one => Short(one.Text("Image"))).Distinct()];
            rows.Add(new TemplateRow("*stack.historyContext")
            {
                ["Number"] = record.At("Number").Raw(),
                ["When"] = PrettyTime.Ago(record.Time("StartedAt"), invocation.Context.Time.GetUtcNow()),
                ["At"] = record.Text("StartedAt"),
                ["By"] = record.Text("Author"),
                ["Kind"] = KindOf(record),
                ["Outcome"] = record.Text("Outcome"),
                ["Images"] = string.Join(", ", images.Except(earlier)),
                ["Message"] = record.Text("Message"),
            });
            earlier = images;
        }

        var headers = s_columns.Append("At").ToDictionary(column => column, column => column.ToUpperInvariant());
        headers["Images"] = "NEW IMAGES";
        var table = string.Join('\t', s_columns.Select(column => "{{." + column + "}}"));
        ListFormat.Write(invocation, invocation.Flags.Text("format"), table, headers, rows);
        return 0;
    }

    private static string KindOf(Json record) => record.Number("RollbackTo") switch
    {
        > 0 and var target => $"rollback to {target}",
        _ => record.At("RestoredFrom").Exists ? "restore" : "deploy",
    };

    private static string Short(string image) => ImageParts.Split(image).Digest is { Length: > 0 } digest
        ? $"{ImageName.WithoutDigest(image)}@{GoText.ShortId(digest)}"
        : image;
}
