using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Allocator;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager;

/// <summary>
/// A manager's part of something that Docker's swarm does not have. It keeps no state. The daemon lists the features, and every
/// <see cref="StoreView"/> carries that list. A hook refuses a change with a <see cref="Control.ControlException"/> or a
/// <see cref="FormatException"/>.
/// </summary>
public abstract class ManagerFeature
{
    /// <summary>The labels that only this feature honours. A daemon without it refuses them.</summary>
    public virtual IEnumerable<LabelDefinition> Labels => [];

    /// <summary>The paths of the feature's gRPC methods that any node may call. Nobody may call a method that is not listed.</summary>
    public virtual IEnumerable<string> NodeCalls => [];

    /// <summary>The paths of those that only managers may call.</summary>
    public virtual IEnumerable<string> ManagerCalls => [];

    /// <summary>Checks what the registry of labels cannot, and writes what the feature's labels say into the fields.</summary>
    public virtual void Prepare(ServiceSpec spec)
    {
    }

    /// <inheritdoc cref="Prepare(ServiceSpec)"/>
    public virtual void Prepare(Cluster cluster)
    {
    }

    /// <summary>Refuses a specification that does not fit the other objects of the swarm.</summary>
    public virtual void Check(StoreView view, ServiceSpec spec)
    {
    }

    /// <inheritdoc cref="Check(StoreView, ServiceSpec)"/>
    public virtual void Check(StoreView view, NetworkSpec spec)
    {
    }

    /// <summary>Refuses a change that the API is about to store. Null stands for an object that is new, or removed.</summary>
    public virtual void CheckChange(StoreView view, Google.Protobuf.IMessage? before, Google.Protobuf.IMessage? after)
    {
    }

    /// <summary>Called in the transaction that gives a service a specification. It may still change the service, or refuse.</summary>
    /// <param name="transaction">Its view has the service as it was, if it was.</param>
    /// <param name="service">What is about to be stored.</param>
    public virtual void Revise(StoreTransaction transaction, Service service)
    {
    }

    /// <summary>The role that a join token of its own gives now; else null. Unauthenticated clients choose that text.</summary>
    public virtual NodeRole? RoleOfToken(string token, Cluster cluster, DateTimeOffset now) => null;

    /// <summary>Refuses a host with a valid token by an <see cref="Grpc.Core.RpcException"/>, before it gets a certificate.</summary>
    public virtual void CheckJoin(StoreView view, IssueNodeCertificateRequest request, System.Net.IPAddress caller)
    {
    }

    /// <summary>Called in the transaction that makes a node, which it may still change. The token is valid, and may be anybody's.</summary>
    public virtual void Join(StoreTransaction transaction, string token, Node node)
    {
    }

    /// <summary>How long a task that is told to stop may take, by what its service asks for, until it gets its signal.</summary>
    public virtual TimeSpan TimeBeforeSignal(SwarmTask task) => TimeSpan.Zero;

    /// <summary>
    /// The time before which no other task may start in the slot of this unfinished one, whatever became of its node; or null.
    /// </summary>
    public virtual DateTimeOffset? HoldsSlotUntil(StoreView view, SwarmTask task, DateTimeOffset now) => null;

    /// <summary>Adds to a task that the orchestrator has just made. Its specification is still the service's own object.</summary>
    internal virtual void PrepareTask(StoreView view, Service service, SwarmTask task)
    {
    }

    /// <summary>Whether a new task gets the ingress network after its own networks, instead of before them.</summary>
    internal virtual bool AttachesIngressLast(SwarmTask task) => false;

    /// <summary>Whether a task may get a particular address that it asks for, if that is free.</summary>
    internal virtual bool MayTakeAddress(StoreView view, SwarmTask task, Network network, System.Net.IPAddress address) => true;

    /// <summary>Whether a task is about to be told to stop, so that a task which wants its address should wait for that.</summary>
    internal virtual bool IsGivingAddressUp(StoreView view, SwarmTask holder, System.Net.IPAddress address) => false;

    /// <summary>Why an update that has failed must pause instead of rolling back, as a clause; null if it may roll back.</summary>
    internal virtual string? ForbidsRollback(Service service) => null;

    /// <summary>The slots that scaling down removes only after all others, the most valuable one first.</summary>
    internal virtual IEnumerable<ulong> KeepsSlots(StoreView view, Service service) => [];

    /// <summary>Whether a pending task can run only on a node that is away. An update then goes on with the other slots.</summary>
    internal virtual bool AwaitsLostNode(StoreView view, SwarmTask task) => false;

