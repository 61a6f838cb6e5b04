using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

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
        var rows = invocation.Context.Client.Get($"/swarmnet/services/{Query.Escape(invocation.Args[0])}/history").Items().Select(change => new TemplateRow("*service.historyContext")
        {
            ["When"] = PrettyTime.Ago(change.Time("At"), invocation.Context.Time.GetUtcNow()),
            ["At"] = change.Text("At"),
            ["Kind"] = change.Text("Kind"),
            ["Image"] = ImageName.WithoutDigest(change.Text("Image")),
            ["Replicas"] = change.At("Replicas").Raw(),
            ["Changes"] = string.Join(", ", change.Items("Changes").Select(name => name.Text())),
            ["State"] = change.Text("State"),
            ["Message"] = change.Text("Message"),
        });
        var headers = s_columns.Concat(["At", "Message"]).ToDictionary(column => column, column => column.ToUpperInvariant());
        ListFormat.Write(invocation, invocation.Flags.Text("format"), string.Join('\t', s_columns.Select(column => "{{." + column + "}}")), headers, rows);
        return 0;
    }
}
