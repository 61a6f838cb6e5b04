using SwarmNet.Manager.Allocator;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Why;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Extensions;

/// <summary>
/// A manager's part of something that Docker's swarm does not have (docs/beyond-docker.md): one folder below this one, which nothing outside it names. It enters itself by
/// a partial method, whose call the compiler leaves out when the folder is gone.
/// </summary>
internal abstract partial class ManagerExtension
{
    public static IReadOnlyList<ManagerExtension> All { get; } = Collect();

    /// <summary>Runs a check of each; what it cannot read is refused.</summary>
    public static void CheckAll(Action<ManagerExtension> check)
    {
        foreach (var extension in All)
        {
            Refuse.Unreadable(() => check(extension));
        }
    }

    /// <summary>Of all of them together.</summary>
    public static TimeSpan TimeBeforeSignalOf(SwarmTask task) => TimeSpan.FromTicks(All.Sum(extension => extension.TimeBeforeSignal(task).Ticks));

    /// <summary>How long a task that is told to stop may take, by what its service asks for, until it gets its signal.</summary>
    public virtual TimeSpan TimeBeforeSignal(SwarmTask task) => TimeSpan.Zero;

    /// <summary>Throws a <see cref="FormatException"/> or a refusal for what the registry of labels cannot check by itself.</summary>
    public virtual void Check(ServiceSpec spec)
    {
    }

    /// <inheritdoc cref="Check(ServiceSpec)"/>
    public virtual void Check(ClusterSpec spec)
    {
    }

    /// <summary>The role that a join token of its own gives now; null for any other text. Strangers choose that text.</summary>
    public virtual NodeRole? RoleOfToken(string token, Cluster cluster, DateTimeOffset now) => null;

    /// <summary>Called in the transaction that makes a node, which it may still change. The token is valid, and may be anybody's.</summary>
    public virtual void Join(StoreTransaction transaction, string token, Node node)
    {
    }

    /// <summary>What it adds to <c>why</c> of a node.</summary>
    public virtual IEnumerable<Reason> Explain(StoreView view, Node node, DateTimeOffset now) => [];

    /// <summary>What a leader runs of it for one term.</summary>
    /// <param name="newId">Makes the ids of tasks.</param>
    public virtual IEnumerable<IReconciler> Reconcilers(Func<string> newId) => [];

    /// <summary>Whether the service is to have no tasks for now, whatever its mode says.</summary>
    public virtual bool Stops(ServiceSpec spec) => false;

    /// <summary>Called in the transaction that gives a service a specification. It may still change the service, or refuse.</summary>
    /// <param name="transaction">Its view has the service as it was, if it was.</param>
    /// <param name="service">What is about to be stored.</param>
    public virtual void Revise(StoreTransaction transaction, Service service)
    {
    }

    /// <summary>Takes out of a copy of a specification what the role <c>operate</c> may change.</summary>
    public virtual void RemoveOperable(ServiceSpec spec)
    {
    }

    /// <summary>What it adds to <c>why</c> of a service.</summary>
    public virtual IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) => [];

    /// <summary>Refuses a new network that the swarm, as it is, must not have.</summary>
    public virtual void Check(StoreView view, NetworkSpec spec)
    {
    }

    /// <summary>Writes what labels of its own say into the fields of a swarm that is about to be stored; may refuse.</summary>
    public virtual void Complete(Cluster cluster)
    {
    }

    /// <summary>The same for a service, whose specification has been checked.</summary>
    public virtual void Complete(ServiceSpec spec)
    {
    }

    /// <summary>What the allocator must mind when it chooses a subnet now.</summary>
    public virtual SubnetLimits? LimitSubnets(StoreView view) => null;

    /// <summary>What it adds to <c>why</c> of a network, and to the answer that its creator gets.</summary>
    public virtual IEnumerable<Reason> Explain(StoreView view, Network network) => [];

    private static List<ManagerExtension> Collect()
    {
        List<ManagerExtension> all = [];
        AddDraining(all);
        AddSchedules(all);
        AddRebalancing(all);
        AddStopping(all);
        AddDeadNodes(all);
        AddInvitations(all);
        AddSubnets(all);
        AddPortScopes(all);
        return all;
    }

    static partial void AddDraining(List<ManagerExtension> all);

    static partial void AddSchedules(List<ManagerExtension> all);

    static partial void AddRebalancing(List<ManagerExtension> all);

    static partial void AddStopping(List<ManagerExtension> all);

    static partial void AddDeadNodes(List<ManagerExtension> all);

    static partial void AddInvitations(List<ManagerExtension> all);

    static partial void AddSubnets(List<ManagerExtension> all);

    static partial void AddPortScopes(List<ManagerExtension> all);
}
