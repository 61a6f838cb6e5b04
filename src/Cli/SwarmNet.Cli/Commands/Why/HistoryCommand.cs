using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Cli.Commands.Why;

/// <summary><c>swarm service history</c>: not Docker's.</summary>
internal static class HistoryCommand
{
    private static readonly string[] s_columns = ["When", "Kind", "Image", "Replicas", "Changes", "State"];

    public static Command Command => new()
    {
        Use = "history [OPTIONS] SERVICE",
        Short = "List the last changes of a service",
        Flags = flags => flags.AddText("format", FlagTexts.ListFormat),
        Complete = ServiceCommands.ServiceNames,
        Run = Run,
    };

    private static int Run(Invocation invocation)
    {
        var rows = invocation.Context.Client.Call(WhyCalls.History, invocation.Args[0]).Select(change => new TemplateRow("*service.historyContext")
        {
            ["When"] = PrettyTime.Ago(change.At, invocation.Context.Time.GetUtcNow()),
            ["At"] = PrettyTime.Rfc3339(change.At),
            ["Kind"] = change.Kind,
            ["Image"] = ImageName.WithoutDigest(change.Image),
            ["Replicas"] = $"{change.Replicas}",
            ["Changes"] = string.Join(", ", change.Changes),
            ["State"] = change.State,
            ["Message"] = change.Message,
        });
        var headers = s_columns.Concat(["At", "Message"]).ToDictionary(column => column, column => column.ToUpperInvariant());
        ListFormat.Write(invocation, invocation.Flags.Text("format"), string.Join('\t', s_columns.Select(column => "{{." + column + "}}")), headers, rows);
        return 0;
    }
}
