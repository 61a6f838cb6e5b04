using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>
/// Follows a service from poll to poll, with a <see cref="SlotTracker"/> for each slot, or for each node of a global one.
/// </summary>
internal sealed class ConvergenceTracker
{
    public Json Service { get; private set; } = Json.Absent;

    /// <summary>By slot number or node ID, in that order.</summary>
    public OrderedDictionary<string, SlotTracker> Slots { get; private set; } = [];

    public Json Mode => Service.At("Spec", "Mode");

    public bool IsJob => Mode.At("ReplicatedJob").Exists || Mode.At("GlobalJob").Exists;

    public bool IsGlobal => Mode.At("Global").Exists || Mode.At("GlobalJob").Exists;

    /// <summary>The number of tasks that a replicated service or job asks for.</summary>
    public long Replicas => IsJob ? Mode.Number("ReplicatedJob", "TotalCompletions") : Mode.Number("Replicated", "Replicas");

    /// <summary>Takes the service, absent when it is gone, and its tasks; true when a slot has got further than ever.</summary>
    public bool Observe(Json service, IEnumerable<Json> tasks, DateTimeOffset now = default, bool isOld = false)
    {
        var (before, isFurther, iteration) = (Slots, false, service.Number("JobStatus", "JobIteration", "Index"));
        (Service, Slots) = (service, []);
        foreach (var slot in tasks.Where(task => task.Text("DesiredState") != "remove")
            .Where(task => task.At("JobIteration").Exists ? task.Number("JobIteration", "Index") == iteration : !IsJob || iteration == 0)
            .OrderBy(task => task.Number("Slot")).ThenBy(task => task.Text("NodeID"), StringComparer.Ordinal)
            .GroupBy(task => IsGlobal ? task.Text("NodeID") : task.At("Slot").Raw()))
        {
            Slots[slot.Key] = before.GetValueOrDefault(slot.Key) ?? new();
            isFurther |= Slots[slot.Key].Observe(slot, now, isOld);
        }

        return isFurther;
    }
}
