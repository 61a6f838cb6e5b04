using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Asks the scheduler's filters whether a node could take a slot's new task once the old one is gone. It lasts for one look at one
/// service, and remembers the room that it has promised to earlier slots.
/// </summary>
internal sealed class UpdateRoom(StoreView view, Service service, DateTimeOffset now)
{
    /// <summary>How the scheduler's error for a task without a node begins.</summary>
    public const string NoNode = "no suitable node";

    /// <summary>An update with the failure action <c>rollback</c> waits this long for a node.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, NodeInfo> _nodes = new(StringComparer.Ordinal);
    private FilterRun? _filters;
    private bool _needsRoom;

    /// <summary>Whether a task still runs under its own constraints, because the update that is to replace it has not ended.</summary>
    public static bool AwaitsUpdate(Service service, SwarmTask task, Node node) =>
        service is { JobStatus: null, UpdateStatus: null or { State: UpdateStatus.Types.UpdateState.UpdateUpdating } }
        && !DirtyCheck.HasRevision(service, task) && DirtyCheck.IsPlacementKept(task.Spec, node);

    /// <summary>Reserves room for the slot's new task. Returns why there is none, or null.</summary>
    public string? Reserve(Slot slot)
    {
        // A slot in which nothing runs has nothing to lose.
        if (slot.Live.FirstOrDefault(task => task.Status.State == TaskState.Running) is not { } old
            || view.Nodes.Get(old.NodeId) is not { } home)
        {
            return null;
        }

        var wanted = TaskFactory.Create(view, service, slot, TaskState.Running, now);
        wanted.Id = old.Id;
        _filters ??= Begin(wanted);
        foreach (var task in slot.Live)
        {
            InfoOf(view.Nodes.Get(task.NodeId) ?? home).Remove(task.Id);
        }

        var candidates = slot.NodeId.Length > 0 ? [home] : view.Nodes.All.Prepend(home);
        if (candidates.Select(InfoOf).FirstOrDefault(_filters.Passes) is { } found)
        {
            found.Set(wanted);
            return null;
        }

        InfoOf(home).Set(old);
        return $"{NoNode} ({_filters.Explain()})";
    }

    /// <summary>Prepares the filters, and sets room aside for the new tasks of earlier looks that have no node yet.</summary>
    private FilterRun Begin(SwarmTask wanted)
    {
        var filters = new FilterRun(view, wanted);
        _needsRoom = wanted.Spec.Resources?.Reservations?.CalculateSize() > 0 || wanted.Spec.Placement?.MaxReplicas > 0
            || NodeInfo.HostPorts(wanted).Any();
        foreach (var task in _needsRoom ? view.TasksOfNode(string.Empty) : [])
        {
            if (task.ServiceId == service.Id && task.IsRunnable() && DirtyCheck.HasRevision(service, task))
            {
                view.Nodes.All.Select(InfoOf).FirstOrDefault(filters.Passes)?.Set(task);
            }
        }

        return filters;
    }

    private NodeInfo InfoOf(Node node)
    {
        if (_nodes.TryGetValue(node.Id, out var info))
        {
            return info;
        }

        _nodes[node.Id] = info = new NodeInfo(node);
        foreach (var task in _needsRoom ? view.TasksOfNode(node.Id) : [])
        {
            // A task that is stopping is about to free what it holds.
            if (task.DesiredState <= TaskState.Complete && task.Status.State >= TaskState.Assigned && !task.IsFinished())
            {
                info.Set(task);
            }
        }

        return info;
    }
}