    /// <summary>Whether a running task stays on its drained node for now. The orchestrator asks again every few seconds.</summary>
    internal virtual bool DelaysDrain(StoreView view, SwarmTask task) => false;

    /// <summary>
    /// When to ask again at the latest, if a drained task runs on for now although its successor or its move is prepared; else null. A
    /// change of a node, or of a task of its stack, also makes the orchestrator ask again.
    /// </summary>
    internal virtual DateTimeOffset? DelaysHandover(StoreView view, SwarmTask task, DateTimeOffset now) => null;

    /// <summary>The same, if a task whose predecessors have stopped is not to start yet.</summary>
    internal virtual DateTimeOffset? DelaysStart(StoreView view, SwarmTask task, DateTimeOffset now) => null;

    /// <summary>Whether the addresses of a task that was prepared early on this node may still change.</summary>
    internal virtual bool ConnectsAtStart(StoreView view, string nodeId) => false;

    /// <summary>Whether a stop-first update prepares this new task, which has no node yet, on the node where the old one runs.</summary>
    internal virtual bool PreparesUpdate(StoreView view, Service service, SwarmTask old, SwarmTask successor) => false;

    /// <summary>Whether a stop-first update leaves a running task alone for now. The updater asks again several times a second.</summary>
    internal virtual bool DelaysUpdate(StoreView view, Service service, SwarmTask task) => false;

    /// <summary>The settings of a rollback that is under way, if they are not the service's own for a rollback; else null.</summary>
    internal virtual UpdateConfig? ConfiguresRollback(Service service) => null;

    /// <summary>Whether an update is complete once its last task runs, without the time of its monitor.</summary>
    internal virtual bool SkipsMonitor(StoreView view, Service service) => false;

    /// <summary>Whether an update stops this task before it starts the next one, whatever its order is.</summary>
    internal virtual bool StopsFirst(StoreView view, Service service, SwarmTask task) => false;

    /// <summary>The one of a slot's tasks that stays beyond the limit of the history; null if none does. The oldest comes first.</summary>
    internal virtual SwarmTask? KeepsTask(List<SwarmTask> slot) => null;

    /// <summary>
    /// Called in the transaction that stores what a node reports of a task, and also for a report that the task's state has overtaken.
    /// </summary>
    internal virtual void TakeStatus(StoreTransaction transaction, string taskId, TaskStatus status)
    {
    }

    /// <summary>The nodes that a pending task should run on; null if any will do. The first feature with an answer decides.</summary>
    public virtual Scheduler.TaskRoute? Route(StoreView view, SwarmTask task) => null;

    /// <summary>What a task's node must have; null if any node will do.</summary>
    public virtual Scheduler.NodeNeed? Requires(StoreView view, SwarmTask task) => null;

    /// <summary>What the feature adds to the nodes' assignments; called once for each term of leadership.</summary>
    public virtual Dispatcher.IAssignmentExtension? ExtendAssignments(ClusterStore store) => null;

    /// <summary>Clears, in a copy of a node, the feature's fields whose changes need no new session message to that node.</summary>
    public virtual void ClearReported(Node copy)
    {
    }

    /// <summary>Called in the transaction that removes a node.</summary>
    public virtual void Remove(StoreTransaction transaction, Node node)
    {
    }

    /// <summary>What the allocator must mind when it chooses a subnet now.</summary>
    public virtual SubnetLimits? LimitSubnets(StoreView view) => null;

    /// <summary>The loops that a leader runs for one term.</summary>
    public virtual IEnumerable<IReconciler> Reconcilers() => [];

    /// <summary>Starts the leader's work that does IO; called once for each term of leadership.</summary>
    public virtual void Lead(ManagerEndpoint port, LeaderSupervisor supervisor)
    {
    }

    /// <summary>Registers gRPC services for the manager's port.</summary>
    public virtual void AddServices(IServiceCollection services, ManagerEndpoint port)
    {
    }

    /// <summary>Maps those services. <see cref="NodeCalls"/> and <see cref="ManagerCalls"/> say who may call them.</summary>
    public virtual void MapServices(WebApplication app)
    {
    }

    /// <summary>The name of what the swarm uses of this feature, if no Docker Engine may be a member meanwhile; else null.</summary>
    internal virtual string? ExcludesDocker(Cluster cluster) => null;

    /// <summary>The known labels whose names begin with <c>swarmnet.</c> and one of these texts.</summary>
    protected static IEnumerable<LabelDefinition> LabelsStartingWith(params string[] starts) =>
        KnownLabels.All.Where(label => starts.Any(start => label.Name.StartsWith(LabelRegistry.Prefix + start, StringComparison.Ordinal)));
}
