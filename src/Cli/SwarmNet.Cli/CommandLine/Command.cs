namespace SwarmNet.Cli.CommandLine;

/// <summary>A command or a group of commands. Flags are declared only when the command is run or its help shown, which keeps starting cheap.</summary>
internal sealed record Command
{
    private readonly ArgumentCount? _arguments;

    /// <summary>Name and arguments, such as <c>ls [OPTIONS]</c>; <c>{0}</c> is the program's name in a further line.</summary>
    public required string Use { get; init; }

    public required string Short { get; init; }

    public string Long { get; init; } = "";

    /// <summary>Shown in help; <c>{0}</c> is the program's name.</summary>
    public string Example { get; init; } = "";

    /// <summary>Other names in the same group.</summary>
    public string[] Aliases { get; init; } = [];

    /// <summary>Whole paths without the program's name, for the "Aliases:" of help. Empty: made from <see cref="Aliases"/>.</summary>
    public string[] AliasPaths { get; init; } = [];

    /// <summary>By default, what <see cref="Use"/> shows.</summary>
    public ArgumentCount Arguments
    {
        get => _arguments ?? (Run is null ? ArgumentCount.Any : ArgumentCount.Of(Use));
        init => _arguments = value;
    }

    /// <summary>False: everything after the first argument belongs to the command inside the container.</summary>
    public bool Interspersed { get; init; } = true;

    /// <summary>Of a top-level command: its heading in <c>swarm --help</c>.</summary>
    public string Heading { get; init; } = "";

    public bool Hidden { get; init; }

    /// <summary>True: flags are not parsed here but by the command itself (the daemon, the lab).</summary>
    public bool RawArguments { get; init; }

    public Action<FlagSet>? Flags { get; init; }

    public Func<Invocation, int>? Run { get; init; }

    public Func<string[], CancellationToken, Task<int>>? RunAsync { get; init; }

    /// <summary>Names of objects that may stand as arguments, for shell completion.</summary>
    public Func<CliContext, IEnumerable<string>>? Complete { get; init; }

    /// <summary>The exit code for a wrong flag.</summary>
    public int UsageExitCode { get; init; } = 125;

    /// <summary>Of a group: what to use in the place of a command that it lacks; null if the name means nothing.</summary>
    public Func<string, string?>? Alternative { get; init; }

    /// <summary>Of the root: advice to print after an error. It gets the words after the global flags, and the error.</summary>
    public Func<CliContext, IReadOnlyList<string>, string, string?>? Hint { get; init; }

    /// <summary>The commands of a group. The group's own flags are passed on to them.</summary>
    public Command[] Commands { get; init; } = [];

    public string Name => Use.IndexOf(' ', StringComparison.Ordinal) is > 0 and var space ? Use[..space] : Use;

    public Command? Find(string name)
    {
        foreach (var command in Commands)
        {
            if (command.Name == name || Array.IndexOf(command.Aliases, name) >= 0)
            {
                return command;
            }
        }

        return null;
    }

    /// <summary>The same under another name.</summary>
    public Command As(string name, params string[] aliases) => new()
    {
        Use = name + Use[Name.Length..],
        Aliases = aliases,
        Short = Short,
        Arguments = Arguments,
        Flags = Flags,
        Run = Run,
        AliasPaths = AliasPaths,
        Complete = Complete,
    };

    /// <summary>The group with more commands.</summary>
    public Command With(params Command[] more) => this with { Commands = [.. Commands, .. more] };

    public FlagSet DeclareFlags()
    {
        var flags = new FlagSet();
        Flags?.Invoke(flags);
        return flags;
    }
}
