using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>
/// Follows a service from poll to poll, with a <see cref="SlotTracker"/> for each slot, or for each node of a global one.
/// </summary>
internal sealed class ConvergenceTracker
{
    /// <summary>Null before the first poll, and when the service is gone.</summary>
    public EngineService? Service { get; private set; }

    /// <summary>By slot number or node ID, in that order.</summary>
    public OrderedDictionary<string, SlotTracker> Slots { get; private set; } = [];

    public bool IsJob => Service.IsJob;

    public bool IsGlobal => Service.IsGlobal;

    /// <summary>The number of tasks that a replicated service or job asks for.</summary>
    public long Replicas => IsJob ? (long)(Service.Mode.ReplicatedJob?.TotalCompletions ?? 0) : Service.Replicas;

    /// <summary>Takes the service, null when it is gone, and its tasks; true when a slot has got further than ever.</summary>
    public bool Observe(EngineService? service, IEnumerable<TaskResponse> tasks, DateTimeOffset now = default, bool isOld = false)
    {
        var (before, isFurther, iteration) = (Slots, false, service?.JobStatus?.JobIteration.Index ?? 0);
        (Service, Slots) = (service, []);
        foreach (var slot in tasks.Where(task => task.Desired != "remove")
            .Where(task => task.JobIteration is { } own ? (own.Index ?? 0) == iteration : !IsJob || iteration == 0)
            .OrderBy(task => task.SlotNumber).ThenBy(task => task.NodeId, StringComparer.Ordinal)
            .GroupBy(task => IsGlobal ? task.NodeId : $"{task.Slot}"))
        {
            Slots[slot.Key] = before.GetValueOrDefault(slot.Key) ?? new();
            isFurther |= Slots[slot.Key].Observe(slot, now, isOld);
        }

        return isFurther;
    }
}
