using System.Collections.Immutable;
using Google.Protobuf;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Store;

/// <summary>
/// The whole store at one moment. Immutable and safe to share; the objects in it are shared too and must never be mutated:
/// <c>Clone()</c> first. See <see cref="ClusterStore"/>.
/// </summary>
public sealed record StoreView
{
    /// <summary>The label that makes a service, and so its tasks, part of a stack.</summary>
    public const string StackLabel = "com.docker.stack.namespace";

    /// <summary>A store with nothing in it.</summary>
    public static StoreView Empty { get; } = new();

    /// <summary>Nodes.</summary>
    public StoreTable<Node> Nodes { get; private init; } = StoreTable<Node>.Empty;

    /// <summary>Services.</summary>
    public StoreTable<Service> Services { get; private init; } = StoreTable<Service>.Empty;

    /// <summary>Tasks.</summary>
    public StoreTable<SwarmTask> Tasks { get; private init; } = StoreTable<SwarmTask>.Empty;

    /// <summary>Networks of the swarm.</summary>
    public StoreTable<Network> Networks { get; private init; } = StoreTable<Network>.Empty;

    /// <summary>Clusters: exactly one, once the swarm exists.</summary>
    public StoreTable<Cluster> Clusters { get; private init; } = StoreTable<Cluster>.Empty;

    /// <summary>Secrets, with their data.</summary>
    public StoreTable<Secret> Secrets { get; private init; } = StoreTable<Secret>.Empty;

    /// <summary>Configs, with their data.</summary>
    public StoreTable<Config> Configs { get; private init; } = StoreTable<Config>.Empty;

    /// <summary>The features of the manager that has this store. They are not stored.</summary>
    public IReadOnlyList<ManagerFeature> Features { get; internal init; } = [];

    /// <summary>Log index of the last transaction in this view.</summary>
    public ulong Index { get; internal init; }

    /// <summary>The cluster object; null before the swarm exists.</summary>
    public Cluster? Cluster => Clusters.FindByName("default");

    /// <summary>The nodes that have a manager's status, ordered by id.</summary>
    public IEnumerable<Node> Managers => NonWorkers.Where(node => node.ManagerStatus is not null);

    /// <summary>The nodes that are managers, or are being promoted or demoted, ordered by id.</summary>
    internal IEnumerable<Node> NonWorkers => NonWorkersById.Values;

    /// <summary>Whether an object is one of the <see cref="NonWorkers"/>.</summary>
    internal static bool IsNonWorker(object? stored) =>
        stored is Node and not { ManagerStatus: null, Role: NodeRole.Worker, Spec: null or { DesiredRole: NodeRole.Worker } };

    internal ServiceNameIndex ServiceNames { get; private init; } = ServiceNameIndex.Empty;

    /// <summary>The ids of the objects for which <see cref="HoldsPolicy"/> is true.</summary>
    internal ImmutableHashSet<string> PolicyHolders { get; private init; } = [];

    private SortedIndex<Node> NonWorkersById { get; init; } = SortedIndex<Node>.Empty;

    private TaskIndex<string> ByStack { get; init; } = TaskIndex<string>.Empty;

    private TaskIndex<string> ByService { get; init; } = TaskIndex<string>.Empty;

    private TaskIndex<string> ByNode { get; init; } = TaskIndex<string>.Empty;

    private TaskIndex<SlotKey> BySlot { get; init; } = TaskIndex<SlotKey>.Empty;

    /// <summary>All tasks of a service, finished ones too, ordered by id.</summary>
    public IReadOnlyCollection<SwarmTask> TasksOfService(string serviceId) => ByService.In(Tasks, serviceId);

    /// <summary>All tasks assigned to a node, finished ones too, ordered by id. Empty id: the tasks without a node.</summary>
    public IReadOnlyCollection<SwarmTask> TasksOfNode(string nodeId) => ByNode.In(Tasks, nodeId);

    /// <summary>All tasks of one slot (replicated) or of one service on one node (global), finished ones too, ordered by id.</summary>
    public IReadOnlyCollection<SwarmTask> TasksOfSlot(SlotKey slot) => BySlot.In(Tasks, slot);

    /// <summary>All tasks whose <see cref="StackLabel"/> has this value, finished ones too, ordered by id.</summary>
    public IReadOnlyCollection<SwarmTask> TasksOfStack(string stack) => ByStack.In(Tasks, stack);

    /// <summary>Whether a service, a network or the swarm has a label that limits connections.</summary>
    internal static bool HoldsPolicy(IMessage? value) => value switch
    {
        Service { Spec.Annotations.Labels: var labels } =>
            (KnownLabels.AcceptFrom.TextIn(labels) ?? KnownLabels.EgressTo.TextIn(labels)
                ?? KnownLabels.EgressLimit.TextIn(labels)) is not null,
        Network { Spec.Annotations.Labels: var labels } =>
            (KnownLabels.Isolate.TextIn(labels) ?? KnownLabels.AcceptFrom.TextIn(labels)) is not null,
        Cluster { Spec.Annotations.Labels: var labels } => KnownLabels.EgressLimit.TextIn(labels) is not null,
        _ => false,
    };

    /// <summary>The ids of the removed services that still have tasks, in order.</summary>
    internal IEnumerable<string> RemovedServices() =>
        ByService.Keys.Where(id => id.Length > 0 && Services.Get(id) is null).Order(StringComparer.Ordinal);

