using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Rebalancing;

/// <summary>Moves running tasks to where the scheduler would put them today, on request or when a node comes.</summary>
internal sealed class RebalancingFeature : ExplainingFeature
{
    private static readonly TimeSpan Forgotten = TimeSpan.FromDays(1);

    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("rebalance");

    public override void Prepare(ServiceSpec spec) => RebalanceRules.Check(spec);

    public override IEnumerable<IReconciler> Reconcilers() => [new Rebalancer()];

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        var name = service.Spec.Annotations.Name;
        return service.Rebalance switch
        {
            { State: RebalanceStatus.Types.State.Running } status => [new(name, $"rebalancing: {status.Message}") { IsNote = true }],
            { State: RebalanceStatus.Types.State.Stopped } status when now - status.StartedAt.ToDateTimeOffset() < Forgotten =>
                [new(name, $"rebalancing has stopped: {status.Message}", $"once the cause is fixed, run `swarm service rebalance {name}`") { IsNote = true }],
            _ => SharedHosts.Explain(view, service, now) is { } note ? [note] : [],
        };
    }
}
