namespace SwarmNet.Protocol;

/// <summary>How much may be done on other nodes through a manager. It is a label of the swarm, which stock clients keep when they update it.</summary>
public static class ReachPolicy
{
    /// <summary>The label: <c>all</c> (also when absent), <c>read</c> or <c>none</c>.</summary>
    public const string Label = "swarmnet.reach";

    /// <summary>What a swarm allows; null when its label is none of the three words.</summary>
    public static ReachLevel? Of(ClusterSpec? spec) => spec?.Annotations?.Labels.GetValueOrDefault(Label) switch
    {
        null or "all" => ReachLevel.All,
        "read" => ReachLevel.Read,
        "none" => ReachLevel.None,
        _ => null,
    };

    /// <summary>The sentence that refuses a request; null when the swarm allows as much as it needs.</summary>
    public static string? Refusal(ClusterSpec? spec, ReachLevel needs) => needs <= (Of(spec) ?? ReachLevel.None) ? null
        : $"this swarm does not allow that through a manager: do it on the node itself, or allow it with 'swarm update --reach {(needs == ReachLevel.Read ? "read" : "all")}'";
}
