using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Scheduler;

/// <summary>The label of a service, or of the swarm, that names a <see cref="Strategy"/>. A change of it moves no task.</summary>
internal static class StrategyLabel
{
    public const string Name = "swarmnet.strategy";

    /// <summary>The service's, else the swarm's, else spread.</summary>
    public static Strategy Of(StoreView view, string serviceId) =>
        (view.Services.Get(serviceId)?.Spec.Annotations?.Labels.GetValueOrDefault(Name) ?? view.Cluster?.Spec?.Annotations?.Labels.GetValueOrDefault(Name)) switch
        {
            "binpack" => Strategy.Binpack,
            "random" => Strategy.Random,
            _ => Strategy.Spread,
        };
}
