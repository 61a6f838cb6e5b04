using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli;

/// <summary>The commands that act on the host itself. Only the <c>swarm</c> file for Linux has them.</summary>
internal sealed record HostCommands(Command Daemon, Command Lab, Command Migrate, Command BenchServer, Command BenchClient)
{
    /// <summary>What the client has in their place.</summary>
    public static HostCommands Refused =>
        new(Refusal("daemon"), Refusal("lab"), Refusal("migrate"), Refusal("bench server"), Refusal("bench client"));

    private static Command Refusal(string path) => new()
    {
        Use = path.Split(' ')[^1],
        Short = "Needs Linux and the swarmnet package",
        RawArguments = true,
        RunAsync = (_, _) =>
            throw new CliException($"swarm {path} needs Linux, and this is only the client: run it on a host with the swarmnet package"),
    };
}
