using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Rebalancing;

/// <summary>Finds replicas that share a host although a node without any would take one.</summary>
internal static class SharedHosts
{
    public static Reason? Explain(StoreView view, Service service, DateTimeOffset now)
    {
        var byNode = view.TasksOfService(service.Id).Where(task => task.IsRunnable() && view.Nodes.Get(task.NodeId) is not null)
            .ToLookup(task => task.NodeId);
        if (byNode.MaxBy(tasks => tasks.Count())?.ToList() is not { Count: > 1 } crowd || !IsFreeToSpread(view, service))
        {
            return null;
        }

        var sample = new SwarmTask(crowd[0]) { Spec = service.Spec.Task };
        var (host, filters, preferences) = (view.Nodes.Get(sample.NodeId)!, new FilterRun(view, sample), SpreadTree.Levels(sample));
        if (!Filter.IsReady(host) || view.Nodes.All.Where(IsSpare).OrderBy(Wording.Name).FirstOrDefault(HasRoom) is not { } spare)
        {
            return null;
        }

        var name = service.Spec.Annotations.Name;
        var text = $"{crowd.Count} replicas share {Wording.Name(host)}, while {Wording.Name(spare)} has none";
        return new(name, text, $"run `swarm service rebalance {name}`") { IsNote = true };

        // Preferences can call for a shared host, so only a node of the same group or of an empty one counts.
        bool IsSpare(Node node) => !byNode.Contains(node.Id) && Arrivals.CalmAt(node) <= now && filters.Passes(new NodeInfo(node))
            && (preferences.TrueForAll(group => group(node) == group(host)) || IsInEmptyGroup(node));

        bool IsInEmptyGroup(Node node) => byNode.All(tasks => preferences[0](view.Nodes.Get(tasks.Key)!) != preferences[0](node));

        bool HasRoom(Node node) => filters.Passes(MovePlanner.InfoOf(view, node));
    }

    /// <summary>Replicas with data on their node may share it on purpose.</summary>
    private static bool IsFreeToSpread(StoreView view, Service service) => RebalanceRules.Obstacle(view, service, isNamed: false) is null
        && RebalanceRules.ObstacleToEvening(view, service, isNamed: false) is null && RebalanceStep.Awaited(view, service) is null;
}
