using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>What a service says about two of its tasks in one slot, while one of them goes to another node.</summary>
internal static class MoveLabels
{
    public const string Order = "swarmnet.move-order";
    public const string Timeout = "swarmnet.move-timeout";

    /// <exception cref="FormatException">One could have no effect.</exception>
    public static void Check(ServiceSpec spec)
    {
        var order = spec.Annotations.Labels.GetValueOrDefault(Order);
        var label = spec.Annotations.Labels.ContainsKey(Timeout) ? Timeout : order == "start-first" ? Order : null;
        if (label is not null && spec.Replicated is null)
        {
            throw new FormatException($"the label {label} is for replicated services: the tasks of global services and of jobs are not moved");
        }
    }

    /// <summary>Whether a drain starts the new task first: as the label says, else as updates do.</summary>
    public static bool IsStartFirst(ServiceSpec spec) => spec.Annotations?.Labels.GetValueOrDefault(Order) is { } order
        ? order == "start-first"
        : spec.Update?.Order == UpdateConfig.Types.UpdateOrder.StartFirst;

    /// <summary>Whether the label itself forbids two tasks at once.</summary>
    public static bool IsStopFirst(ServiceSpec spec) => spec.Annotations?.Labels.GetValueOrDefault(Order) == "stop-first";

    /// <summary>So long the new task may take to run.</summary>
    public static TimeSpan TimeoutOf(ServiceSpec spec) => KnownLabels.MoveTimeout.ReadOrDefault(spec.Annotations?.Labels)!.Value;
}
