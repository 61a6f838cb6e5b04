using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm audit</c>: not Docker's.</summary>
internal static class AuditCommand
{
    private static readonly string[] s_texts = ["Node", "Who", "Role", "From", "Request", "Subject", "Command", "Refusal", "EndedAt"];

    public static Command Command => new()
    {
        Use = "audit [OPTIONS]",
        Short = "Show the audit log",
        Example = "{0} audit --since 24h --who ci",
        Flags = Flags,
        Run = Run,
    };

    private static void Flags(FlagSet flags)
    {
        flags.AddText("format", "Format output: table, json, or a Go template");
        flags.AddText("node", "Show the log of this node (default: those of all managers)");
        flags.AddText("since", "Show entries since a timestamp (2026-01-02T15:04:05Z) or a duration ago (30m)");
        flags.AddInt("tail,n", "Number of entries to show from the end", "100");
        flags.AddText("until", "Show entries until a timestamp or a duration ago");
        flags.AddText("who", "Only show this caller: a grant's name, or uid=N");
    }

    /// <summary>1 when a part of the log is missing.</summary>
    private static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        var path = flags.Changed("node") ? $"/swarmnet/nodes/{Query.Escape(flags.Text("node"))}/api/swarmnet/node/audit" : "/swarmnet/audit";
        string Time(string flag) => flags.Changed(flag) ? Query.Escape(LogStream.Timestamp(flags.Text(flag), invocation.Context.Time)) : "";
        var answer = invocation.Context.Client.Get($"{path}?tail={flags.Int("tail")}&who={Query.Escape(flags.Text("who"))}&since={Time("since")}&until={Time("until")}");
        ListFormat.Write(
            invocation, flags.Text("format"), "{{.At}}\t{{.Node}}\t{{.Who}}\t{{.From}}\t{{.Outcome}}\t{{.What}}",
            s_texts.Concat(["At", "Outcome", "What"]).ToDictionary(column => column, column => column.ToUpperInvariant()), answer.Items("Entries").Select(Row));
        invocation.Context.Flush();
        var missing = answer.Items("Missing");
        missing.ForEach(gap => invocation.Error.WriteLine(Printable($"entries of {gap.Text("Node")} are missing: {gap.Text("Reason")}")));
        return missing.Count == 0 ? 0 : 1;
    }

    private static TemplateRow Row(Json entry)
    {
        string[] what =
        [
            string.Join('/', entry.Text("Request").Split('/').Select(part => part.Length >= 25 && part.All(char.IsAsciiLetterOrDigit) ? part[..12] : part)),
            entry.Text("Subject"),
            entry.At("Command").Exists ? $"-- {entry.Text("Command")}" : "",
            entry.Number("Omitted") is > 0 and var count ? $"(after {count} refusals that were only counted)" : "",
        ];
        var row = new TemplateRow("entry")
        {
            ["At"] = entry.Time("At").UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z",
            ["What"] = Printable(string.Join(' ', what.Where(part => part.Length > 0))),
            ["Outcome"] = entry.Number("Status") switch
            {
                0 => "begun",
                < 400 => "done",
                401 or 403 => "refused",
                499 => "cut off",
                var status => $"failed ({status})",
            },
        };
        Array.ForEach(s_texts, name => row[name] = Printable(entry.Text(name)));
        return row;
    }

    // Strangers have written some of it.
    private static string Printable(string text) =>
        string.Concat(text.Select(c => char.GetUnicodeCategory(c) is UnicodeCategory.Control or UnicodeCategory.Format ? $"\\u{(int)c:x4}" : $"{c}"));
}
