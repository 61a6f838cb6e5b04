using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Extensions.Rebalancing;

/// <summary><c>service rebalance</c> and <c>--rebalance</c>.</summary>
internal sealed class RebalancingExtension : CliExtension
{
    public override IEnumerable<LabelFlag> ServiceFlags => [new("rebalance", "string", "Whether tasks move to a node that joins or comes back (\"on-join\", \"off\")")];

    public override IEnumerable<LabelFlag> SwarmFlags => ServiceFlags;

    protected override Command Amend(string path, Command command) => path == "service" ? command.With(RebalanceCommand.Command) : command;
}
