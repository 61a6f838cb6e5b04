using System.Text;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Bench;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Commands.StackBackups;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Commands.Why;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Systems;
using SwarmNet.Cli.Top;

namespace SwarmNet.Cli;

/// <summary>The command line: what commands there are, and the process's streams for them.</summary>
internal static class SwarmCli
{
    /// <summary>The commands of the client.</summary>
    public static Command Root => RootWith(HostCommands.Refused);

    public static Command RootWith(HostCommands host) => CliFeature.AmendAll(CoreWith(host));

    /// <summary>Every top-level command. A new one is registered here and nowhere else.</summary>
    public static Command CoreWith(HostCommands host) => new()
    {
        Use = "swarm",
        Short = "Docker-compatible swarm of containers, on .NET",
        Long = "A swarm of hosts that run containers: daemon, command line, and lab.\n\n"
            + "Commands have Docker's names and flags. The swarm commands also work\nwithout the word swarm: \"swarm init\" is \"docker swarm init\".",
        Example = "{0} daemon &\n{0} init --advertise-addr 10.0.0.1\n{0} service create --name web --replicas 3 --publish 8080:80 busybox httpd -f -p 80\n"
            + "{0} service ps web",
        Flags = GlobalFlags,
        Hint = ProjectCommands.HintFor,
        Commands =
        [
            .. Under(
                "Cluster",
                [
                    .. SwarmCommands.All, new Command { Use = "swarm", Short = "Manage Swarm", Commands = SwarmCommands.All },
                    NodeCommands.Group, SwarmBackupCommands.Backup, SwarmBackupCommands.Restore, host.Migrate,
                ]),
            .. Under(
                "Application",
                ProjectCommands.Up, ProjectCommands.Down, ProjectCommands.Group,
                StackCommands.GroupWith(StackBackupCommands.Backup, StackBackupCommands.Restore, RollbackSource.Command),
                ServiceCommands.Group, SecretCommands.SecretGroup, SecretCommands.ConfigGroup, NetworkCommands.Group, VolumeCommands.Group),
            .. Under(
                "Troubleshooting",
                WhyCommand.Command, DoctorCommand.Command, TopCommand.Command, Ui.UiCommand.Command, BenchCommands.GroupWith(host),
                SystemCommands.Events, SystemCommands.Inspect),
            .. Under("Access", AccessCommands.Group, AuditCommand.Command, ContextCommands.Group),
            .. Under("Container", [ContainerCommands.Group, ContainerCommands.Ps, .. ContainerCommands.Both]),
            .. Under(
                "Image",
                ImageCommands.Group, ImageCommands.Images, ImageBuild.Command, ImageCommands.Load, ImageCommands.Import, ImageCommands.Pull,
                ImageTransfer.Push, ImageTransfer.Save, ImageUpkeep.History, ImageCommands.Tag, ImageCommands.RemoveImage,
                ImageSearch.Command, RegistryCommands.Login, RegistryCommands.Logout),

            // Commands that parse their own arguments and live long (the lab) set RawArguments and RunAsync.
            .. Under(
                "Host",
                host.Daemon, SystemCommands.Group, SystemCommands.Info, SystemCommands.Version, ClusterPrune.Command,
                EnginePluginCommands.Group, host.Lab, CompletionCommands.Completion),
            CompletionCommands.Complete(() => RootWith(host)),
            ManPages.Command(() => RootWith(host)),
        ],
    };

    public static async Task<int> RunAsync(string[] args, Func<Command> root)
    {
        EnsureHome();
        using var terminal = TerminalMode.ForOutput();
        using var output = new StreamWriter(new StandardOutput(1), new UTF8Encoding(false), 16 * 1024) { NewLine = "\n" };
        using var messages = new StandardOutput(2) { IsForMessages = true };
        using var error = new StreamWriter(messages, new UTF8Encoding(false)) { AutoFlush = true, NewLine = "\n" };
        var outputIsTerminal = !Console.IsOutputRedirected;
        var startedAs = StartedAs();
        var isDocker = Path.GetFileName(startedAs) == DockerCli.Name;
        using var context = new CliContext
        {
            ProgramName = isDocker ? DockerCli.Name : "swarm",
            IsDocker = isDocker,
            StartedAs = startedAs,
            Out = output,
            Error = error,
            OpenInput = OpenInput,
            OpenOutput = toError => new StandardOutput(toError ? 2 : 1),
            Environment = Environment.GetEnvironmentVariable,
            OutputIsTerminal = outputIsTerminal,
            ErrorIsTerminal = !Console.IsErrorRedirected,
            InputIsTerminal = !Console.IsInputRedirected,
            Width = Terminal.Current.Size.Columns is > 0 and var columns ? columns : 80,
        };
        return await new CommandRunner(context, isDocker ? DockerCli.Root : root()).RunAsync(args, CancellationToken.None);
    }

    private static Stream OpenInput()
    {
        if (Terminal.Current.WasClosed(0))
        {
            return Stream.Null;
        }

        return Console.IsInputRedirected ? Console.OpenStandardInput() : Terminal.Current.OpenInput();
    }

    private static IEnumerable<Command> Under(string heading, params Command[] commands) =>
        commands.Select(command => command with { Heading = heading });

    /// <summary>
    /// .NET looks for certificate stores in the home directory at every TLS handshake, and fails for a user who has neither <c>HOME</c>
    /// nor a passwd entry: systemd's dynamic users on a minimal host, or any <c>--user</c> of a container.
    /// </summary>
    private static void EnsureHome()
    {
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable("HOME")) && Environment.UserName.Length == 0)
        {
            Environment.SetEnvironmentVariable("HOME", "/");
        }
    }

    /// <summary>The real argv[0]. Where the program is not native, the runtime reports the assembly's path in its place.</summary>
    private static string StartedAs()
    {
        const string CommandLine = "/proc/self/cmdline";
        if (!OperatingSystem.IsLinux())
        {
            return Environment.ProcessPath ?? "swarm";
        }

        var name = File.Exists(CommandLine) ? File.ReadAllText(CommandLine).Split('\0')[0] : Environment.GetCommandLineArgs()[0];
        return name.Length > 0 ? name : "swarm";
    }

    private static void GlobalFlags(FlagSet flags)
    {
        flags.Bool("debug", "D", "Enable debug mode");
        EngineChoice.AddFlags(flags);
        flags.Bool("version", "v", "Print version information and quit");
    }
}
