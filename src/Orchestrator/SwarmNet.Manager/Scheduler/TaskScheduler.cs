using Google.Protobuf.Collections;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Scheduler;

/// <summary>
/// Places pending tasks on nodes (SwarmKit <c>manager/scheduler</c>): filters, then ranking. The working set of nodes follows the events,
/// so that placing a task never looks at all tasks. A task that cannot be placed says why; of the nodes only those that change are asked again.
/// </summary>
/// <param name="isHeld">Tells the pending tasks that are not to be placed yet; null: all are placed.</param>
internal sealed class TaskScheduler(Func<SwarmTask, bool>? isHeld = null) : IReconciler
{
    // Tasks arrive from the allocator in whole batches. The first is placed at once, and those that follow it closely are gathered.
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    // What tasks say about the numbers of nodes that refuse them may be so old: with many nodes they change all the time.
    private static readonly TimeSpan ExplainInterval = TimeSpan.FromSeconds(5);

    private readonly WaitingTasks _waiting = new();
    private readonly HashSet<string> _changedNodes = new(StringComparer.Ordinal);
    private readonly HashSet<WaitingTasks.Group> _unexplained = [];

    // Tasks that wait for the nodes of their route. They are routed again after every change.
    private readonly SortedDictionary<string, SwarmTask> _parked = new(StringComparer.Ordinal);
    private NodeOrder _nodes = new();
    private DateTimeOffset? _firstEvent;
    private DateTimeOffset _lastEvent;
    private DateTimeOffset _explained;
    private DateTimeOffset _placed;

