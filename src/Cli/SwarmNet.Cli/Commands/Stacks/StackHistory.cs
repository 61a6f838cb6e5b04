using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.Features.Deployments;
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

    public static List<ListedDeployment> Records(Invocation invocation, string stack)
    {
        try
        {
            return invocation.Context.Client.Call(DeploymentCalls.List, stack) is { Count: > 0 } records ? records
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
                [.. record.Services.Where(one => one.Deployed).Select(one => Short(one.Image)).Distinct()];
            rows.Add(new TemplateRow("*stack.historyContext")
            {
                ["Number"] = $"{record.Number}",
                ["When"] = PrettyTime.Ago(record.StartedAt, invocation.Context.Time.GetUtcNow()),
                ["At"] = record.StartedAt.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture),
                ["By"] = record.Author,
                ["Kind"] = KindOf(record),
                ["Outcome"] = record.Outcome,
                ["Images"] = string.Join(", ", images.Except(earlier)),
                ["Message"] = record.Message,
            });
            earlier = images;
        }

        var headers = s_columns.Append("At").ToDictionary(column => column, column => column.ToUpperInvariant());
        headers["Images"] = "NEW IMAGES";
        var table = string.Join('\t', s_columns.Select(column => "{{." + column + "}}"));
        ListFormat.Write(invocation, invocation.Flags.Text("format"), table, headers, rows);
        return 0;
    }

    private static string KindOf(ListedDeployment record) => record.RollbackTo switch
    {
        > 0 and var target => $"rollback to {target}",
        _ when record.Rotates is { } file => file,
        _ => record.RestoredFrom is not null ? "restore" : "deploy",
    };

    private static string Short(string image) => ImageParts.Split(image).Digest is { Length: > 0 } digest
        ? $"{ImageName.WithoutDigest(image)}@{GoText.ShortId(digest)}"
        : image;
}
