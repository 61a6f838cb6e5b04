using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Extensions.Rebalancing;

/// <summary><c>service rebalance</c>.</summary>
internal sealed class RebalancingExtension : CliExtension
{
    protected override Command Amend(string path, Command command) => path == "service" ? command.With(RebalanceCommand.Command) : command;
}
