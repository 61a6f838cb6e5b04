using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.DeadNodes;

/// <summary>The label of the swarm, or of a node, that says for how long a worker may be down.</summary>
internal static class DeadNodeLabel
{
    public const string Name = "swarmnet.remove-dead-nodes";

    /// <summary>Its text; null where it is absent.</summary>
    public static string? Of(Annotations? annotations) => annotations?.Labels.GetValueOrDefault(Name);

    /// <summary>Its time; null for none, for <c>never</c>, and for nonsense that a version without the check has stored.</summary>
    public static TimeSpan? Patience(Annotations? annotations) => KnownLabels.RemoveDeadNodes.ReadOrDefault(annotations?.Labels);
}
