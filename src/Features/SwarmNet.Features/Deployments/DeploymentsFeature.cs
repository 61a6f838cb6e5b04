using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Deployments;

/// <summary>The leader stores a stack's deployment as one change, keeps its record, and can return the stack to an earlier one.</summary>
internal sealed class DeploymentsFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => [KnownLabels.DeploymentHistory];

    public override IEnumerable<IReconciler> Reconcilers() => [new DeploymentKeeper()];

    public override IEnumerable<Reason> ExplainStacks(StoreView view) => DeploymentRecords.All(view).GroupBy(record => record.Stack)
        .Where(records => records.Any(record => record.Outcome != DeploymentRecord.Types.Outcome.Succeeded))
        .Select(records => new MixedRelease(new StackState(view, records.Key)).Explain()).OfType<Reason>();

    public override void Revise(StoreTransaction transaction, Service service) => ServiceRollback.KeepSecrets(transaction.View, service);

    public override IEnumerable<string> Warnings(RouteContext api, ApiTopic topic) =>
        topic is ApiTopic.Change { Before: Service before, After: Service after } ? ServiceRollback.Warnings(before, after) : [];

    internal override bool SkipsMonitor(StoreView view, Service service) =>
        StackState.NameOf(service.Spec) is { } stack && new StackState(view, stack).TrustsHealth(service);

    // A service that returns with its deployment is healthy, and must not lose the order of its updates to the default.
    internal override UpdateConfig? ConfiguresRollback(Service service) =>
        service is { UpdateStatus.IsReturn: true, Spec.Rollback: null } ? service.Spec.Update : null;
}
