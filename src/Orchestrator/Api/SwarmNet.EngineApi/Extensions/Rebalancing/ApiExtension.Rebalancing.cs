using SwarmNet.EngineApi.Extensions.Rebalancing;

namespace SwarmNet.EngineApi.Extensions;

internal abstract partial class ApiExtension
{
    static partial void AddRebalancing(List<ApiExtension> all) => all.Add(new RebalanceRoutes());
}
