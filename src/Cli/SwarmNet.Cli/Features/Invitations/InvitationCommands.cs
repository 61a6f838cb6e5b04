using System.Security.Cryptography;
using System.Text;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.Features.Invitations;

namespace SwarmNet.Cli.Features.Invitations;

/// <summary><c>swarm invitation ...</c>: not Docker's.</summary>
internal static class InvitationCommands
{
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
                Complete = context => context.Client.Call(InvitationCalls.List).Select(invitation => invitation.ID),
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
            invocation.Context.Client.Call(InvitationCalls.List).Select(one => new TemplateRow("invitation")
            {
                ["ID"] = one.ID,
                ["Role"] = one.Role,
                ["Labels"] = Labels.Join(one.Labels),
                ["Used"] = one.Uses > 0 ? $"{one.Used}/{one.Uses}" : $"{one.Used}",
                ["Created"] = $"{Humanize.Duration(now - one.CreatedAt)} ago",
                ["Expires"] = one.ExpiresAt is { } end ? $"in {Humanize.Duration(end - now).ToLowerInvariant()}" : "never",
            }));
        return 0;
    }

    private static int Remove(Invocation invocation) => Each.Run(invocation, given =>
    {
        // A token never goes into a path, which the audit log keeps.
        var id = given.Contains("SWMTKN", StringComparison.Ordinal) ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(given.Trim())), 0, 6) : given;
        invocation.Context.Client.Call(InvitationCalls.Remove, id);
        return id;
    });
}
