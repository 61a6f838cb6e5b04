using SwarmNet.Protocol;

namespace SwarmNet.Manager.Upgrades;

/// <summary>The feature level from which each <c>swarmnet.*</c> label is honoured.</summary>
internal static class LabelLevels
{
    private const string Fence = "swarmnet.fence-after";

    private static readonly string[] s_readByWorkers = ["swarmnet.drain-time", "swarmnet.pre-stop", "swarmnet.pull-policy", Fence];

    /// <summary>The first level for a label that SwarmNet does not read.</summary>
    public static uint Of(string label) => label switch
    {
        "swarmnet.admit" or "swarmnet.allow-from" or "swarmnet.allow-privileged" or "swarmnet.cert-grace" or "swarmnet.depends-on"
            or "swarmnet.devices" or "swarmnet.drain-time" or "swarmnet.host-ip" or "swarmnet.move-order" or "swarmnet.move-timeout"
            or "swarmnet.pre-stop" or "swarmnet.privileged" or "swarmnet.pull-policy" or "swarmnet.reach" or "swarmnet.rebalance"
            or "swarmnet.rebalance-now" or "swarmnet.remove-dead-nodes" or "swarmnet.reserved-subnets" or "swarmnet.schedule"
            or "swarmnet.schedule-keep" or "swarmnet.schedule-overlap" or "swarmnet.stopped" or "swarmnet.strategy"
            or "swarmnet.timezone" => FeatureLevel.Second,
        Fence => FeatureLevel.Fencing,
        _ => FeatureLevel.First,
    };

    /// <summary>The newest label of a task that its node has to honour; null when the task has none.</summary>
    public static string? NeededBy(SwarmTask task)
    {
        string? newest = null;
        foreach (var label in s_readByWorkers)
        {
            var isSet = task.ServiceAnnotations?.Labels.ContainsKey(label) == true || task.Spec.Container?.Labels.ContainsKey(label) == true;
            newest = isSet && (newest is null || Of(label) > Of(newest)) ? label : newest;
        }

        return newest;
    }

    /// <summary>Whether a task with this label may run on the node. A Docker Engine may ignore these labels, except for a fence.</summary>
    public static bool Suits(string label, Node node) => FeatureLevel.Of(node) is var level
        && ((level == FeatureLevel.DockerEngine && label != Fence) || level >= Of(label));
}
