using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Deployments;

/// <summary>The leader stores a stack's deployment as one change, keeps its record, and can return the stack to an earlier one.</summary>
internal sealed class DeploymentsFeature : ManagerFeature
{
    public override IEnumerable<LabelDefinition> Labels => [KnownLabels.DeploymentHistory];

    public override IEnumerable<IReconciler> Reconcilers() => [new DeploymentKeeper()];
}
