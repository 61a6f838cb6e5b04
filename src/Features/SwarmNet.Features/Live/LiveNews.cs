using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.Live;

/// <summary>The rows that a viewer has to be told anew: one event of the live stream.</summary>
internal sealed class LiveNews
{
    private readonly HashSet<string> _nodes = [];
    private readonly HashSet<string> _services = [];
    private readonly HashSet<string> _tasks = [];

    /// <summary>All rows, in the place of those that the viewer has.</summary>
    public bool IsReset { get; set; }

    /// <summary>All nodes and services: troubles also come and go by time alone.</summary>
    public bool IsReview { get; set; }

    public bool IsEmpty => !IsReset && !IsReview && _nodes.Count + _services.Count + _tasks.Count == 0;

    public void Add(StoreEvent change)
    {
        IsReset |= change.Kind == StoreEventKind.Resync;
        switch (change.Subject)
        {
            case Node node:
                _nodes.Add(node.Id);
                break;
            case Service service:
                _services.Add(service.Id);
                break;
            case SwarmTask { ServiceId.Length: > 0 } task:
                _tasks.Add(task.Id);
                _services.Add(task.ServiceId);
                break;
        }
    }

    public LiveEvent Describe(StoreView view, string problem, DateTimeOffset now)
    {
        // A node decides whether its tasks count, and how many a global service wants.
        foreach (var task in _nodes.SelectMany(view.TasksOfNode))
        {
            Add(new(StoreEventKind.Updated, task, task));
        }

        if (_nodes.Count > 0)
        {
            _services.UnionWith(view.Services.All.Where(service => service.Spec.Replicated is null).Select(service => service.Id));
        }

        var why = new Explainer(view, now);
        return new()
        {
            Reset = IsReset,
            Problem = problem,
            Nodes = [.. Rows(view.Nodes, _nodes, IsReview).Select(node => LiveRows.Of(node, why.Of(node)))],
            Services = [.. Rows(view.Services, _services, IsReview).Select(service => LiveRows.Of(service, view, why.Of(service)))],
            Tasks = [.. Rows(view.Tasks, _tasks).Where(IsShown).Select(LiveRows.Of)],
            Removed =
            [
                .. _nodes.Where(id => view.Nodes.Get(id) is null),
                .. _services.Where(id => view.Services.Get(id) is null),
                .. _tasks.Where(id => !IsShown(view.Tasks.Get(id))),
            ],
        };

        bool IsShown(SwarmTask? task) => task is { ServiceId.Length: > 0 } && (task.DesiredState <= TaskState.Complete
            || (task.Status?.State == TaskState.Running && view.Nodes.Get(task.NodeId) is { Status.State: not NodeState.Down }));
    }

    private IEnumerable<T> Rows<T>(StoreTable<T> table, HashSet<string> ids, bool all = false)
        where T : class, Google.Protobuf.IMessage<T> => all || IsReset ? table.All : ids.Select(table.Get).OfType<T>();
}
