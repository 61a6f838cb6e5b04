using SwarmNet.Manager.Extensions.Rebalancing;

namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddRebalancing(List<ManagerExtension> all) => all.Add(new RebalancingExtension());
}
