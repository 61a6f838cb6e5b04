using SwarmNet.Features.Deployments;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Makes the anonymous volumes of a replicated service belong to its slots. A task gets new ones, as in Docker. Once it has written to
/// one, the leader records its name, later tasks of the slot mount it, and it is a volume like any that has a name for each slot.
/// </summary>
internal sealed class SlotVolumesFeature : DaemonFeature, IWrittenVolumesHook, IDeploymentHook
{
    public override IEnumerable<IReconciler> Reconcilers() => [new RunningTaskAdopter(), new SlotVolumeRemover()];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) => [new SlotVolumeNode(host, TimeProvider.System)];

    public override (uint Level, string Name)? Requires(StoreView view, SwarmTask task) =>
        task.HasSlotVolumes() ? (FeatureLevel.SafeDefaults, "anonymous volumes that outlast their task") : null;

    public void TakeWrittenVolumes(StoreTransaction transaction, string taskId) => FirstWrites.Take(transaction, taskId);

    /// <summary>A service that a deployment or a restore only creates again has not been removed by anybody.</summary>
    public void Complete(StoreTransaction transaction, StackState before, DeploymentOrder order)
    {
        foreach (var name in order.Recreated)
        {
            if (before.Find(name) is not { } old || transaction.View.Services.FindByName(name) is not { } service || service.Id == old.Id)
            {
                continue;
            }

            foreach (var secret in SlotVolumeRecords.OfService(transaction.View, old.Id).ToList())
            {
                transaction.Remove(secret);
                SlotVolumeRecords.Put(transaction, new SlotVolumeRecord(secret.SlotVolumes) { ServiceId = service.Id });
            }
        }
    }

    internal override void PrepareTask(StoreView view, Service service, SwarmTask task) =>
        task.SlotVolumes = SlotVolumeRecords.ForNextTask(view, service, task.Slot);
}
