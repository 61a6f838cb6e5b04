using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Features.Rebalancing;

/// <summary><c>service rebalance</c>.</summary>
internal sealed class RebalancingFeature : CliFeature
{
    protected override Command Amend(string path, Command command) => path == "service" ? command.With(RebalanceCommand.Command) : command;
}
