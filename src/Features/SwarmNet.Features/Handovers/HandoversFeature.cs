using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.Handovers;

/// <summary>Shortens the time in which a project gives no answer while its tasks are replaced, in an update or a drain.</summary>
internal sealed class HandoversFeature : ExplainingFeature
{
    // Changes of tasks and nodes end most waits. These looks are for the timeouts.
    private static readonly TimeSpan s_preparationPoll = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_gapPoll = TimeSpan.FromMilliseconds(250);

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        foreach (var task in view.TasksOfService(service.Id))
        {
            if (DrainGap.OfDrained(view, task, now)?.AwaitedPreparation(task) is { } other)
            {
                var text = $"keeps running on {Wording.NodeName(view, task.NodeId)} until {Wording.Name(view, other)} is ready to move too";
                yield return new(Wording.Name(view, task), text) { IsNote = true };
            }
        }
    }

    internal override bool ConnectsAtStart(StoreView view, string nodeId) => EarlyPreparation.IsSupported(view, nodeId);

    internal override bool PreparesUpdate(StoreView view, Service service, SwarmTask old, SwarmTask successor) =>
        EarlyPreparation.SuitsUpdate(view, service, old, successor);

    internal override DateTimeOffset? DelaysHandover(StoreView view, SwarmTask task, DateTimeOffset now)
    {
        if (DrainGap.OfDrained(view, task, now) is not { } gap)
        {
            return null;
        }

        if (gap.AwaitedPreparation(task) is not null)
        {
            return NextTick(now, s_preparationPoll);
        }

        return gap.AwaitsDependants(task) ? NextTick(now, s_gapPoll) : null;
    }

    internal override DateTimeOffset? DelaysStart(StoreView view, SwarmTask task, DateTimeOffset now) =>
        DrainGap.OfDependant(view, task, now)?.AwaitsDependencies(task) == true ? NextTick(now, s_gapPoll) : null;

    /// <summary>All services ask again at the same instant, so that they share one <see cref="DrainGap"/>.</summary>
    private static DateTimeOffset NextTick(DateTimeOffset now, TimeSpan period) =>
        now + period - TimeSpan.FromTicks(now.UtcTicks % period.Ticks);
}
