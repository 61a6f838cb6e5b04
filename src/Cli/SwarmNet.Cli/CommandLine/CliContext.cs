using System.Runtime.InteropServices;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli.CommandLine;

/// <summary>What a command may touch outside itself: streams, environment, clock, terminal, engine.</summary>
internal sealed class CliContext : IDisposable
{
    private EngineClient? _client;

    public string ProgramName { get; init; } = "swarm";

    /// <summary>Whether the program was started under the name <c>docker</c>, where it has Docker's defaults and version.</summary>
    public bool IsDocker { get; init; }

    /// <summary>The name or path by which a plugin can start this program again.</summary>
    public string StartedAs { get; init; } = "swarm";

    /// <summary>Standard output as text, with control characters escaped.</summary>
    public required TextWriter Out { get; init => field = new PrintableWriter(value); }

    /// <summary>Standard error, likewise.</summary>
    public required TextWriter Error { get; init => field = new PrintableWriter(value); }

    /// <summary><see cref="Out"/> without the escaping, for the program's own escape sequences.</summary>
    public TextWriter RawOut => ((PrintableWriter)Out).Raw;

    /// <summary><see cref="Error"/>, likewise.</summary>
    public TextWriter RawError => ((PrintableWriter)Error).Raw;

    /// <summary>Whether <c>--debug</c> was given.</summary>
    public bool IsDebug { get; private set; }

    /// <summary>Standard input as bytes; opened on first use.</summary>
    public required Func<Stream> OpenInput { get; init; }

    /// <summary>Standard output and error as bytes, for logs that need not be text. Flush <see cref="Out"/> first.</summary>
    public required Func<bool, Stream> OpenOutput { get; init; }

    public required Func<string, string?> Environment { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Columns for help and for the progress display.</summary>
    public int Width { get; init; } = 80;

    public bool OutputIsTerminal { get; init; }

    public bool ErrorIsTerminal { get; init; }

    public bool InputIsTerminal { get; init; }

    /// <summary>Which engine is meant. Known once the global flags are read.</summary>
    public EngineChoice EngineChoice { get; private set; } = null!;

    /// <summary>The client, made on first use unless one is given.</summary>
    public EngineClient Client
    {
        get => _client ??= new EngineClient(EngineChoice.Find(), NullIfEmpty(Environment("DOCKER_API_VERSION")))
        {
            AdvisesSwarm = ProgramName == "swarm",
        };
        init => _client = value;
    }

    /// <summary>Runs a wait; SIGINT cancels it instead of ending the program.</summary>
    public Func<CancellationTokenSource, IDisposable> CatchInterrupt { get; init; } = source =>
        PosixSignalRegistration.Create(PosixSignal.SIGINT, signal =>
        {
            signal.Cancel = true;
            source.Cancel();
        });

    public int? ApplyGlobalFlags(FlagSet flags)
    {
        EngineChoice = new EngineChoice(flags, Environment, IsDocker);
        IsDebug = flags.IsSet("debug") || (flags.Changed("log-level") && flags.Text("log-level") is "debug" or "trace");
        if (flags.IsSet("version"))
        {
            Out.WriteLine($"{(IsDocker ? "Docker" : ProgramName)} version {ClientInfo.Version(this)}, build {BuildInfo.Commit}");
            return 0;
        }

        return null;
    }

    /// <summary>The same with another standard output for text. This context goes on owning the client.</summary>
    public CliContext WithOutput(TextWriter output, bool isTerminal) => new()
    {
        Out = output,
        OutputIsTerminal = isTerminal,
        ProgramName = ProgramName,
        Error = RawError,
        OpenInput = OpenInput,
        OpenOutput = OpenOutput,
        Environment = Environment,
        Time = Time,
        Width = Width,
        EngineChoice = EngineChoice,
        Client = Client,
        CatchInterrupt = CatchInterrupt,
    };

    public void Flush()
    {
        Out.Flush();
        Error.Flush();
    }

    public void Dispose() => _client?.Dispose();

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;
}
