using Google.Protobuf.WellKnownTypes;
using State = SwarmNet.Protocol.JobRun.Types.State;

namespace SwarmNet.Features.Schedules;

/// <summary>
/// Brings the runs of one service up to the present, on a clone that is about to be stored. A run begins in the write that moves the time of the next one on,
/// so no leader can begin it again.
/// </summary>
internal sealed class RunKeeper
{
    /// <summary>A run still begins so much after its time, which outlasts an election. Later it is missed.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private const int MaxPast = 50;
    private const ulong MaxCounted = 10_000;

    // A clock that goes back repeats no run, unless it goes back by more than this: then it had been wrong.
    private static readonly TimeSpan s_correction = TimeSpan.FromDays(1);

    private readonly StoreView _view;
    private readonly Service _service;
    private readonly DateTimeOffset _now;
    private readonly JobRuns _runs;
    private readonly Schedule? _schedule;

    public RunKeeper(StoreView view, Service service, DateTimeOffset now)
    {
        (_view, _service, _now) = (view, service, now);
        var isOn = Schedule.IsOn(service);
        _runs = service.Runs ??= new JobRuns();
        service.JobStatus ??= new JobStatus { JobIteration = new Protocol.Version() };
        try
        {
            _schedule = isOn ? Schedule.Read(service.Spec) : null;
            (_runs.Shape, _runs.Problem) = (_schedule?.Shape, string.Empty);
        }
        catch (FormatException e)
        {
            // The leader that took the labels may have had other time zones.
            _runs.Problem = e.Message;
            _runs.Shape ??= service.Spec.Replicated is null ? null : new ReplicatedJob { MaxConcurrent = 1, TotalCompletions = 1 };
        }
    }

    private Overlap Overlap => _schedule?.Overlap ?? Overlap.Skip;

    private ulong Iteration => _service.JobStatus.JobIteration.Index();

    /// <summary>Ends the run that is over, and begins the one that is due.</summary>
    public void Advance()
    {
        if (!Schedule.IsOn(_service) && _service.Spec is { ReplicatedJob: null, GlobalJob: null })
        {
            GiveUp();
            return;
        }

        if (_service.IsStopped())
        {
            Cancel("the service was stopped");
        }
        else if (_runs.Running is not null && RunOutcome.Of(_view, _service, _now) is { } outcome)
        {
            End(outcome.State, outcome.Message);
        }

        BeginWaiting();
        if (_runs.Problem.Length == 0)
        {
            Follow(_service.IsStopped() ? null : _schedule?.Times);
        }

        KeepTasks();
    }

    /// <summary>A run by hand, after <see cref="Advance"/>. What would be skipped is refused.</summary>
    public void RunByHand()
    {
        var name = _service.Spec.Annotations.Name;
        if (_service.IsStopped())
        {
            throw Refuse.Precondition($"service {name} is stopped: start it before it is to run");
        }

        if (Obstacle() is { } obstacle)
        {
            throw Refuse.Precondition($"service {name} cannot run now: {obstacle}; wait for it, or see --schedule-overlap (label {Schedule.OverlapLabel})");
        }

        Offer(new JobRun { DueAt = _now.ToTimestamp(), ByHand = true });
        KeepTasks();
    }

    private void Follow(Timetable? times)
    {
        var plannedAt = _runs.PlannedAt?.ToDateTimeOffset() ?? _now;
        if (times is null)
        {
            (_runs.NextAt, _runs.Rule) = (null, string.Empty);
        }
        else if (times.Rule != _runs.Rule || plannedAt - _now > s_correction)
        {
            var from = plannedAt > _now && plannedAt - _now <= s_correction ? plannedAt : _now;
            Plan(times, from, origin: DateTimeOffset.FromUnixTimeSeconds(from.ToUnixTimeSeconds()));
        }
        else if (_runs.NextAt?.ToDateTimeOffset() is { } first && first <= _now)
        {
            // Of all that have come only the last can take place.
            var due = Times(times, first > _now - Grace ? first : times.After(_now - Grace, first), first).Select(time => (DateTimeOffset?)time).LastOrDefault();
            var missed = (ulong)Times(times, first, first).TakeWhile(time => time != due).Take((int)MaxCounted).Count();
            if (missed > 0)
            {
                var message = "no leader could start it in time, or the leader's clock jumped";
                Record(new JobRun { State = State.Missed, DueAt = first.ToTimestamp(), More = missed - 1, Message = missed == MaxCounted ? $"{message}; more were not counted" : message });
            }

            if (due is { } at)
            {
                Offer(new JobRun { DueAt = at.ToTimestamp() });
            }

            Plan(times, _now, first);
        }
    }

