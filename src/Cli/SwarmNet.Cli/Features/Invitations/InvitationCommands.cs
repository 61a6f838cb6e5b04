using System.Security.Cryptography;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Features.Invitations;

/// <summary><c>swarm invitation ...</c>: not Docker's.</summary>
internal static class InvitationCommands
{
    public const string Path = "/swarmnet/invitations";

    public static Command Group => new()
    {
        Use = "invitation",
        Heading = "Access",
        Short = "Manage join tokens with labels, an expiry or a use limit",
        Long = "Manage join tokens with labels, an expiry or a use limit\n\nThey are made by join-token with --label, --expires or --uses.",
        Commands =
        [
            new Command { Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List valid invitations", Flags = ListFlags, Run = List },
            new Command
            {
                Use = "rm ID|TOKEN [ID|TOKEN...]", Aliases = ["remove"], Short = "Revoke one or more invitations; their nodes stay", Run = Remove,
                Complete = context => context.Client.Get(Path).Items().Select(invitation => invitation.Text("ID")),
            },
        ],
    };

    private static void ListFlags(FlagSet flags)
    {
        flags.Add("format", "", FlagKind.Text, "string", "Format output: table, json, or a Go template");
        flags.Bool("quiet", "q", "Only display IDs");
    }

    private static int List(Invocation invocation)
    {
        var now = invocation.Context.Time.GetUtcNow();
        string[] columns = ["ID", "Role", "Labels", "Used", "Created", "Expires"];
        ListFormat.Write(
            invocation, ListFormat.Asked(invocation.Flags, "{{.ID}}"), string.Join('\t', columns.Select(column => "{{." + column + "}}")),
            columns.ToDictionary(column => column, column => column.ToUpperInvariant()),
            invocation.Context.Client.Get(Path).Items().Select(one => new TemplateRow("invitation")
            {
                ["ID"] = one.Text("ID"),
                ["Role"] = one.Text("Role"),
                ["Labels"] = Labels.Join(one.At("Labels")),
                ["Used"] = one.At("Uses").Exists ? $"{one.Number("Used")}/{one.Number("Uses")}" : $"{one.Number("Used")}",
                ["Created"] = $"{Humanize.Duration(now - one.Time("CreatedAt"))} ago",
                ["Expires"] = one.At("ExpiresAt").Exists ? $"in {Humanize.Duration(one.Time("ExpiresAt") - now).ToLowerInvariant()}" : "never",
            }));
        return 0;
    }

    private static int Remove(Invocation invocation) => Each.Run(invocation, given =>
    {
        // A token never goes into a path, which the audit log keeps.
        var id = given.Contains("SWMTKN", StringComparison.Ordinal) ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(given.Trim())), 0, 6) : given;
        invocation.Context.Client.Delete($"{Path}/{Query.Escape(id)}");
        return id;
    });
}
