using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Features.Draining;

/// <summary>No request is lost when a task, or a host, stops.</summary>
internal sealed class DrainingFeature : CliFeature
{
    protected override Command Amend(string path, Command command) => path == "daemon" ? ShutdownFlag.AddTo(command) : command;
}
