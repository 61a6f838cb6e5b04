using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary>The managed volume plugins of the node that is asked: <c>plugin ...</c>.</summary>
internal static class EnginePluginCommands
{
    public static Command Group => new()
    {
        Use = "plugin",
        Short = "Manage volume plugins",
        Commands =
        [
            new Command
            {
                Use = "create [OPTIONS] PLUGIN PLUGIN-DATA-DIR", Run = EnginePluginTransfer.Create,
                Short = "Create a plugin from a directory that contains config.json and rootfs",
                Flags = flags => flags.Bool("compress", "", "Compress the context using gzip"),
            },
            new Command
            {
                Use = "disable [OPTIONS] PLUGIN", Short = "Disable a plugin", Complete = Names,
                Flags = flags => flags.Bool("force", "f", "Force the disable of an active plugin"),
                Run = invocation => Change(invocation, HttpMethod.Post, $"/disable{Force(invocation)}"),
            },
            new Command
            {
                Use = "enable [OPTIONS] PLUGIN", Short = "Enable a plugin", Complete = Names,
                Flags = flags => flags.AddInt("timeout", "HTTP client timeout (in seconds)", "30"),
                Run = invocation =>
                    Change(invocation, HttpMethod.Post, $"/enable?timeout={Query.Escape(invocation.Flags.Text("timeout"))}"),
            },
            new Command
            {
                Use = "inspect [OPTIONS] PLUGIN [PLUGIN...]", Short = "Display detailed information on one or more plugins",
                Flags = flags => flags.AddText("format,f", FlagTexts.InspectFormat), Complete = Names,
                Run = invocation => InspectFormat.Write(
                    invocation, invocation.Args, null, name => invocation.Context.Client.GetBytes($"{PathOf(name)}/json")),
            },
            new Command
            {
                Use = "install [OPTIONS] PLUGIN [KEY=VALUE...]", Short = "Install a plugin", Run = EnginePluginTransfer.Install,
                Example = "{0} plugin install --alias rclone rclone/docker-volume-rclone:amd64 RCLONE_VERBOSE=1",
                Flags = flags =>
                {
                    flags.AddText("alias", "Local name for plugin");
                    flags.Bool("disable", "", "Do not enable the plugin on install");
                    AddGrant(flags);
                },
            },
            new Command
            {
                Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List plugins", Run = List,
                Flags = flags =>
                {
                    flags.AddFilter();
                    flags.AddText("format", FlagTexts.ListFormat);
                    flags.Bool("no-trunc", "", "Don't truncate output");
                    flags.Bool("quiet", "q", "Only display plugin IDs");
                },
            },
            new Command
            {
                Use = "push PLUGIN[:TAG]", Short = "Push a plugin to a registry", Complete = Names, Run = EnginePluginTransfer.Push,
            },
            new Command
            {
                Use = "rm [OPTIONS] PLUGIN [PLUGIN...]", Aliases = ["remove"], Short = "Remove one or more plugins", Complete = Names,
                Flags = flags => flags.Bool("force", "f", "Force the removal of an active plugin"),
                Run = invocation => Change(invocation, HttpMethod.Delete, Force(invocation)),
            },
            new Command
            {
                Use = "set PLUGIN KEY=VALUE [KEY=VALUE...]", Short = "Change settings for a plugin", Complete = Names,
                Run = invocation => Set(invocation.Context.Client, invocation.Args[0], invocation.Args.Skip(1)),
            },
            new Command
            {
                Use = "upgrade [OPTIONS] PLUGIN [REMOTE]", Short = "Upgrade an existing plugin", Complete = Names,
                Run = EnginePluginTransfer.Upgrade,
                Flags = flags =>
                {
                    AddGrant(flags);
                    flags.Bool("skip-remote-check", "", "Do not check if specified remote plugin matches existing plugin image");
                },
            },
        ],
    };

    public static string PathOf(string name) => "/plugins/" + string.Join('/', name.Split('/').Select(Query.Escape));

    public static int Set(EngineClient client, string name, IEnumerable<string> settings)
    {
        client.Post($"{PathOf(name)}/set", new JsonArray([.. settings.Select(setting => (JsonNode)setting)]));
        return 0;
    }

    private static void AddGrant(FlagSet flags) =>
        flags.Bool("grant-all-permissions", "", "Grant all permissions necessary to run the plugin");

    private static string Force(Invocation invocation) => invocation.Flags.IsSet("force") ? "?force=1" : "";

    private static IEnumerable<string> Names(CliContext context) =>
        context.Client.GetAll<EnginePlugin>("/plugins").Select(plugin => plugin.Name);

    private static int Change(Invocation invocation, HttpMethod method, string suffix) => Each.Run(invocation, name =>
    {
        using var response = invocation.Context.Client.Send(method, PathOf(name) + suffix);
        return name;
    });

    private static int List(Invocation invocation)
    {
        var isWhole = invocation.Flags.IsSet("no-trunc");
        var plugins = invocation.Context.Client.GetAll<EnginePlugin>(Filters.FromFlag(invocation.Flags).AppendTo("/plugins"));
        ListFormat.Write(
            invocation, ListFormat.Asked(invocation.Flags), "{{.ID}}\t{{.Name}}\t{{.Description}}\t{{.Enabled}}",
            ListFormat.Titles("ID,Name,Description,Enabled,PluginReference=IMAGE"),
            plugins.OrderBy(plugin => plugin.Name, NaturalOrder.Instance).Select(plugin => new TemplateRow("*plugin.pluginContext")
            {
                ["ID"] = isWhole ? plugin.Id : GoText.ShortId(plugin.Id),
                ["Name"] = plugin.Name,
                ["Description"] = GoText.Ellipsis(plugin.Config.Description, isWhole ? int.MaxValue : 45),
                ["Enabled"] = plugin.Enabled,
                ["PluginReference"] = plugin.PluginReference,
            }));
        return 0;
    }
}
