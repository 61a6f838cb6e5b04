using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Projects;

/// <summary>
/// Gives a task no node during a <see cref="Succession"/>. The daemon lists it before the volumes, whose route would place the task.
/// </summary>
internal sealed class SuccessionFeature : ExplainingFeature
{
    public override IEnumerable<IReconciler> Reconcilers() => [new SuccessionDeadlocks()];

    public override TaskRoute? Route(StoreView view, SwarmTask task) =>
        WaitOf(view, task) is { } wait ? new([], IsRequired: true, wait.Error) : null;

    public override IEnumerable<Reason> ExplainPending(
        StoreView view, string subject, SwarmTask task, PlacementReasons rules, DateTimeOffset now)
    {
        if (WaitOf(view, task) is not { } wait)
        {
            return [];
        }

        var remedy = wait.IsEnding ? "" : $"see `swarm why {wait.Writer.Id}`, and deploy again if that task's update has failed";
        return [new(subject, $"is {wait.Error}", remedy) { IsNote = wait.IsEnding }];
    }

    /// <summary>A writer that is stopping is named first, because an update stops the next one only after it.</summary>
    private static Succession? WaitOf(StoreView view, SwarmTask task) => Succession.Of(view, task).MaxBy(wait => wait.IsEnding);
}
