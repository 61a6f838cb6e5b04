using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Makes the anonymous volumes of a service belong to its slots. A task gets new ones, as in Docker. Once one holds data by the
/// <see cref="MountRules"/>, the leader records its name, later tasks of the slot mount it, and it is a volume like any that has a name
/// for each slot. The slots of a global service are its nodes, so its volumes never move.
/// </summary>
internal sealed class SlotVolumesFeature : DaemonFeature, IDeploymentHook
{
    public override IEnumerable<IReconciler> Reconcilers() => [new RunningTaskAdopter(), new SlotVolumeRetirer()];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) =>
        [new SlotVolumeNode(host, TimeProvider.System), new ProjectVolumeWatch(host, TimeProvider.System)];

    public override void Prepare(ServiceSpec spec)
    {
        if (spec.Task?.Container?.Mounts.Count(SlotVolumeRules.IsAnonymous) > SlotVolumeRules.MaxPerTask
            && VolumePolicy.LabelOf(spec.Annotations) != PolicyKind.Anywhere && spec is { ReplicatedJob: null, GlobalJob: null })
        {
            throw new FormatException(SlotVolumeNode.LimitText);
        }
    }

    public override void CheckChange(StoreView view, Google.Protobuf.IMessage? before, Google.Protobuf.IMessage? after)
    {
        if (after is Service service)
        {
            SlotChanges.Check(view, (before as Service)?.Spec, service);
        }
    }

    public override IEnumerable<string> Warnings(RouteContext api, ApiTopic topic) => topic switch
    {
        ApiTopic.Change { Before: Service before, After: Service after } change => SlotChanges.WarnOfUpdate(change.Later, before, after),
        ApiTopic.Change { Before: Service removed, After: null } change => SlotChanges.WarnOfRemoval(change.Earlier, removed),
        _ => [],
    };

    public override Manager.Scheduler.NodeNeed? Requires(StoreView view, SwarmTask task) =>
        task.HasSlotVolumes() ? new("anonymous volumes that outlast their task") : null;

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

    internal override void PrepareTask(StoreView view, Service service, SwarmTask task)
    {
        task.SlotVolumes = SlotVolumeRecords.ForNextTask(view, service, SlotKey.Of(task));
        task.ProtectsVolumes = VolumeUse.NamesOf(service.Spec).Any() && VolumePolicy.Of(view, service.Spec).Stays;
    }

    internal override void TakeStatus(StoreTransaction transaction, string taskId, TaskStatus status)
    {
        if (status.WrittenVolumes.Count > 0)
        {
            FirstWrites.Take(transaction, taskId, status);
        }
    }

    /// <summary>Nobody has asked for two tasks on one anonymous volume, and that would ruin a database.</summary>
    internal override bool StopsFirst(StoreView view, Service service, SwarmTask task) =>
        SlotChanges.InheritedData(view, service, task).Any();

    /// <summary>The leader declares a task ended when its node stops meeting its constraints. It may write until it has stopped.</summary>
    internal override DateTimeOffset? DelaysStart(StoreView view, SwarmTask task, DateTimeOffset now)
    {
        if (task.SlotVolumes is null)
        {
            return null;
        }

        var stoppedBy = view.TasksOfSlot(SlotKey.Of(task))
            .Where(old => ConstraintEnforcer.HasRejected(old) && old.Lineage?.RunningSince is not null && HasAnonymousVolumes(view, old))
            .Max(old => (DateTimeOffset?)old.StateTime() + SlotRestarter.UnreportedStopTime(view, old));
        return stoppedBy > now ? stoppedBy : null;
    }

    private static bool HasAnonymousVolumes(StoreView view, SwarmTask task) =>
        task.HasSlotVolumes() || view.Nodes.Get(task.NodeId)?.AnonymousVolumes.Any(volume => volume.ServiceId == task.ServiceId) == true;
}
