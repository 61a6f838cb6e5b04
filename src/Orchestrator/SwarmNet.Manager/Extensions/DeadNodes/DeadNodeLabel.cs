using SwarmNet.Protocol;

namespace SwarmNet.Manager.Extensions.DeadNodes;

/// <summary>The label of the swarm, or of a node, that says for how long a worker may be down.</summary>
internal static class DeadNodeLabel
{
    public const string Name = "swarmnet.remove-dead-nodes";

    // Less would take a node for a restart of its daemon.
    private static readonly TimeSpan s_least = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_most = TimeSpan.FromDays(365);

    /// <summary>Its text; null where it is absent.</summary>
    public static string? Of(Annotations? annotations) => annotations?.Labels.GetValueOrDefault(Name);

    /// <summary>Throws a <see cref="FormatException"/> for one that makes no sense.</summary>
    public static void Check(Annotations? annotations)
    {
        if (Of(annotations) is { } text and not "never" && Patience(annotations) is null)
        {
            throw LabelValue.Wrong(Name, text, "never, or a time from 1m to 365d such as 30m, 24h or 7d,");
        }
    }

    /// <summary>Its time; null for none, for <c>never</c>, and for nonsense that a version without the check has stored.</summary>
    public static TimeSpan? Patience(Annotations? annotations)
    {
        try
        {
            return Of(annotations) != "never" && LabelValue.Duration(annotations?.Labels, Name, s_most) is { } time && time >= s_least ? time : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
