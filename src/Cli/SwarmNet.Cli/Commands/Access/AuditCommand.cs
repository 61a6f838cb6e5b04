using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.EngineApi;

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
        string Time(string flag) => flags.Changed(flag) ? LogStream.Timestamp(flags.Text(flag), invocation.Context.Time) : "";
        var query = new AuditQuery($"{flags.Int("tail")}", flags.Text("who"), Time("since"), Time("until"));
        var answer = flags.Changed("node")
            ? invocation.Context.Client.Call(AccessCalls.NodeAudit, query, new CallOptions(flags.Text("node")))
            : invocation.Context.Client.Call(AccessCalls.Audit, query);
        ListFormat.Write(
            invocation, flags.Text("format"), "{{.At}}\t{{.Node}}\t{{.Who}}\t{{.From}}\t{{.Outcome}}\t{{.What}}",
            s_texts.Concat(["At", "Outcome", "What"]).ToDictionary(column => column, column => column.ToUpperInvariant()),
            answer.Entries.Select(Row));
        invocation.Context.Flush();
        var missing = answer.Missing;
        missing.ForEach(gap => invocation.Error.WriteLine(Printable($"entries of {gap.Node} are missing: {gap.Reason}")));
        return missing.Count == 0 ? 0 : 1;
    }

    private static TemplateRow Row(AuditRecord entry)
    {
        string[] what =
        [
            string.Join('/',
                entry.Request.Split('/').Select(part => part.Length >= 25 && part.All(char.IsAsciiLetterOrDigit) ? part[..12] : part)),
            entry.Subject,
            entry.Command.Length > 0 ? $"-- {entry.Command}" : "",
            entry.Omitted is > 0 and var count ? $"(after {count} refusals that were only counted)" : "",
        ];
        return new TemplateRow("entry")
        {
            ["At"] = entry.At.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z",
            ["What"] = Printable(string.Join(' ', what.Where(part => part.Length > 0))),
            ["Outcome"] = entry.Status switch
            {
                0 => "begun",
                < 400 => "done",
                401 or 403 => "refused",
                499 => "cut off",
                var status => $"failed ({status})",
            },
            ["Node"] = Printable(entry.Node),
            ["Who"] = Printable(entry.Who),
            ["Role"] = Printable(entry.Role),
            ["From"] = Printable(entry.From),
            ["Request"] = Printable(entry.Request),
            ["Subject"] = Printable(entry.Subject),
            ["Command"] = Printable(entry.Command),
            ["Refusal"] = Printable(entry.Refusal),
            ["EndedAt"] = PrettyTime.Rfc3339(entry.EndedAt),
        };
    }

    // Strangers have written some of it.
    private static string Printable(string text) =>
        string.Concat(text.Select(c => char.GetUnicodeCategory(c) is UnicodeCategory.Control or UnicodeCategory.Format ? $"\\u{(int)c:x4}" : $"{c}"));
}