    /// <inheritdoc/>
    public DateTimeOffset? Due => _firstEvent switch
    {
        null => _unexplained.Count > 0 ? _explained + ExplainInterval : null,
        { } first when first >= _placed + Quiet => first,
        { } first => _lastEvent + Quiet < first + LongestWait ? _lastEvent + Quiet : first + LongestWait,
    };

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => change.Subject is Node or Service or Cluster or Network
        || (change.Subject is SwarmTask task && task.Status.State >= TaskState.Pending);

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now)
    {
        _nodes = new();
        _waiting.Clear();
        _parked.Clear();
        _changedNodes.Clear();
        _unexplained.Clear();
        _firstEvent = null;
        foreach (var node in view.Nodes.All)
        {
            _nodes.Set(node);
        }

        foreach (var task in view.Tasks.All)
        {
            ObserveTask(null, task, now);
        }
    }

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (_parked.Count > 0)
        {
            foreach (var parked in _parked.Values)
            {
                _waiting.Add(parked);
            }

            _parked.Clear();
            Touch(now);
        }

        switch (change.Subject)
        {
            case Node node:
                ObserveNode(node, change.After is null, now);
                break;
            case Service or Network when change is { Before: { } before, After: { } after } && HasOtherLabels(before, after):
                // What features require of a node may have changed.
                _waiting.Refused.Where(group => after is not Service service || group.Key.ServiceId == service.Id).ToList().ForEach(_waiting.Retry);
                Touch(now);
                break;
            case SwarmTask task when change.After is null:
                _waiting.Remove(task.Id);
                if (_nodes.Find(task.NodeId)?.Remove(task.Id) == true)
                {
                    NodeChanged(task.NodeId, now);
                }

                break;
            case SwarmTask task:
                ObserveTask((SwarmTask?)change.Before, task, now);
                break;
        }
    }

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        _placed = _waiting.Next is not null || _changedNodes.Count > 0 ? now : _placed;
        AskChangedNodes();
        var batch = new WriteBatch();
        while (batch.Count < WriteBatch.Enough && _waiting.Next is { } group)
        {
            Place(batch, view, group, StrategyLabel.Of(view, group.Key.ServiceId), now);
        }

        if (_waiting.Next is null)
        {
            _firstEvent = null;
        }

        if (_explained + ExplainInterval <= now && _unexplained.Count > 0)
        {
            _explained = now;
            foreach (var group in _unexplained)
            {
                Explain(batch, group);
            }

            _unexplained.Clear();
        }

        return batch.Count > 0 ? batch : null;
    }

    private static bool HasOtherLabels(Google.Protobuf.IMessage before, Google.Protobuf.IMessage after) => !Equals(
        (before as Service)?.Spec?.Annotations ?? (before as Network)?.Spec?.Annotations,
        (after as Service)?.Spec?.Annotations ?? (after as Network)?.Spec?.Annotations);

    private static bool IsSchedulable(SwarmTask task) =>
        task.Status.State == TaskState.Pending && task.DesiredState <= TaskState.Complete;

    private void ObserveNode(Node node, bool isRemoved, DateTimeOffset now)
    {
        if (isRemoved)
        {
            _nodes.Remove(node.Id);
        }
        else
        {
            _nodes.Set(node);
        }

        NodeChanged(node.Id, now);
    }

    private void ObserveTask(SwarmTask? before, SwarmTask task, DateTimeOffset now)
    {
        if (isHeld?.Invoke(task) == true)
        {
            return;
        }

        if (IsSchedulable(task))
        {
            // Our own explanation coming back brings nothing new.
            if (_waiting.Add(task))
            {
                Touch(now);
            }

            return;
        }

        _waiting.Remove(task.Id);
        if (_nodes.Find(task.NodeId) is not { } node)
        {
            return;
        }

        node.Set(task);
        var hasFailed = task.Status.State is TaskState.Failed or TaskState.Rejected;
        if (hasFailed && before is not null && before.Status.State != task.Status.State && task.Slot != 0)
        {
            node.AddFailure(task, now);
        }

        var hasFreed = before is not null
            && ((task.IsFinished() && !before.IsFinished()) || before.DesiredState != task.DesiredState);
        if (hasFreed)
        {
            NodeChanged(task.NodeId, now);
        }
    }

    private void NodeChanged(string nodeId, DateTimeOffset now)
    {
        if (_waiting.HasRefused)
        {
            _changedNodes.Add(nodeId);
            Touch(now);
        }
    }

    private void Touch(DateTimeOffset now)
    {
        _firstEvent ??= now;
        _lastEvent = now;
    }

    /// <summary>A group that one of the changed nodes would take now is placed again.</summary>
    private void AskChangedNodes()
    {
        if (_changedNodes.Count == 0)
        {
            return;
        }

        foreach (var group in _waiting.Refused.ToList())
        {
            foreach (var nodeId in _changedNodes.Where(nodeId => group.Key.NodeId.Length == 0 || group.Key.NodeId == nodeId))
            {
                if (_nodes.Find(nodeId) is not { } node)
                {
                    group.Filters!.Forget(nodeId);
                }
                else if (group.Filters!.Passes(node))
                {
                    _waiting.Retry(group);
                    break;
                }

                _unexplained.Add(group);
            }
        }

        _changedNodes.Clear();
    }

    /// <summary>Deals equal tasks to the nodes, or to the one node that they are bound to.</summary>
    private void Place(WriteBatch batch, StoreView view, WaitingTasks.Group group, Strategy strategy, DateTimeOffset now)
    {
        var tasks = group.Tasks.Values.ToList();
        var filters = new FilterRun(view, tasks[0]);
        tasks.RemoveAll(task => TryRoute(batch, view, task, strategy, filters, now));
        if (tasks.Count == 0)
        {
            return;
        }

        var isBound = group.Key.NodeId.Length > 0;
        var tree = isBound
            ? SpreadTree.Build(_nodes.Find(group.Key.NodeId) is { } bound ? [bound] : [], tasks[0], strategy, now)
            : SpreadTree.Build(_nodes, tasks[0], strategy, now, OutgoingTasks.Beside(view, tasks));
        var message = isBound ? "scheduler confirmed task can run on preassigned node" : "scheduler assigned task to node";
        foreach (var task in tasks)
        {
            if (batch.Count >= WriteBatch.Enough)
            {
                return;
            }

            if (!tree.TryPlace(task, node => Assign(batch, task, node, message, now), filters, now))
            {
                _waiting.Refuse(group, filters);
                Explain(batch, group);
                return;
            }
        }
    }

    /// <summary>Places or parks a task that a feature wants on certain nodes. False when it is to be placed like any other.</summary>
    private bool TryRoute(WriteBatch batch, StoreView view, SwarmTask task, Strategy strategy, FilterRun filters, DateTimeOffset now)
    {
        if (RouteOf(view, task) is not { } route)
        {
            return false;
        }

        // The view may be ahead of the events. A node that has changed meanwhile is judged when its event has arrived.
        var isBehind = route.NodeIds.Any(id => IsBehind(view, id));
        var nodes = route.NodeIds.Select(_nodes.Find).OfType<NodeInfo>();
        if (SpreadTree.Build(nodes, task, strategy, now, outgoing: route.NodeIds.Count > 1 ? OutgoingTasks.Beside(view, [task]) : null)
            .TryPlace(task, node => Assign(batch, task, node, "scheduler assigned task to node", now), filters, now))
        {
            return true;
        }

        if (!route.IsRequired && !isBehind)
        {
            return false;
        }

        _waiting.Remove(task.Id);
        _parked[task.Id] = task;
        var status = (route.Error, route.Message ?? task.Status.Message);
        if ((task.Status.Err, task.Status.Message) != status)
        {
            batch.ChangeTask(task.Id, IsSchedulable, (waiting, _) => (waiting.Status.Err, waiting.Status.Message) = status);
        }

        return true;
    }

    private static TaskRoute? RouteOf(StoreView view, SwarmTask task)
    {
        TaskRoute? route = null;
        for (var i = 0; route is null && i < view.Features.Count; i++)
        {
            route = view.Features[i].Route(view, task);
        }

        return route;
    }

    private bool IsBehind(StoreView view, string nodeId) => view.Nodes.Get(nodeId) is { } stored
        && (_nodes.Find(nodeId) is not { } node || node.Node.Meta.Version.Index < stored.Meta.Version.Index
            || node.Tasks.Any(task => view.Tasks.Get(task.Id)?.IsFinished() != false));

    private void Assign(WriteBatch batch, SwarmTask pending, NodeInfo node, string message, DateTimeOffset now)
    {
        var assigned = OnNode(pending, node.Node.Id, pending.Spec.Resources?.Reservations is { Generic.Count: > 0 } wanted
            ? [.. node.Generic.TryPick(node.Node, wanted.Generic) ?? []]
            : pending.AssignedGenericResources);

        // The next decision of this pass must see it.
        node.Set(assigned);
        _waiting.Remove(pending.Id);
        batch.Add(
            transaction => WriteAssignment(transaction, assigned, message),
            () =>
            {
                node.Remove(pending.Id);
                _waiting.Add(pending);
                Touch(now);
            });
    }

    private static SwarmTask OnNode(SwarmTask task, string nodeId, RepeatedField<GenericResource> resources)
    {
        var placed = SharedParts.Copy(task);
        if (!resources.Equals(task.AssignedGenericResources))
        {
            placed = task.Clone();
            placed.AssignedGenericResources.Clear();
            placed.AssignedGenericResources.AddRange(resources);
        }

        placed.NodeId = nodeId;
        return placed;
    }

    /// <summary>False when the decision is out of date: the task is no longer waiting, or its node no longer takes tasks.</summary>
    private static bool WriteAssignment(StoreTransaction transaction, SwarmTask assigned, string message)
    {
        var current = transaction.View.Tasks.Get(assigned.Id);
        if (current is null || !IsSchedulable(current) || (current.NodeId.Length > 0 && current.NodeId != assigned.NodeId))
        {
            return false;
        }

        if (transaction.View.Nodes.Get(assigned.NodeId) is not { } node || !Filter.IsReady(node)
            || (RouteOf(transaction.View, current) is { IsRequired: true } route && !route.NodeIds.Contains(node.Id)))
        {
            return false;
        }

        var task = OnNode(current, assigned.NodeId, assigned.AssignedGenericResources);
        task.Status.State = TaskState.Assigned;
        task.Status.Message = message;
        task.Status.Err = string.Empty;
        task.Status.Timestamp = transaction.Now;
        transaction.Update(task);
        return true;
    }

    /// <summary>The tasks of a group that no node takes say why.</summary>
    private void Explain(WriteBatch batch, WaitingTasks.Group group)
    {
        if (group.Filters is not { } filters)
        {
            return;
        }

        var reasons = filters.Explain();
        var reason = group.Key.NodeId.Length > 0 ? (_nodes.Find(group.Key.NodeId) is not null ? reasons : "assigned node is not known")
            : reasons.Length > 0 ? $"no suitable node ({reasons})" : "no suitable node";
        foreach (var task in group.Tasks.Values.Where(task => task.Status.Err != reason))
        {
            batch.ChangeTask(task.Id, IsSchedulable, (waiting, _) => waiting.Status.Err = reason);
        }
    }
}
