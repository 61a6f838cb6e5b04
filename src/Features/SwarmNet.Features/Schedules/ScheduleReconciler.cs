namespace SwarmNet.Features.Schedules;

/// <summary>Looks at each scheduled service when a run is due or one of its tasks has ended. It remembers nothing but when to look.</summary>
internal sealed class ScheduleReconciler : QueueReconciler
{
    // Timers do not follow a clock that is set: a look comes within the grace of a run in any case.
    private static readonly TimeSpan s_idle = RunKeeper.Grace / 2;

    // Nodes that come or go can end a run too.
    private static readonly TimeSpan s_busy = TimeSpan.FromSeconds(5);

    // One look for many reports of a large job.
    private static readonly TimeSpan s_gather = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<string> _scheduled = new(StringComparer.Ordinal);

    public override bool Wants(in StoreEvent change) => change.After is Service service ? IsConcerned(service)
        : change.After is SwarmTask { JobIteration: not null } task && (task.IsFinished() || task.DesiredState > TaskState.Complete);

    public override void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (change.After is Service service)
        {
            Queue.Mark(service.Id, now);
        }
        else if (change.After is SwarmTask task && _scheduled.Contains(task.ServiceId))
        {
            Queue.Mark(task.ServiceId, now + s_gather);
        }
    }

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now)
    {
        _scheduled.Clear();
        return view.Services.All.Where(IsConcerned).Select(service => service.Id);
    }

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Services.Get(id) is not { } stored || !IsConcerned(stored))
        {
            _scheduled.Remove(id);
            return;
        }

        _scheduled.Add(id);
        var service = stored.Clone();
        new RunKeeper(view, service, now).Advance();
        var latest = now + (service.Runs is { Running: null, Waiting: null } ? s_idle : s_busy);
        Queue.Mark(id, service.Runs?.NextAt?.ToDateTimeOffset() is { } next && next > now && next < latest ? next : latest);
        if (!Equals(service.Runs, stored.Runs))
        {
            batch.Add(transaction => transaction.TryUpdate(service.Clone()), () => Queue.Mark(id, now));
        }
    }

    private static bool IsConcerned(Service service) => service.Runs is not null || Schedule.IsOn(service);
}
