using Google.Protobuf.WellKnownTypes;
using SwarmNet.Agent.Executor;
using SwarmNet.Features.Dependencies;
using SwarmNet.Manager.Orchestrators;
using Change = SwarmNet.Protocol.DeployedService.Types.Change;
using Fault = SwarmNet.Protocol.DeployedService.Types.Fault;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Deployments;

/// <summary>Decides how a stack's latest deployment stands, from the stored services and tasks alone. Pure.</summary>
internal sealed class DeploymentJudge(StackState stack, DateTimeOffset now)
{
    /// <summary>A slot whose tasks have ended this often in a row keeps failing.</summary>
    public const ulong ManyFailures = 3;

    // Each service's message is stored, and a record must fit into one log entry.
    private const int MaxMessageLength = 300;

    // A task has served once it has run this long. The CLI watches for as long.
    private static readonly TimeSpan s_stable = TimeSpan.FromSeconds(5);

    // A task that exits with 0 and is restarted after this long or longer is meant to do so.
    private static readonly TimeSpan s_longDelay = TimeSpan.FromMinutes(1);

    private readonly StoreView _view = stack.View;

    /// <summary>A failed deployment can still succeed, for example when the node that it lacked is added.</summary>
    public static bool IsOpen(DeploymentRecord record) => record.Outcome is Outcome.Running or Outcome.Failed;

    /// <summary>Whether two specifications are the same version. A restart, scaling and new credentials make no other one.</summary>
    public static bool IsSameVersion(ServiceSpec a, ServiceSpec b)
    {
        var restarted = b.Clone();
        restarted.Task.ForceUpdate = a.Task.ForceUpdate;
        return UpdateGateFeature.RunTheSame(a, restarted);
    }

    /// <summary>The latest record as it stands now; null if the stack has none.</summary>
    public DeploymentRecord? Latest()
    {
        if (stack.Latest is not { } stored || !IsOpen(stored))
        {
            return stack.Latest;
        }

        var record = stored.Clone();
        List<Verdict> verdicts = [];
        var hasMigrated = true;
        foreach (var member in record.Services.Where(member => !member.IsBystander))
        {
            var service = stack.Find(member.Spec.Annotations.Name);
            var verdict = Judge(member.Spec, service);
            if (verdict.Fault == Fault.RolledBack && member.Change == Change.Deployed && record.ReturnsWith.Length == 0)
            {
                record.ReturnsWith = member.Spec.Annotations.Name;
                record.IsReturning = true;
            }

            member.Fault = verdict.Fault;
            member.Message = verdict.Fault == Fault.None ? "" : Wording.Plain(TaskStatusLimits.Cut(verdict.Text, MaxMessageLength));
            verdicts.Add(verdict with { Text = $"{member.Spec.Annotations.Name}: {verdict.Text}" });
            member.IsJob |= service is not null && stack.IsJob(service);
            hasMigrated &= !member.IsJob || verdict.Outcome == Outcome.Succeeded;
        }

        record.HasMigrated |= hasMigrated;

        // Services come after those that they depend on, so the first failure is the cause of the others.
        var worst = verdicts.Find(verdict => verdict.Outcome == Outcome.Failed)
            ?? verdicts.Find(verdict => verdict.Outcome == Outcome.Superseded)
            ?? verdicts.Find(verdict => verdict.Outcome == Outcome.Running)
            ?? Verdict.Done;
        if (record.Outcome == Outcome.Running || worst.Outcome == Outcome.Succeeded)
        {
            record.Outcome = worst.Outcome;
            record.IsReturning &= worst.Outcome == Outcome.Failed;
            record.Message = Wording.Plain(worst.Text);
            record.EndedAt = worst.Outcome == Outcome.Running ? null : now.ToTimestamp();
        }

        return record;
    }

    /// <summary>Why a service no longer has the deployed version.</summary>
    private static Verdict OfReplaced(Service service)
    {
        if (service.UpdateStatus is not { State: >= State.UpdateRollbackStarted })
        {
            return new(Fault.Replaced, "was changed by another command");
        }

        if (service.UpdateStatus.IsReturn)
        {
            return new(Fault.ReturnedWithOther, "has returned to its previous version");
        }

        if (service.History is not [.., { State: State.UpdateRollbackStarted } undone, _])
        {
            return new(Fault.Replaced, "was rolled back by another command");
        }

        var text = undone.Failure is { Err.Length: > 0 } cause ? $"update rolled back: {cause.Err}" : undone.Message;
        return new(Fault.RolledBack, text);
    }

    /// <summary>Whether a service's update is paused for a failure that has passed: every slot that it has reached serves again.</summary>
    public bool HasRecovered(Service service)
    {
        if (service.UpdateStatus?.State != State.UpdatePaused)
        {
            return false;
        }

        var slots = CurrentSlots(service);
        return slots.Count > 0 && slots.TrueForAll(slot => slot.Live.Any(HasServed));
    }