    /// <summary>From <paramref name="first"/> up to now.</summary>
    private IEnumerable<DateTimeOffset> Times(Timetable times, DateTimeOffset? first, DateTimeOffset origin)
    {
        for (var time = first; time <= _now; time = times.After(time.Value, origin))
        {
            yield return time.Value;
        }
    }

    private void Plan(Timetable times, DateTimeOffset from, DateTimeOffset origin) =>
        (_runs.NextAt, _runs.Rule, _runs.PlannedAt) = (times.After(from, origin)?.ToTimestamp(), times.Rule, from.ToTimestamp());

    private string? Obstacle() => _runs.Waiting is not null ? "another run waits already"
        : _runs.Running is { } running && Overlap == Overlap.Skip ? $"run {running.Iteration} is under way" : null;

    private void Offer(JobRun run)
    {
        if (Obstacle() is { } obstacle)
        {
            (run.State, run.Message) = (State.Skipped, obstacle);
            Record(run);
            return;
        }

        if (_runs.Running is not null && Overlap == Overlap.Replace)
        {
            End(State.Cancelled, "replaced by the next run");
        }

        _runs.Waiting = run;
        BeginWaiting();
    }

    /// <summary>Two runs never have tasks at once, except on a node that is down and cannot tell.</summary>
    private void BeginWaiting()
    {
        if (_runs is not { Waiting: { } run, Running: null }
            || _view.TasksOfService(_service.Id).Any(task => !task.IsFinished() && _view.Nodes.Get(task.NodeId) is { Status.State: not NodeState.Down }))
        {
            return;
        }

        (run.State, run.Iteration, run.StartedAt) = (State.Running, Iteration + 1, _now.ToTimestamp());
        _service.JobStatus = new JobStatus { JobIteration = new Protocol.Version { Index = run.Iteration }, LastExecution = run.StartedAt };
        (_runs.Running, _runs.Waiting) = (run, null);
    }

    private void End(State state, string message)
    {
        var run = _runs.Running;
        (run.State, run.Message, run.EndedAt, _runs.Running) = (state, message, _now.ToTimestamp(), null);
        Record(run);
    }

    private void Cancel(string why)
    {
        if (_runs.Running is not null)
        {
            End(State.Cancelled, why);
        }

        if (_runs.Waiting is { } waiting)
        {
            (waiting.State, waiting.Message, _runs.Waiting) = (State.Cancelled, why, null);
            Record(waiting);
        }
    }

    private void Record(JobRun run)
    {
        if (run.State == State.Skipped && _runs.Past is [.., { State: State.Skipped } last] && last.Message == run.Message)
        {
            last.More++;
            return;
        }

        _runs.Past.Add(run);
        if (_runs.Past.Count > MaxPast)
        {
            _runs.Past.RemoveAt(0);
        }
    }

    private void KeepTasks()
    {
        if (_schedule is { Keep: var keep })
        {
            _runs.KeptFrom = Iteration + 1 - Math.Min((ulong)keep, Iteration + 1);
        }
    }

    /// <summary>It was a job by its labels alone, and is none any more once the tasks of its runs are on their way out.</summary>
    private void GiveUp()
    {
        Cancel("its schedule was removed");
        Follow(null);
        _runs.KeptFrom = ulong.MaxValue;
        if (_view.TasksOfService(_service.Id).All(task => task.DesiredState == TaskState.Remove))
        {
            (_service.Runs, _service.JobStatus) = (null, null);
        }
    }
}
