using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>docker plugin ls</c>. Our daemon has no engine plugins, and a script that asks gets an empty list.</summary>
internal static class EnginePluginCommands
{
    public static Command Group => new()
    {
        Use = "plugin",
        Short = "List engine plugins",
        Commands =
        [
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
        ],
    };

    private static int List(Invocation invocation)
    {
        var isWhole = invocation.Flags.IsSet("no-trunc");
        var plugins = invocation.Context.Client.Get(Filters.FromFlag(invocation.Flags).AppendTo("/plugins")).Items();
        ListFormat.Write(
            invocation, ListFormat.Asked(invocation.Flags), "{{.ID}}\t{{.Name}}\t{{.Description}}\t{{.Enabled}}",
            ListFormat.Titles("ID,Name,Description,Enabled,PluginReference=IMAGE"),
            plugins.OrderBy(plugin => plugin.Text("Name"), NaturalOrder.Instance).Select(plugin => new TemplateRow("*plugin.pluginContext")
            {
                ["ID"] = isWhole ? plugin.Text("Id") : GoText.ShortId(plugin.Text("Id")),
                ["Name"] = plugin.Text("Name"),
                ["Description"] = GoText.Ellipsis(plugin.Text("Config", "Description"), isWhole ? int.MaxValue : 45),
                ["Enabled"] = plugin.IsTrue("Enabled"),
                ["PluginReference"] = plugin.Text("PluginReference"),
            }));
        return 0;
    }
}