    /// <summary>All of it as it is stored and sent. The objects are shared.</summary>
    internal StoreSnapshot ToSnapshot()
    {
        var snapshot = new StoreSnapshot { VersionIndex = Index };
        snapshot.Nodes.AddRange(Nodes.All);
        snapshot.Services.AddRange(Services.All);
        snapshot.Networks.AddRange(Networks.All);
        snapshot.Tasks.AddRange(Tasks.All);
        snapshot.Clusters.AddRange(Clusters.All);
        snapshot.Secrets.AddRange(Secrets.All);
        snapshot.Configs.AddRange(Configs.All);
        return snapshot;
    }

    internal IMessage? Get(IMessage like) => like switch
    {
        SwarmTask task => Tasks.Get(task.Id),
        Node node => Nodes.Get(node.Id),
        Service service => Services.Get(service.Id),
        Network network => Networks.Get(network.Id),
        Cluster cluster => Clusters.Get(cluster.Id),
        Secret secret => Secrets.Get(secret.Id),
        Config config => Configs.Get(config.Id),
        _ => null,
    };

    /// <summary>Another object of the same kind with the same name, if there is one.</summary>
    internal IMessage? FindNamesake(IMessage value)
    {
        if (StoreObject.UniqueName(value) is not { } name)
        {
            return null;
        }

        IMessage? found = value switch
        {
            Service => Services.FindByName(name),
            Network => Networks.FindByName(name),
            Cluster _ => Clusters.FindByName(name),
            Secret => Secrets.FindByName(name),
            Config => Configs.FindByName(name),
            _ => null,
        };
        return found is not null && StoreObject.Id(found) != StoreObject.Id(value) ? found : null;
    }

    internal StoreView Set(IMessage value) => value switch
    {
        SwarmTask task => SetTask(task),
        Node node => this with
        {
            Nodes = Nodes.Set(node),
            NonWorkersById = IsNonWorker(node) ? NonWorkersById.Set(node.Id, node, out _) : NonWorkersById.Remove(node.Id),
        },
        Service service => this with
        {
            Services = Services.Set(service),
            ServiceNames = ServiceNames.Change(Services.Get(service.Id), service),
            PolicyHolders = PolicyHoldersWith(service.Id, service),
        },
        Network network => this with { Networks = Networks.Set(network), PolicyHolders = PolicyHoldersWith(network.Id, network) },
        Cluster cluster => this with { Clusters = Clusters.Set(cluster), PolicyHolders = PolicyHoldersWith(cluster.Id, cluster) },
        Secret secret => this with { Secrets = Secrets.Set(secret) },
        Config config => this with { Configs = Configs.Set(config) },
        _ => this,
    };

    internal StoreView Remove(IMessage value) => value switch
    {
        SwarmTask task => RemoveTask(task.Id),
        Node node => this with { Nodes = Nodes.Remove(node.Id), NonWorkersById = NonWorkersById.Remove(node.Id) },
        Service service => this with
        {
            Services = Services.Remove(service.Id),
            ServiceNames = ServiceNames.Change(Services.Get(service.Id), null),
            PolicyHolders = PolicyHolders.Remove(service.Id),
        },
        Network network => this with { Networks = Networks.Remove(network.Id), PolicyHolders = PolicyHolders.Remove(network.Id) },
        Cluster cluster => this with { Clusters = Clusters.Remove(cluster.Id), PolicyHolders = PolicyHolders.Remove(cluster.Id) },
        Secret secret => this with { Secrets = Secrets.Remove(secret.Id) },
        Config config => this with { Configs = Configs.Remove(config.Id) },
        _ => this,
    };

    private ImmutableHashSet<string> PolicyHoldersWith(string id, IMessage value) =>
        HoldsPolicy(value) ? PolicyHolders.Add(id) : PolicyHolders.Remove(id);

    private StoreView SetTask(SwarmTask task)
    {
        var before = Tasks.Get(task.Id);
        return this with
        {
            Tasks = Tasks.Set(task),
            ByService = before is null ? ByService.Add(task.ServiceId, task.Id) : ByService.Move(task.Id, before.ServiceId, task.ServiceId),
            ByNode = before is null ? ByNode.Add(task.NodeId, task.Id) : ByNode.Move(task.Id, before.NodeId, task.NodeId),
            BySlot = before is null ? BySlot.Add(SlotKey.Of(task), task.Id) : BySlot.Move(task.Id, SlotKey.Of(before), SlotKey.Of(task)),
            ByStack = Restack(task.Id, StackOf(before), StackOf(task)),
        };
    }

    private StoreView RemoveTask(string id)
    {
        if (Tasks.Get(id) is not { } task)
        {
            return this;
        }

        return this with
        {
            Tasks = Tasks.Remove(id),
            ByService = ByService.Remove(task.ServiceId, id),
            ByNode = ByNode.Remove(task.NodeId, id),
            BySlot = BySlot.Remove(SlotKey.Of(task), id),
            ByStack = Restack(id, StackOf(task), null),
        };
    }

    private static string? StackOf(SwarmTask? task) =>
        task?.ServiceAnnotations is { } annotations && annotations.Labels.TryGetValue(StackLabel, out var stack) ? stack : null;

    private TaskIndex<string> Restack(string taskId, string? before, string? after)
    {
        var index = before is null || before == after ? ByStack : ByStack.Remove(before, taskId);
        return after is null || before == after ? index : index.Add(after, taskId);
    }
}
