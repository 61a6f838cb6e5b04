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
    // Each service's message is stored, and a record must fit into one log entry.
    private const int MaxMessageLength = 300;

    // A task has served once it has run this long.
    private static readonly TimeSpan s_stable = TimeSpan.FromSeconds(5);

    private readonly StoreView _view = stack.View;

    /// <summary>After <see cref="Latest"/>: whether a service may still get on, although another one may have failed.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>A failed deployment can still succeed, for example when the node that it lacked is added.</summary>
    public static bool IsOpen(DeploymentRecord record) => record.Outcome is Outcome.Running or Outcome.Failed;

    public static bool HaveSameVerdicts(DeploymentRecord a, DeploymentRecord b) =>
        a.Outcome == b.Outcome && a.Services.Select(member => member.Fault).SequenceEqual(b.Services.Select(member => member.Fault));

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
        if (stack.Latest is not { } stored || !(IsOpen(stored) || Trials(stored).Any()))
        {
            return stack.Latest;
        }

        var record = stored.Clone();
        foreach (var (member, service) in Trials(record))
        {
            member.IsUntried = Judge(member.Spec, service, new SlotJudge(stack, now)).Outcome != Outcome.Succeeded;
        }

        if (!IsOpen(record))
        {
            return record;
        }

        var members = record.Services.Where(member => !member.IsBystander).ToList();
        var verdicts = JudgeAll(members);
        var hasMigrated = true;
        foreach (var (member, verdict) in members.Zip(verdicts))
        {
            var service = stack.Find(member.Spec.Annotations.Name);
            if (verdict.Fault == Fault.RolledBack && member.Change == Change.Deployed && record.ReturnsWith.Length == 0)
            {
                record.ReturnsWith = member.Spec.Annotations.Name;
                record.IsReturning = true;
            }

            member.Fault = verdict.Deadline is null ? verdict.Fault : Fault.None;
            member.Message = member.Fault == Fault.None ? "" : Wording.Plain(TaskStatusLimits.Cut(verdict.Text, MaxMessageLength));
            member.IsJob |= service is not null && stack.IsJob(service);
            hasMigrated &= !member.IsJob || verdict.Outcome == Outcome.Succeeded;
        }

        record.HasMigrated |= hasMigrated;

        // Services come after those that they depend on, so the first failure is the cause of the others.
        verdicts = [.. members.Zip(verdicts, (member, one) => one with { Text = $"{member.Spec.Annotations.Name}: {one.Text}" })];
        var worst = verdicts.Find(verdict => verdict is { Outcome: Outcome.Failed, Fault: not Fault.Blocked })
            ?? verdicts.Find(verdict => verdict.Outcome == Outcome.Failed)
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

    /// <summary>The services that have been started since a deployment gave them their version, and have not served with it yet.</summary>
    public IEnumerable<(DeployedService Member, Service Service)> Trials(DeploymentRecord record) =>
        from member in record.Services
        where member.IsUntried && record.Outcome != Outcome.Removed
        let service = stack.Find(member.Spec.Annotations.Name)
        where service is not null && !UntriedVersions.IsIdle(service) && IsSameVersion(member.Spec, service.Spec)
        select (member, service);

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

    /// <summary>A wait ends only when all have reached their deadlines, because one service's progress may help the others.</summary>
    private List<Verdict> JudgeAll(List<DeployedService> members)
    {
        var services = members.ConvertAll(member => stack.Find(member.Spec.Annotations.Name));
        var slots = new SlotJudge(stack, MovedAt(services.OfType<Service>()));
        List<Verdict> verdicts = [.. members.Zip(services, (member, service) => Judge(member.Spec, service, slots))];
        IsWaiting = verdicts.Exists(verdict => verdict.Deadline > now);
        return IsWaiting ? verdicts : verdicts.ConvertAll(verdict => verdict with { Deadline = null });
    }

    /// <summary>The latest of the deployment's start, an update's step, a task's completion, and the end of a task's trial.</summary>
    private DateTimeOffset MovedAt(IEnumerable<Service> services)
    {
        return services.SelectMany(TimesOf).Append(stack.Latest!.StartedAt.ToDateTimeOffset()).Max();

        IEnumerable<DateTimeOffset> TimesOf(Service service) => service.Runs is not null ? [] : _view.TasksOfService(service.Id)
            .Where(task => HasServed(task) || (task.Status.State == TaskState.Complete && task.Lineage is not { Failures: > 0 }))
            .Select(task => task.Status.State == TaskState.Running ? RunningSince(task) + s_stable : task.StateTime())
            .Concat(service.History.TakeLast(1).Select(change => change.At.ToDateTimeOffset()));
    }

    private Verdict Judge(ServiceSpec deployed, Service? service, SlotJudge slotJudge)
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
            var reason = service.UpdateStatus.Message;
            return slotJudge.Blocked(reason, default) ?? Verdict.Moving(reason);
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

        if (service.UpdateStatus is { UnplacedSince: { } unplacedSince } status)
        {
            // The updater ends the wait of an update that rolls back.
            var rollsBack = status.State == State.UpdateUpdating
                && service.Spec.Update?.FailureAction == UpdateConfig.Types.FailureAction.Rollback;
            return rollsBack ? Verdict.Moving(status.Message) : slotJudge.Unplaced(status.Message, unplacedSince.ToDateTimeOffset());
        }

        return JudgeSlots(service, slots, wanted, slotJudge);
    }

    private Verdict JudgeSlots(Service service, List<Slot> slots, long wanted, SlotJudge slotJudge)
    {
        var mustComplete = service.JobStatus is not null || stack.IsMigration(service);
        var trustsHealth = stack.TrustsHealth(service);
        var open = slots.FindAll(slot => !HasCompleted(service, slot) && (mustComplete || !slot.Live.Any(Serves)));
        var isUpdating = service.UpdateStatus?.State is State.UpdateUpdating or State.UpdateRollbackStarted;

        // Scaling down may remove a slot that serves, and keep one that waits for its data.
        var isShrinking = service.Spec.Replicated is not null && slots.Count(slot => slot.Live.Any()) > wanted;
        var isEnough = slots.Count - open.Count >= wanted && !(isShrinking && open.Count > 0);

        // An update that returns to an earlier specification finds the tasks that had ended under it.
        List<Verdict> verdicts = isEnough ? [] : [.. open.Where(slot => !isUpdating || slot.Live.Any())
            .Select(slot => slotJudge.Of(slot.Live.LastOrDefault() ?? slot.Newest))];
        return verdicts.Find(verdict => verdict.Deadline is null) ?? verdicts.MaxBy(verdict => verdict.Deadline)
            ?? (isUpdating ? Verdict.Moving(service.UpdateStatus!.Message)
                : isEnough ? Verdict.Done
                : slotJudge.Stalled("waiting for tasks of the new specification", default));

        bool Serves(SwarmTask task) => HasServed(task) || (trustsHealth && UnmetDependency.IsHealthy(task));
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

    private bool HasServed(SwarmTask task) => task.Status.State == TaskState.Running && now - RunningSince(task) >= s_stable;

    private static DateTimeOffset RunningSince(SwarmTask task) => task.Lineage?.RunningSince?.ToDateTimeOffset() ?? task.StateTime();

    private static bool HasCompleted(Service service, Slot slot) => SlotJudge.HasLongDelay(service.Spec.Task)
        ? slot.Newest.Status.State == TaskState.Complete || slot.Newest.Lineage?.LastFailure?.State == TaskState.Complete
        : slot.Newest.Status.State == TaskState.Complete && (service.JobStatus is not null || !RestartRules.ShouldRestart(slot.Newest));
}
