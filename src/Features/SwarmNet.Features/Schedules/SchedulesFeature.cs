using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;
using State = SwarmNet.Protocol.JobRun.Types.State;

namespace SwarmNet.Features.Schedules;

/// <summary>Jobs that run at given times and by hand, and not because they were created or updated.</summary>
internal sealed class SchedulesFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("schedule", "timezone");

    public override void Prepare(ServiceSpec spec) => Schedule.Check(spec);

    public override IEnumerable<IReconciler> Reconcilers() => [new ScheduleReconciler()];

    public override void Revise(StoreTransaction transaction, Service service)
    {
        var before = transaction.View.Services.Get(service.Id);
        var (isOn, isJob) = (Schedule.IsOn(service), service.Spec.ReplicatedJob is not null || service.Spec.GlobalJob is not null);
        if (!isOn && service.Runs is null)
        {
            return;
        }

        // A job does not run by the update that takes its schedule away, but by the next, as any job.
        if (!isOn && isJob && !Schedule.IsOn(before!) && !Equals(service.JobStatus, before!.JobStatus))
        {
            service.Runs = null;
            return;
        }

        service.JobStatus = before?.JobStatus;
        var keeper = new RunKeeper(transaction.View, service, transaction.Now.ToDateTimeOffset());
        keeper.Advance();
        if (!isOn && !isJob)
        {
            return;
        }

        var isForced = before is not null && service.Spec.Task.ForceUpdate > before.Spec.Task.ForceUpdate;
        if (isForced)
        {
            ServiceCommands.KeepPrevious(before!, service);
        }

        // No rollback counts as a forced update.
        service.PreviousSpec?.Task.ForceUpdate = service.Spec.Task.ForceUpdate;

        // Beside swarm-cronjob, too, a replicated service runs when it is given replicas.
        var isAsked = isForced || (service.Spec.Replicated?.Replicas > (before?.Spec.Replicated?.Replicas ?? 0) && service.IsIdle() && !service.IsStopped() && service.Runs.Waiting is null);
        if (isAsked)
        {
            keeper.RunByHand();
        }

        // Docker's client can wait for the run of a real job that has begun, and for nothing else.
        if (!(isAsked && isJob && service.Runs.Waiting is null))
        {
            ServiceCommands.Complete(service, isOn ? "the service runs by its schedule" : "the job runs when it is updated again", transaction.Now);
        }
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        var name = service.Spec.Annotations.Name;
        if (service.Runs is not { } runs)
        {
            if (service.Spec.Annotations.Labels.ContainsKey(CronjobLabels.Schedule) && !CronjobLabels.Fit(service.Spec) && CronjobLabels.IsTrue(service.Spec, CronjobLabels.Enable))
            {
                yield return new(name, $"its label {CronjobLabels.Schedule} is not followed: it is no job, and its tasks are restarted", Wording.Update(name, "--restart-condition none")) { IsNote = true };
            }

            yield break;
        }

        if (runs.Problem.Length > 0)
        {
            yield return new(name, $"its schedule is not followed: {runs.Problem}");
        }

        var runNow = $"`swarm service run {name}`";

        // What did not take place is trouble until a later run has begun.
        var begun = runs.Past.Append(runs.Running).Where(run => run?.StartedAt is not null).Max(run => run.DueAt);
        foreach (var run in runs.Past.Where(run => run.State is State.Missed or State.Skipped).GroupBy(run => run.State).Select(kind => kind.Last()))
        {
            var isOver = begun is not null && begun > run.DueAt;
            var remedy = run.State == State.Missed ? $"{runNow} runs it now" : $"see `swarm service runs {name}`, and --schedule-overlap";
            yield return new(name,
                $"{Wording.Count((long)run.More + 1, "run")} {Wording.Of(run.State)}, from {Wording.Span(now - run.DueAt.ToDateTimeOffset())} ago: {run.Message}", isOver ? "" : remedy)
            { IsNote = isOver };
        }

        if (runs.Past.LastOrDefault(run => run.StartedAt is not null) is { State: State.Failed } failed && runs.Running is null)
        {
            yield return new(name, $"run {failed.Iteration} failed: {failed.Message}", $"once the cause is fixed, {runNow}");
        }

        if (runs.Problem.Length == 0 && !service.IsStopped())
        {
            var next = runs.NextAt is { } at ? $"runs by the schedule {runs.Rule}, next in {Wording.Span(at.ToDateTimeOffset() - now)}" : "has no schedule now, and runs only by hand";
            yield return new(name, next + (runs.Waiting is null ? "" : "; a run waits for the one before it to end")) { IsNote = true };
        }
    }

    public override Action<ChangeEvents> EditEvents() => RunEvents.Edit;
}
