namespace SwarmNet.Features.Deployments;

/// <summary>A feature that must see a deployment, a rollback or a restore as a whole.</summary>
internal interface IDeploymentHook
{
    /// <summary>Called once the transaction has all services of the order, also those that do not change.</summary>
    void Complete(StoreTransaction transaction, StackState before, DeploymentOrder order);
}
