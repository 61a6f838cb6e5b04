using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm access ...</c>: not Docker's.</summary>
internal static class AccessCommands
{
    public static Command Group => new()
    {
        Use = "access",
        Short = "Manage tokens and client certificates with roles",
        Commands =
        [
            new Command
            {
                Use = "create [OPTIONS] NAME", Short = "Grant a role to a new token or client certificate", Flags = CreateFlags, Run = Create,
                Long = "Grant a role to a new token or client certificate\n\nThe token is shown once. Commands take it from $SWARM_TOKEN.\nClients connect to a manager's --access-addr.",
                Example = "{0} access create ci --role deploy --stack shop --publish 8080\n{0} access create ana --role operate --expires 720h --cert-dir ana",
            },
            new Command
            {
                Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List grants", Flags = ListFlags,
                Run = invocation => List(invocation, invocation.Context.Client.Call(AccessCalls.List)),
            },
            new Command
            {
                Use = "rm NAME [NAME...]", Aliases = ["remove"], Short = "Revoke one or more grants, and end their open streams",
                Complete = context => context.Client.Call(AccessCalls.List).Select(grant => grant.Name),
                Run = invocation => Each.Run(invocation, name =>
                {
                    invocation.Context.Client.Call(AccessCalls.Remove, name);
                    return name;
                }),
            },
            new Command
            {
                Use = "whoami [OPTIONS]", Short = "Show your identity and role", Flags = ListFlags,
                Run = invocation => List(invocation, [invocation.Context.Client.Call(AccessCalls.WhoAmI)]),
            },
        ],
    };

    private static void CreateFlags(FlagSet flags)
    {
        flags.AddText("cert-dir", "Make a client certificate instead of a token, in this folder (for $DOCKER_CERT_PATH)");
        flags.AddDuration("expires", "Lifetime of the grant (default: never)");
        flags.AddList("network", "Overlay network outside the stacks that their services may join");
        flags.AddList("publish,p", "Port or range (8000-8099) that their services may publish");
        flags.AddText("role", "read-only, deploy, operate or admin", "read-only");
        flags.AddList("secret", "Secret outside the stacks that their services may use");
        flags.AddList("stack", "Stack that the deploy role may manage");
    }

    private static void ListFlags(FlagSet flags)
    {
        flags.AddText("format", "Format output: table, json, or a Go template");
        flags.Bool("quiet", "q", "Only display names");
    }

    private static int Create(Invocation invocation)
    {
        var (flags, client, name) = (invocation.Flags, invocation.Context.Client, invocation.Args[0]);
        var grant = new NewGrant
        {
            Name = name,
            Role = flags.Text("role"),
            Stacks = [.. flags.List("stack")],
            Networks = [.. flags.List("network")],
            Ports = [.. flags.List("publish")],
            Lifetime = flags.Changed("expires") ? flags.Duration("expires").Ticks * TimeSpan.NanosecondsPerTick : null,
            Secrets = [.. flags.List("secret")],
        };
        if (!flags.Changed("cert-dir"))
        {
            invocation.Out.WriteLine(client.Call(AccessCalls.Create, None.Value, grant).Token);
            return 0;
        }

        var folder = flags.Text("cert-dir").OrNull() ?? throw new CliException("--cert-dir takes a folder: leave it out for a token");
        var authority = client.Get<EngineSwarm>("/swarm").TLSInfo?.TrustRoot ?? "";
        ClientCertificate.Make(
            folder, authority, invocation.Context.Time.GetUtcNow(),
            pem => client.Call(AccessCalls.Create, None.Value, grant with { Certificate = pem }));
        invocation.Out.WriteLine(name);
        return 0;
    }

    private static int List(Invocation invocation, List<GrantInfo> grants)
    {
        var now = invocation.Context.Time.GetUtcNow();
        string[] columns = ["Name", "Role", "Stacks", "Networks", "Ports", "Kind", "Expires"];
        columns = grants.Exists(grant => grant.Secrets.Count > 0) ? [.. columns, "Secrets"] : columns;
        ListFormat.Write(
            invocation, ListFormat.Asked(invocation.Flags, "{{.Name}}"), string.Join('\t', columns.Select(column => "{{." + column + "}}")),
            columns.ToDictionary(column => column, column => column.ToUpperInvariant()),
            grants.Select(grant => new TemplateRow("grant")
            {
                ["Name"] = grant.Name,
                ["Role"] = grant.Role,
                ["Stacks"] = string.Join(',', grant.Stacks),
                ["Networks"] = string.Join(',', grant.Networks),
                ["Secrets"] = string.Join(',', grant.Secrets),
                ["Ports"] = string.Join(',', grant.Ports),
                ["Kind"] = grant.Kind,
                ["Expires"] = grant.ExpiresAt is not { } end ? "never"
                    : end <= now ? "expired" : $"in {Humanize.Duration(end - now).ToLowerInvariant()}",
            }));
        return 0;
    }
}
