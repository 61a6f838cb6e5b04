using Google.Protobuf;
using SwarmNet.Manager.Upgrades;

namespace SwarmNet.Features.Deployments;

/// <summary>Deploys a stack or rolls it back for one caller. Each is one transaction, so it happens as a whole or not at all.</summary>
/// <param name="store">The leader's store.</param>
/// <param name="author">The caller's name.</param>
/// <param name="admission">The rules of the caller's role; null for an admin.</param>
internal sealed class Deployer(ClusterStore store, string author, Admission? admission)
{
    /// <summary>Makes the IDs of new services; a simulation gives its own.</summary>
    public Func<string> NewId { get; init; } = Identifiers.New;

    public Task<DeploymentResult> DeployAsync(string stack, DeploymentOrder order, DeploymentTurn turn, CancellationToken cancellationToken)
    {
        var control = new ControlApi(store);
        var completed = order.Services.Select(service => service.Spec is null ? service
            : service with { Spec = control.Completed(service.Spec, store.View.Services.FindByName(service.Name)?.Spec) });
        order = order with { Services = [.. completed] };
        return CommitAsync(stack, (_, _) => order, turn, cancellationToken);
    }

    public Task<DeploymentResult> RollBackAsync(
        string stack, StackRollback rollback, DeploymentTurn turn, CancellationToken cancellationToken) =>
        CommitAsync(stack, rollback.Plan, turn, cancellationToken);

    public Task<DeploymentResult> RotateAsync(
        string stack, StackRotation rotation, DeploymentTurn turn, CancellationToken cancellationToken) =>
        CommitAsync(stack, rotation.Plan, turn, cancellationToken);

    /// <summary>Notes that the client of a rollback has seen it end.</summary>
    public Task ConfirmAsync(string stack, ulong number, CancellationToken cancellationToken) => new ControlApi(store).WriteAsync(
        transaction =>
        {
            var record = DeploymentRecords.Of(transaction.View, stack).Find(one => one.Number == number) ?? new();
            if (record.IsUnconfirmed)
            {
                DeploymentRecords.Put(transaction, new(record) { IsUnconfirmed = false });
            }

            return record;
        },
        cancellationToken);

    private async Task<DeploymentResult> CommitAsync(
        string name, Func<StackState, DateTimeOffset, DeploymentOrder> plan, DeploymentTurn turn, CancellationToken cancellationToken)
    {
        var control = new ControlApi(store) { NewId = NewId, Admission = Admit };
        DeploymentResult? result = null;
        await control.WriteAsync(
            transaction =>
            {
                var stack = new StackState(transaction.View, name);
                var order = plan(stack, transaction.Now.ToDateTimeOffset());
                result = new DeploymentCommit(transaction, control, stack, order).Run(author, turn);
                return result.Record;
            },
            cancellationToken);
        return result!;
    }

    // The record is the leader's own. The caller's role judges each service.
    private void Admit(StoreView view, IMessage? before, IMessage? after)
    {
        if ((before ?? after) is not Secret { Deployment: not null })
        {
            admission?.Invoke(view, before, after);
        }
    }
}
