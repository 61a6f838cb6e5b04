using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli;

/// <summary>The command table of this program when it is started under the name <c>docker</c>.</summary>
internal static class DockerCli
{
    public const string Name = "docker";

    /// <summary>The Docker release that introduced <see cref="Client.EngineClient.NewestApiVersion"/>. Scripts compare it.</summary>
    public const string Version = "28.2.0";

    // Top-level commands that mean the same under both names. All other names stay free for Docker's meaning and for plugins.
    private static readonly string[] s_shared =
    [
        "build", "completion", "config", "container", "context", "events", "history", "image", "images", "import", "info", "inspect",
        "load", "login", "logout", "network", "node", "plugin", "ps", "pull", "push", "rmi", "save", "search", "secret", "service",
        "stack", "swarm", "system", "tag", "version", "volume",
    ];

    public static Command Root
    {
        get
        {
            var swarm = SwarmCli.Root;
            var containers = swarm.Find("container")!;
            string[] shortcuts = [.. ContainerCommands.Both.Select(command => command.Name), "top", "update"];
            return new()
            {
                Use = Name,
                Short = "Docker's command line, provided by SwarmNet. Run 'swarm --help' for SwarmNet's own commands.",
                Flags = flags =>
                {
                    swarm.Flags!(flags);
                    flags.AddText("log-level,l", "Logging level of the client and its plugins", "info", CheckLogLevel);
                },
                Commands =
                [
                    .. swarm.Commands.Where(command => s_shared.Contains(command.Name))
                        .Select(command => WithDockerDefaults(command, command.Name)),
                    .. containers.Commands.Where(command => shortcuts.Contains(command.Name)),
                    BuilderCommands.Group.With([.. swarm.Commands.Where(command => command.Name == "build")]),
                    CompletionCommands.Complete(() => Root),
                ],
            };
        }
    }

    /// <summary>For a command that only <c>swarm</c> has, a sentence that says so; otherwise null.</summary>
    public static string? Hint(string command) =>
        command == "compose" ? "\n\nThe Compose plugin is not installed. To run Compose's commands on the swarm, use 'swarm project'."
        : SwarmCli.Root.Find("swarm")!.Find(command) is not null ? $"\n\nDid you mean 'docker swarm {command}'?"
        : SwarmCli.Root.Find(command) is { Hidden: false } ? $"\n\nDid you mean 'swarm {command}'?"
        : null;

    /// <summary>Docker does not wait for stacks or drains, and a deployment sets the replicas that the files state.</summary>
    private static Command WithDockerDefaults(Command command, string path) => path switch
    {
        "stack" or "node" =>
            command with { Commands = [.. command.Commands.Select(child => WithDockerDefaults(child, $"{path} {child.Name}"))] },
        "stack deploy" => SwitchedOn(command, "detach", "reset-scale"),
        "stack plan" => SwitchedOn(command, "reset-scale"),
        "stack rm" or "node update" => SwitchedOn(command, "detach"),
        _ => command,
    };

    private static Command SwitchedOn(Command command, params string[] names) => command with
    {
        Flags = flags =>
        {
            foreach (var flag in command.DeclareFlags().All)
            {
                flags.Add(names.Contains(flag.Name) ? flag with { Default = "true", Usage = $"{flag.Usage} (default true)" } : flag);
            }
        },
    };

    private static void CheckLogLevel(string level)
    {
        if (level.ToUpperInvariant() is not ("TRACE" or "DEBUG" or "INFO" or "WARN" or "WARNING" or "ERROR" or "FATAL" or "PANIC"))
        {
            throw new FormatException("use debug, info, warn, error or fatal");
        }
    }
}
