using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Compose;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>What the verbs of <c>swarm project</c> have in common.</summary>
internal static class ProjectVerb
{
    /// <summary>A verb that also takes the group's flags, and completes the names of services.</summary>
    public static Command Make(string use, string summary, Action<FlagSet> declare, Func<Invocation, int> run) => new()
    {
        Use = use,
        Short = summary,
        Flags = flags =>
        {
            declare(flags);
            flags.Inherit(GroupFlags);
        },
        UsageExitCode = 1,
        Complete = ServicesHere,
        Run = invocation => invocation.Flags.IsSet("dry-run") && invocation.Command.Name != "up"
            ? throw new CliException("--dry-run works only with up: swarm project ps lists what this command would act on")
            : run(invocation),
    };

    /// <summary>The flags that say which project is meant.</summary>
    public static void FileFlags(FlagSet flags)
    {
        flags.AddList("env-file", "Read variables from this file instead of .env");
        flags.AddStrings("file,f", "Compose file, or \"-\" to read from stdin (default: found as Compose does)");
        flags.AddStrings("profile", "Include the services of this profile");
        flags.AddText("project-directory", "Where relative paths start (default: the folder of the first file)");
        flags.AddText("project-name,p", "Name of the project and its stack (default: as in Compose)");
    }

    public static void GroupFlags(FlagSet flags)
    {
        FileFlags(flags);
        flags.AddText("ansi", "When to redraw lines (\"auto\", \"always\", \"never\")", check: StackFlags.OneOf("auto", "always", "never"));
        flags.Bool("dry-run", "", "With up, show what would change, and change nothing but built images");
        flags.AddText(
            "progress", "Kind of progress output (\"auto\", \"tty\", \"plain\", \"quiet\")",
            check: StackFlags.OneOf("auto", "tty", "plain", "quiet"));
        flags.Refuse("all-resources", "create what no service uses with swarm network create or swarm volume create");
        flags.Refuse("version", "use swarm project version");
        flags.Tolerate("compatibility", "\"deploy\" always applies, and container_name gives a service another name");
        flags.Tolerate("no-ansi", "use --ansi never");
        flags.Tolerate("parallel", "set deploy.update_config.parallelism in the file", FlagKind.Int);
        flags.Tolerate("verbose", "use swarm --debug project");
    }

    /// <summary>The same command with its progress on standard error, where Compose has it.</summary>
    public static Invocation ForProgress(Invocation invocation, bool isQuiet = false)
    {
        var (ansi, progress) = (Setting(invocation, "ansi"), Setting(invocation, "progress"));
        var context = invocation.Context;
        var (stream, isTerminal) = IsOn(context.Environment("COMPOSE_STATUS_STDOUT"))
            ? (context.RawOut, context.OutputIsTerminal)
            : (context.RawError, context.ErrorIsTerminal);
        var mayRedraw = isTerminal || ansi == "always" || progress == "tty";
        var output = isQuiet || IsQuiet(invocation) ? TextWriter.Null : stream;
        return invocation with { Context = context.WithOutput(output, mayRedraw && ansi != "never" && progress != "plain") };
    }

    public static bool IsQuiet(Invocation invocation) => Setting(invocation, "progress") == "quiet";

    /// <summary>Reads each <c>NAME=VALUE</c>. A name alone is looked up, and left out if it is not set.</summary>
    public static IEnumerable<(string Name, string Value)> Variables(IEnumerable<string> texts, Func<string, string?> lookUp) =>
        from parts in texts.Select(text => text.Split('=', 2))
        let value = parts.Length > 1 ? parts[1] : lookUp(parts[0])
        where value is not null
        select (parts[0], value);

    /// <summary>A call of another command's code with other flags.</summary>
    public static Invocation Calling(this Invocation invocation, Action<FlagSet> declare, params IEnumerable<string> words)
    {
        var flags = new FlagSet();
        declare(flags);
        return invocation with { Flags = flags, Args = flags.Parse([.. words], interspersed: false) };
    }

    /// <summary>Whether a variable such as <c>COMPOSE_REMOVE_ORPHANS</c> is switched on.</summary>
    public static bool IsOn(string? value) => value is "y" or "Y" || BooleanText.Parse(value?.Trim().ToLowerInvariant() ?? "") == true;

    /// <summary>The services of the project in the working directory; none if there is no readable one.</summary>
    public static IEnumerable<string> ServicesHere(CliContext context)
    {
        try
        {
            var options = new ComposeOptions { Environment = context.Environment, HasComposeMeaning = true, SkipServiceEnvFiles = true };
            return ComposeProject.Load([], options).DeclaredServices;
        }
        catch (Exception error) when (error is ComposeException or IOException)
        {
            return [];
        }
    }

    private static string? Setting(Invocation invocation, string flag) => invocation.Flags.Changed(flag)
        ? invocation.Flags.Text(flag)
        : invocation.Context.Environment($"COMPOSE_{flag.ToUpperInvariant()}");
}
