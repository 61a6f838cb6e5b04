using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>
/// Gives networks their subnets and VNIs, services their virtual addresses and published ports, tasks their addresses, nodes their
/// load-balancer addresses (SwarmKit <c>manager/allocator</c>). What is allocated is written into the objects and nowhere else; the
/// pools in memory are rebuilt from the store. A task moves from NEW to PENDING when it has all it needs.
/// </summary>
internal sealed partial class ClusterAllocator : IReconciler
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(5);

    private readonly SortedSet<string> _pendingNetworks = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _pendingNodes = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _pendingServices = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _pendingTasks = new(StringComparer.Ordinal);

    // What could not be had; tried again when anything is freed, or after a while.
    private readonly List<(SortedSet<string> Queue, string Id)> _stuck = [];

    private NetworkSegments _segments = new();
    private PublishedPorts _ports = new();
    private DateTimeOffset? _retryAt;

    /// <inheritdoc/>
    public DateTimeOffset? Due => HasPending ? DateTimeOffset.MinValue : _retryAt;

    private bool HasPending =>
        _pendingNetworks.Count + _pendingNodes.Count + _pendingServices.Count + _pendingTasks.Count > 0;

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => (change.Before, change.After) switch
    {
        (SwarmTask before, SwarmTask after) => before.NodeId != after.NodeId || before.IsDead() != after.IsDead()
            || after.Status.State == TaskState.New || before.Status.State == TaskState.New,
        (SwarmTask, null) or (null, SwarmTask) => true,
        (Node before, Node after) => !before.Attachments.Equals(after.Attachments) || FeatureLevel.Of(before) != FeatureLevel.Of(after),
        (Node, null) or (null, Node) => true,
        (Service, _) or (_, Service) or (Network, _) or (_, Network) => true,

        // Pools, and labels that limit them.
        (Cluster before, Cluster after) => !before.DefaultAddressPool.Equals(after.DefaultAddressPool) || !Equals(before.Spec?.Annotations, after.Spec?.Annotations),
        _ => false,
    };

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now)
    {
        ClearState();

        // Everything that is taken first, then what is missing: nothing new may get an old one's address.
        foreach (var network in view.Networks.All)
        {
            ObserveNetwork(null, network);
        }

        foreach (var node in view.Nodes.All)
        {
            ObserveNode(null, node);
        }

        foreach (var service in view.Services.All)
        {
            ObserveService(null, service);
        }

        foreach (var task in view.Tasks.All)
        {
            ObserveTask(null, task);
        }

        // Addresses of nodes for networks that they no longer use.
        _pendingNodes.UnionWith(view.Nodes.All.Select(node => node.Id));
    }

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        switch (change.Subject)
        {
            case Cluster: RetryStuck(); break;
            case Network: ObserveNetwork((Network?)change.Before, (Network?)change.After); break;
            case Node: ObserveNode((Node?)change.Before, (Node?)change.After); break;
            case Service: ObserveService((Service?)change.Before, (Service?)change.After); break;
            case SwarmTask: ObserveTask((SwarmTask?)change.Before, (SwarmTask?)change.After); break;
        }
    }

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        if (_retryAt <= now)
        {
            RetryStuck();
        }

        var batch = new WriteBatch();
        _shortages.Clear();
        while (batch.Count < WriteBatch.Enough && HasPending)
        {
            if (Take(_pendingNetworks) is { } networkId)
            {
                PlanNetwork(batch, view, networkId);
            }
            else if (Take(_pendingNodes) is { } nodeId)
            {
                PlanNode(batch, view, nodeId);
            }
            else if (Take(_pendingServices) is { } serviceId)
            {
                PlanService(batch, view, serviceId);
            }
            else if (Take(_pendingTasks) is { } taskId)
            {
                PlanTask(batch, view, taskId);
            }
        }

        _retryAt = _stuck.Count == 0 ? null : _retryAt ?? now + RetryInterval;
        return batch.Count > 0 ? batch : null;
    }

    private static string? Take(SortedSet<string> queue)
    {
        var first = queue.Min;
        if (first is not null)
        {
            queue.Remove(first);
        }

        return first;
    }

    private void ClearState()
    {
        _pendingNetworks.Clear();
        _pendingNodes.Clear();
        _pendingServices.Clear();
        _pendingTasks.Clear();
        _stuck.Clear();
        _retryAt = null;
        _segments = new NetworkSegments();
        _ports = new PublishedPorts();
        _networks.Clear();
        _nodeLocal.Clear();
        _ingressId = null;
        _services.Clear();
        _serviceErrors.Clear();
        _tasks.Clear();
        _waiting.Clear();
        _nodes.Clear();
    }

    private void Stuck(SortedSet<string> queue, string id) => _stuck.Add((queue, id));

    private void RetryStuck()
    {
        foreach (var (queue, id) in _stuck)
        {
            queue.Add(id);
        }

        _stuck.Clear();
        _retryAt = null;
    }

    private static bool IsIngress(Network network) => NetworkRules.IsIngress(network);
}
