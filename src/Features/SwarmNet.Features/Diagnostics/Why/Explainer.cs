using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Says why things stand as they do, from one view of the store and nothing else: no IO, no leader. Not thread-safe.</summary>
public sealed class Explainer
{
    private readonly StoreView _view;
    private readonly DateTimeOffset _now;
    private readonly NetworkReasons _networks;
    private readonly TaskReasons _tasks;
    private readonly ServiceReasons _services;

    /// <summary>For <paramref name="view"/>; ages are counted up to <paramref name="now"/>.</summary>
    public Explainer(StoreView view, DateTimeOffset now)
    {
        var placement = new PlacementReasons(view);
        (_view, _now, _networks) = (view, now, new NetworkReasons(view));
        _tasks = new TaskReasons(view, placement, _networks, now);
        _services = new ServiceReasons(view, placement, _tasks, now);
    }

    /// <summary>How far managers have come that are catching up, by node ID. The store does not know it.</summary>
    internal IReadOnlyDictionary<string, string>? CatchingUp { get; init; }

    /// <summary>Its update, and the newest task of each slot.</summary>
    public Explanation Of(Service service) => _services.Explain(service);

    /// <summary>Why it waits, has ended, or was started in the place of another.</summary>
    public Explanation Of(SwarmTask task) => new(
        "task",
        task.Id,
        Wording.Name(_view, task),
        Wording.Of(task.Status.State) + (task.NodeId.Length > 0 ? $" on {Wording.NodeName(_view, task.NodeId)}" : ""),
        [.. _tasks.Of([task]), .. _tasks.Stopped(task)]);

    /// <summary>A task of which only the service's history knows.</summary>
    public Explanation Of(Service service, TaskFailure failure) => new(
        "task", failure.TaskId, failure.TaskId, "stopped an update, and has been removed since", [FailureReason.Of(_view, service.Spec.Annotations.Name, service.Spec.Annotations.Name, failure, _now)]);

    /// <summary>Its state, outages, certificate and availability.</summary>
    public Explanation Of(Node node)
    {
        var running = _view.TasksOfNode(node.Id).Count(task => task is { Status.State: TaskState.Running, DesiredState: <= TaskState.Complete });
        var summary = $"{Wording.Of(node.Status?.State ?? default)}, {Wording.Count(running, "task")} running";
        return new("node", node.Id, Wording.Name(node), summary, new NodeReasons(_view, _now).Of(node)
            .Concat(CatchUpOf(node))
            .Concat(ProblemReasons.Of(_view, node))
            .Concat(ExplainingFeature.Collect(_view, feature => feature.Explain(_view, node, _now))));
    }

    /// <summary>Its addresses and its users.</summary>
    public Explanation Of(Network network) => new("network", network.Id, network.Spec.Annotations.Name, _networks.Summary(network), _networks.Of(network));

    /// <summary>Whether a DNS name resolves in the tasks of <paramref name="from"/>.</summary>
    public Explanation OfName(string name, Service from) => new NameReasons(_view, NetworkOwners.OrSelf(_view, from), name).Explain();

    /// <summary>Only what stopped the service's last update, and its rollback.</summary>
    public Explanation OfUpdate(Service service) => new("service", service.Id, service.Spec.Annotations.Name, "", _services.OfUpdate(service));

    /// <summary>The trouble of a stack that none of its services shows; null if it has none.</summary>
    internal Explanation? OfStack(string name)
    {
        var reasons = ExplainingFeature.Collect(_view, feature => feature.ExplainStacks(_view))
            .Where(reason => reason.Subject == $"stack {name}").ToList();
        return reasons.Count == 0 ? null : new("stack", name, name, "in trouble", reasons);
    }

    /// <summary>The first reason of each node, network and service that is in trouble.</summary>
    public Explanation OfSwarm()
    {
        IEnumerable<Explanation>[] kinds = [_view.Nodes.All.Select(Of), _view.Networks.All.Select(Of), _view.Services.All.Select(service => Of(service))];
        var troubled = kinds.SelectMany(kind => kind.Where(one => !one.IsHealthy).OrderBy(one => one.Name, StringComparer.Ordinal)).ToList();
        var stacks = ExplainingFeature.Collect(_view, feature => feature.ExplainStacks(_view)).ToList();
        var types = troubled.Select(one => one.Type).Concat(stacks.Select(_ => "stack")).ToList();
        var summary = types.Count == 0 ? "nothing is in trouble"
            : string.Join(", ", types.CountBy(type => type).Select(kind => Wording.Count(kind.Value, kind.Key))) + " in trouble";

        // Nodes that report the same problem, such as a service's port on which nothing listens, share one reason.
        var reasons =
            from one in troubled
            let text = (one.Type == "service" ? $"{one.Summary}; " : "") + one.Reasons[0].Text
            let isReported = one.Type == "node"
                && ProblemReasons.Of(_view, _view.Nodes.Get(one.Id)!).Any(problem => Wording.Plain(problem.Text) == text)
            group one.Name by (one.Type, Id: isReported ? "" : one.Id, Text: text, one.Reasons[0].Remedy) into same
            let kind = same.Distinct().Count() > 1 ? "nodes" : same.Key.Type
            select new Reason($"{kind} {Wording.Names(same)}", same.Key.Text, same.Key.Remedy);
        return new("swarm", _view.Cluster?.Id ?? "", "", summary, reasons.Concat(stacks));
    }

    private IEnumerable<Reason> CatchUpOf(Node node) => CatchingUp?.GetValueOrDefault(node.Id) is { } progress
        ? [new(Wording.Name(node), $"this manager is catching up with the leader: {progress}") { IsNote = true }]
        : [];
}
