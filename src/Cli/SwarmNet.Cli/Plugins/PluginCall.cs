using System.ComponentModel;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Systems;

namespace SwarmNet.Cli.Plugins;

/// <summary>A command line that a <see cref="CliPlugin"/> handles.</summary>
/// <param name="Path">The plugin's program.</param>
/// <param name="Arguments">The global flags, the plugin's name and its arguments.</param>
/// <param name="Variables">What is added to the environment.</param>
internal sealed record PluginCall(string Path, string[] Arguments, Dictionary<string, string> Variables)
{
    /// <summary>Null if the command is built in, or no plugin has its name.</summary>
    /// <param name="context">Has the settings and the environment.</param>
    /// <param name="root">The built-in commands.</param>
    /// <param name="globalFlags">The arguments before the command.</param>
    /// <param name="command">The command and its arguments.</param>
    public static PluginCall? For(CliContext context, Command root, string[] globalFlags, string[] command)
    {
        command = command is ["help", var topic, .. var more] ? [topic, .. more, "--help"] : command;
        var forwarded = context.IsDocker ? ToBuildx(context, command) : null;
        command = forwarded ?? command;
        if (root.Find(command[0]) is not null)
        {
            return null;
        }

        if (CliPlugin.Find(context, command[0]) is not { } plugin)
        {
            return forwarded is null ? null : throw new CliException("this command needs the buildx plugin: install docker-buildx");
        }

        if (plugin.Error is not null)
        {
            throw new CliException($"the plugin {plugin.Path} is not valid: {plugin.Error}\nReinstall or remove it.");
        }

        // A plugin reaches the engine by running this program's "system dial-stdio" with the same global flags.
        var variables = new Dictionary<string, string> { ["DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND"] = context.StartedAs };

        // buildx also dials the default context by itself, and would otherwise find another engine than this program does.
        if (context.EngineChoice.Context == EngineChoice.DefaultContext)
        {
            variables["DOCKER_HOST"] = context.EngineChoice.DefaultHost().ToString();
        }

        return new(plugin.Path, [.. globalFlags, .. command], variables);
    }

    /// <inheritdoc cref="Signals.HandOver"/>
    public int Exec()
    {
        try
        {
            return Signals.HandOver(Path, Arguments, Variables);
        }
        catch (Win32Exception error)
        {
            throw new CliException($"the plugin {Path} cannot be started: {error.Message}");
        }
    }

    /// <summary>
    /// Docker hands every build to buildx. Here only builds that name a builder go there, so that a plain one needs no BuildKit.
    /// </summary>
    private static string[]? ToBuildx(CliContext context, string[] command)
    {
        var namesBuilder = context.Environment("BUILDX_BUILDER") is { Length: > 0 }
            || command.Any(word => word.Split('=')[0] == "--builder");
        return command switch
        {
            ["bake", ..] => ["buildx", .. command],
            ["build", ..] when namesBuilder => ["buildx", .. command],
            ["image", "build", ..] when namesBuilder => ["buildx", .. command[1..]],
            ["builder", "build" or "prune", ..] when !namesBuilder => null,
            ["builder", [not '-', ..], ..] => ["buildx", .. command[1..]],
            _ => null,
        };
    }
}