    private Verdict Judge(ServiceSpec deployed, Service? service)
    {
        if (service is null)
        {
            return new(Fault.Removed, "was removed by another command");
        }

        if (!IsSameVersion(deployed, service.Spec))
        {
            return OfReplaced(service);
        }

        if (service.IsStopped() || service.Runs is not null)
        {
            return Verdict.Done;
        }

        // The tasks of a held service are those of its previous version, even if they have completed.
        if (service.IsOnHold())
        {
            return new(Outcome.Running, service.UpdateStatus.Message);
        }

        var slots = CurrentSlots(service);
        var wanted = UnmetDependency.Wanted(_view, service);
        var completed = slots.Count(slot => HasCompleted(service, slot));
        if (completed > 0 && completed >= wanted)
        {
            return Verdict.Done;
        }

        if (service.UpdateStatus?.State is State.UpdatePaused or State.UpdateRollbackPaused)
        {
            return new(Fault.Paused, service.UpdateStatus.Message);
        }

        if (slots.SelectMany(slot => slot.Live).Any(task => task.Status.Err == TaskErrors.Overdue))
        {
            return new(Fault.Unhealthy, TaskErrors.Overdue);
        }

        var mustComplete = service.JobStatus is not null || stack.IsMigration(service);
        var open = slots.FindAll(slot => !HasCompleted(service, slot) && (mustComplete || !slot.Live.Any(HasServed)));
        var isUpdating = service.UpdateStatus?.State is State.UpdateUpdating or State.UpdateRollbackStarted;
        if (isUpdating)
        {
            return new(Outcome.Running, service.UpdateStatus!.Message);
        }

        if (slots.Count - open.Count >= wanted)
        {
            return Verdict.Done;
        }

        return open.Select(slot => FailureOf(slot.Newest)).OfType<Verdict>().FirstOrDefault()
            ?? new(Outcome.Running, open is [{ Newest.Status.Err: { Length: > 0 } error }, ..] ? error : "waiting for its tasks");
    }

    /// <summary>The slots whose newest task is of the service's current version, or of a job's current run.</summary>
    private List<Slot> CurrentSlots(Service service)
    {
        var revisions = new Revisions();
        var isGlobal = service.Spec.Global is not null || service.Spec.GlobalJob is not null;
        return [.. _view.TasksOfService(service.Id).Where(task => task.DesiredState != TaskState.Remove)
            .GroupBy(task => new SlotKey(service.Id, task.Slot, isGlobal ? task.NodeId : string.Empty))
            .Select(group => Slot.Of(group.Key, group))
            .Where(slot => slot.Live.Any(IsCurrent) || IsCurrent(slot.Newest) || service.JobStatus is not null)
            .Select(slot => new Slot(slot.Number, slot.NodeId, slot.Tasks.Where(IsCurrent))).Where(slot => slot.Tasks.Count > 0)];

        bool IsCurrent(SwarmTask task) => service.JobStatus is { } job
            ? task.JobIteration.Index() == job.JobIteration.Index()
            : !revisions.IsDirty(service, task, _view.Nodes.Get(task.NodeId));
    }

    private bool HasServed(SwarmTask task) =>
        task.Status.State == TaskState.Running && now - (task.Lineage?.RunningSince?.ToDateTimeOffset() ?? task.StateTime()) >= s_stable;

    private static bool HasCompleted(Service service, Slot slot) => service.Spec.Task.Restart?.Delay?.ToTimeSpan() >= s_longDelay
        ? slot.Newest.Status.State == TaskState.Complete || slot.Newest.Lineage?.LastFailure?.State == TaskState.Complete
        : slot.Newest.Status.State == TaskState.Complete && (service.JobStatus is not null || !RestartRules.ShouldRestart(slot.Newest));

    private static Verdict? FailureOf(SwarmTask task)
    {
        if (task.Status.State is TaskState.Failed or TaskState.Rejected && !RestartRules.ShouldRestart(task))
        {
            return new(Fault.FailedForGood, task.Status.Err);
        }

        if (task.Lineage is not { Failures: >= ManyFailures, LastFailure: { } last })
        {
            return null;
        }

        // A program that crashes quickly may only be waiting for its database.
        var isHopeless = TaskErrors.CannotExecute(last.Err) || !RestartBackoff.IsStillQuick(task);
        return isHopeless ? new(Fault.KeepsFailing, $"its tasks keep ending: {last.Err}") : null;
    }

    private sealed record Verdict(Outcome Outcome, string Text)
    {
        public Verdict(Fault fault, string text)
            : this(fault is Fault.Replaced or Fault.Removed or Fault.ReturnedWithOther ? Outcome.Superseded : Outcome.Failed, text) =>
            Fault = fault;

        public static Verdict Done { get; } = new(Outcome.Succeeded, "");

        public Fault Fault { get; }
    }
}
