using SwarmNet.Manager.NewNodes;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Rejects tasks whose node, after a change of the node, no longer meets the constraints of their service or has too little for their
/// reservations; the orchestrator then replaces them (SwarmKit <c>orchestrator/constraintenforcer</c>). So it does with tasks on
/// overlay networks whose node has lost its address: the requests that are balanced to them would be lost.
/// </summary>
internal sealed class ConstraintEnforcer : QueueReconciler
{
    private const string RejectedMessage = "task rejected by constraint enforcer";

    public static bool HasRejected(SwarmTask task) => task.Status is { State: TaskState.Rejected, Message: RejectedMessage };

    public override bool Wants(in StoreEvent change) => change is { Before: Node before, After: Node after }
        && (!Equals(before.Spec, after.Spec) || !Equals(before.Description, after.Description)
            || before.Role != after.Role || before.Status?.Addr != after.Status?.Addr
            || AdmissionRules.IsCutOff(before) != AdmissionRules.IsCutOff(after));

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((Node)change.After!).Id, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => view.Nodes.All.Select(node => node.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        foreach (var task in FindOffenders(view, id))
        {
            batch.ChangeTask(task.Id, current => current.NodeId == id && IsBound(current), Reject);
        }
    }

    // A task of a global service that still waits for its node is the scheduler's to judge, not to be rejected.
    private static bool IsBound(SwarmTask task) =>
        task.DesiredState is >= TaskState.Assigned and <= TaskState.Complete
        && task.Status.State is >= TaskState.Assigned and < TaskState.Complete;

    private static IEnumerable<SwarmTask> FindOffenders(StoreView view, string nodeId)
    {
        if (view.Nodes.Get(nodeId) is not { } node || (node.Spec?.Availability ?? NodeAvailability.Active) != NodeAvailability.Active)
        {
            yield break;
        }

        // Reservations are added up again in store order: what no longer fits has to go.
        var resources = new NodeInfo(node);
        foreach (var task in view.TasksOfNode(nodeId).Where(IsBound))
        {
            var service = view.Services.Get(task.ServiceId);
            var isAllowed = DirtyCheck.IsPlacementKept(service?.Spec.Task ?? task.Spec, node)
                || (service is { UpdateStatus: not null } && UpdateRoom.AwaitsUpdate(service, task, node));
            if (isAllowed && !IsStranded(task, node) && HasRoom(resources, task))
            {
                resources.Set(task);
            }
            else
            {
                yield return task;
            }
        }
    }

    private static bool IsStranded(SwarmTask task, Node node) => AdmissionRules.IsCutOff(node) && AdmissionRules.Concerns(task);

    private static bool HasRoom(NodeInfo resources, SwarmTask task) =>
        task.Spec.Resources?.Reservations is not { } wanted
        || (wanted.NanoCpus <= resources.AvailableNanoCpus
            && wanted.MemoryBytes <= resources.AvailableMemoryBytes
            && resources.Generic.TryPick(resources.Node, wanted.Generic) is not null);

    private static void Reject(SwarmTask task, StoreTransaction transaction)
    {
        task.Status.State = TaskState.Rejected;
        task.Status.Message = RejectedMessage;
        task.Status.Err = transaction.View.Nodes.Get(task.NodeId) is { } node && IsStranded(task, node)
            ? "assigned node has lost its address"
            : "assigned node no longer meets constraints";
        task.Status.Timestamp = task.Status.AppliedAt = transaction.Now;
    }
}
