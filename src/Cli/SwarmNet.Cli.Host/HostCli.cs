using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Bench;
using SwarmNet.Cli.Features.Draining;
using SwarmNet.Cli.Lab;

namespace SwarmNet.Cli;

/// <summary>The command table of the <c>swarm</c> file: the client's, with the host's commands.</summary>
internal static class HostCli
{
    public static Command Root => SwarmCli.RootWith(Commands);

    public static HostCommands Commands => new(
        ShutdownFlag.AddTo(DaemonCommand.Command), LabCommand.Command, MigrateCommand.Command, LoadCommands.Server, LoadCommands.Client);
}
