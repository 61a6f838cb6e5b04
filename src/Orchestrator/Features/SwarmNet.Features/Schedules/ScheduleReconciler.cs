using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Schedules;

/// <summary>Looks at each scheduled service when a run is due or one of its tasks has ended. It remembers nothing but when to look.</summary>
internal sealed class ScheduleReconciler : IReconciler
{
    // Timers do not follow a clock that is set: a look comes within the grace of a run in any case.
    private static readonly TimeSpan s_idle = RunKeeper.Grace / 2;

    // Nodes that come or go can end a run too.
    private static readonly TimeSpan s_busy = TimeSpan.FromSeconds(5);

    // One look for many reports of a large job.
    private static readonly TimeSpan s_gather = TimeSpan.FromMilliseconds(50);

    private readonly WorkQueue<string> _queue = new(StringComparer.Ordinal);
    private readonly HashSet<string> _scheduled = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public DateTimeOffset? Due => _queue.Due;

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => change.After is Service service ? IsConcerned(service)
        : change.After is SwarmTask { JobIteration: not null } task && (task.IsFinished() || task.DesiredState > TaskState.Complete);

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now)
    {
        _queue.Clear();
        _scheduled.Clear();
        foreach (var service in view.Services.All.Where(IsConcerned))
        {
            _queue.Mark(service.Id, now);
        }
    }

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (change.After is Service service)
        {
            _queue.Mark(service.Id, now);
        }
        else if (change.After is SwarmTask task && _scheduled.Contains(task.ServiceId))
        {
            _queue.Mark(task.ServiceId, now + s_gather);
        }
    }

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var batch = new WriteBatch();
        while (batch.Count < WriteBatch.Enough && _queue.TryTake(now, out var id))
        {
            if (view.Services.Get(id) is not { } stored || !IsConcerned(stored))
            {
                _scheduled.Remove(id);
                continue;
            }

            _scheduled.Add(id);
            var service = stored.Clone();
            new RunKeeper(view, service, now).Advance();
            var latest = now + (service.Runs is { Running: null, Waiting: null } ? s_idle : s_busy);
            _queue.Mark(id, service.Runs?.NextAt?.ToDateTimeOffset() is { } next && next > now && next < latest ? next : latest);
            if (!Equals(service.Runs, stored.Runs))
            {
                batch.Add(transaction => Write(transaction, service), () => _queue.Mark(id, now));
            }
        }

        return batch.Count > 0 ? batch : null;
    }

    private static bool IsConcerned(Service service) => service.Runs is not null || Schedule.IsOn(service);

    private static bool Write(StoreTransaction transaction, Service service)
    {
        var isCurrent = transaction.View.Services.Get(service.Id)?.Meta.Version.Index == service.Meta.Version.Index;
        if (isCurrent)
        {
            transaction.Update(service.Clone());
        }

        return isCurrent;
    }
}
