using SwarmNet.Cli.Extensions.Rebalancing;

namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddRebalancing(List<CliExtension> all) => all.Add(new RebalancingExtension());
}
