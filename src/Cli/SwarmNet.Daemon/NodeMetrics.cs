using System.Diagnostics.Metrics;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi;
using SwarmNet.Manager.NewNodes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>
/// Gauges of a node and of the swarm that it manages, read when they are collected. They have the names of Docker's (moby <c>daemon/metrics.go</c>, SwarmKit
/// <c>manager/metrics</c>), which people's dashboards and alerts ask for. No label has a value that a client chooses.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    private readonly Meter _meter = new("SwarmNet.Daemon");
    private readonly SwarmNode _node;

    public NodeMetrics(SwarmNode node, IOwnedContainers containers, EngineInfo engine)
    {
        _node = node;
        Gauge("engine_daemon_engine_info", "Identity and version of this daemon", () => [new(1, new("daemon_id", engine.Id), new("version", engine.Version))]);
        Gauge(
            "engine_daemon_container_states_containers",
            "Containers of this host",
            () => ByState(["running", "paused", "stopped"], containers.List().Select(container => StateOf(container.State))));
        Gauge("swarm_node_info", "Identity of this node in its swarm", () => node.Identity is { } own ? [new(1, new("node_id", own.NodeId), new("swarm_id", own.ClusterId))] : []);
        Gauge("swarm_node_manager", "1 on a manager, else 0", () => [new(node.Manager is null ? 0 : 1)]);
        Gauge("swarm_manager_leader", "1 on the leader, else 0", () => [new(node.Manager is { IsLeader: true } ? 1 : 0)]);
        OfStore("swarm_manager_nodes", "Nodes", view => ByState(Enum.GetValues<NodeState>(), view.Nodes.All.Select(other => other.Status?.State ?? default)));
        Gauge("swarmnet.nodes.unfit", "Nodes by condition", () => node.Manager is { } manager ? ByCondition(manager.Store.View) : []);
        Gauge("swarmnet.nodes.problems", "Problems that nodes report", () => node.Manager is { } manager ? ByKind(manager.Store.View) : []);
        OfStore("swarm_manager_tasks_total", "Tasks", view => ByState(Enum.GetValues<TaskState>(), view.Tasks.All.Select(task => task.Status?.State ?? default)));
        OfStore("swarm_manager_services_total", "Services", view => [new(view.Services.Count)]);
        OfStore("swarm_manager_networks_total", "Networks", view => [new(view.Networks.Count)]);
        OfStore("swarm_manager_secrets_total", "Secrets", view => [new(view.Secrets.All.Count(secret => !secret.Internal))]);
        OfStore("swarm_manager_configs_total", "Configs", view => [new(view.Configs.Count)]);
    }

    public void Dispose() => _meter.Dispose();

    private static string StateOf(ContainerState state) => state switch
    {
        ContainerState.Running or ContainerState.Restarting => "running",
        ContainerState.Paused => "paused",
        _ => "stopped",
    };

    /// <summary>A state that nothing is in counts 0: an alert needs its series before it fires.</summary>
    private static IEnumerable<Measurement<int>> ByState<T>(T[] states, IEnumerable<T> found)
        where T : notnull
    {
        var counts = found.CountBy(state => state).ToDictionary();
        return states.Select(state => new Measurement<int>(counts.GetValueOrDefault(state), new KeyValuePair<string, object?>("state", $"{state}".ToLowerInvariant())));
    }

    private static IEnumerable<Measurement<int>> ByCondition(StoreView view) => NodeConditions.All.Select(name => new Measurement<int>(
        view.Nodes.All.Count(node => NodeConditions.Of(node).Contains(name)), new KeyValuePair<string, object?>("condition", name)));

    private static IEnumerable<Measurement<int>> ByKind(StoreView view)
    {
        var counts = view.Nodes.All.SelectMany(NodeProblems.Of).CountBy(problem => problem.Kind).ToDictionary();
        return Enum.GetValues<NodeProblem.Types.Area>().Select(kind => new Measurement<int>(
            counts.GetValueOrDefault(kind), new KeyValuePair<string, object?>("kind", $"{kind}".ToLowerInvariant())));
    }

    private void Gauge(string name, string description, Func<IEnumerable<Measurement<int>>> observe) => _meter.CreateObservableGauge(name, observe, description: description);

    private void OfStore(string name, string objects, Func<StoreView, IEnumerable<Measurement<int>>> observe) =>
        Gauge(name, objects + " in this manager's store", () => _node.Manager is { } manager ? observe(manager.Store.View) : []);
}
