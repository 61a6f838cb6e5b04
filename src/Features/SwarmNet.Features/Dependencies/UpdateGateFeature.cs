using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Access;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Upgrades;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Dependencies;

/// <summary>
/// Puts an update on hold until the rest of its deployment has arrived, and until the jobs that the service depends on have completed.
/// It also keeps the <see cref="DependencyOrder"/>. <see cref="UpdateGate"/> ends the hold.
/// </summary>
internal sealed class UpdateGateFeature : ExplainingFeature
{
    /// <summary>The Docker CLI sends a stack's secrets one by one, and then its services in a random order.</summary>
    public static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    public static bool IsInStack(Service service) => service.Spec.Annotations.Labels.ContainsKey(StoreView.StackLabel);

    public override IEnumerable<IReconciler> Reconcilers() => [new UpdateGate()];

    /// <summary>Docker's counts have no word for a service that is no job, and whose tasks have all completed.</summary>
    public override IEnumerable<(string Name, string Text)> Fields(RouteContext api, ApiTopic topic) =>
        topic is ApiTopic.StatusSection { Counts: { Running: 0, Desired: > 0 and var desired } } status
            && (ulong)Migrations.CompletedSlots(status.View, status.Service) >= desired ? [("Outcome", "completed")] : [];

    public override void Revise(StoreTransaction transaction, Service service)
    {
        var (view, before) = (transaction.View, transaction.View.Services.Get(service.Id));
        service.Hold = null;
        if (before is null || service.IsGated || service.Runs is not null)
        {
            return;
        }

        // A job runs again with each update. A failed migration that is an ordinary service needs a change for that.
        if (service is { JobStatus: null, UpdateStatus: null } && RunTheSame(before.Spec, service.Spec)
            && AwaitedJobs.HasFailed(view, before, Now(transaction)))
        {
            service.Spec.Task.ForceUpdate++;
            ServiceHistory.Updated(service, before.Spec, transaction.Now);
        }

        var held = before.IsOnHold() ? before.Hold : null;

        // The restart of a stopped service keeps an older specification as the previous one, which a hold would run.
        if (held is null && service.JobStatus is null && before.IsStopped() && OperateRules.RunsTheSame(before.Spec, service.Spec))
        {
            return;
        }

        if (service.UpdateStatus?.State == State.UpdateRollbackStarted)
        {
            service.AbandonedTask = held is null ? service.AbandonedTask : before.Spec.Task;
        }
        else if (service.JobStatus is { } job)
        {
            // A job has no old version to keep running, so its new run waits as its first one did.
            service.IsGated = !job.Equals(before.JobStatus)
                && AwaitedJobs.Unmet(view, service, before.JobStatus?.LastExecution, Now(transaction)) is not null;
        }
        else if (!RunTheSame(held is null ? before.Spec : before.PreviousSpec, service.Spec)
            && HoldFor(transaction, before, service, held) is { } hold)
        {
            if (held is not null)
            {
                (service.PreviousSpec, service.PreviousSpecVersion) = (before.PreviousSpec.Clone(), before.PreviousSpecVersion);
            }

            service.Hold = hold;
            var message = UpdateGate.Obstacle(view, service, Now(transaction))?.Reason ?? UpdateGate.Settling;
            service.UpdateStatus = new UpdateStatus { State = State.UpdateUpdating, Message = message, StartedAt = transaction.Now };
            ServiceHistory.Follow(service, failure: null, transaction.Now);
        }
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        var name = service.Spec.Annotations.Name;
        if (service.IsOnHold() && UpdateGate.Obstacle(view, service, now) is { } obstacle)
        {
            yield return new(name, $"its update is {obstacle.Reason}; the previous version runs meanwhile") { IsNote = true };
        }
        else if (service.AbandonedTask is not null && AwaitedJobs.Unmet(view, service, after: null, now) is { IsHopeless: true } failed)
        {
            yield return new(name, $"its last update was rolled back: it was {failed.Reason}") { IsNote = true };
        }
        else if (service is { IsGated: false, UpdateStatus: not null } && AwaitedJobs.Missing(view, service.Spec) is [_, ..] missing)
        {
            yield return new(name, $"its updates go ahead without {Wording.List(missing)}, which does not exist") { IsNote = true };
        }
    }

    public override IEnumerable<string> Warnings(RouteContext api, ApiTopic topic) =>
        topic is ApiTopic.Change { Before: Service before, After: Service after } change
            ? Migrations.Warnings(change.Earlier, before, after)
            : [];

    internal override string? ForbidsRollback(Service service) => service.NewlyRotated().Any() ? "that would undo a rotation" : null;

    /// <summary>Null if the update has nothing to wait for.</summary>
    private static UpdateHold? HoldFor(StoreTransaction transaction, Service before, Service service, UpdateHold? held)
    {
        var (view, now) = (transaction.View, Now(transaction));
        var hold = held?.Clone() ?? new UpdateHold
        {
            JobsAfter = LastRollout(before),
            EarlierSpec = before.PreviousSpec,
            EarlierSpecVersion = before.PreviousSpecVersion,
        };

        // A failed job does not block every later change of the service, but it does block the same one, and any with its new image.
        var (wanted, image) = (service.Spec.Task, service.Spec.Task.Container?.Image);
        if (service.AbandonedTask is { } abandoned && (Essence(abandoned).Equals(Essence(wanted))
            || (image == abandoned.Container?.Image && image != before.Spec.Task.Container?.Image)))
        {
            hold.JobsAfter = null;
        }

        var mayBePartial = IsInStack(service) && (IsMovedByOneOfSeveralFiles(view, service) || AwaitedJobs.Of(view, service).Any()
            || AwaitedJobs.Missing(view, service.Spec).Count > 0);
        hold.IsWhole = false;
        hold.NotBefore = (mayBePartial ? now + SettleTime : now).ToTimestamp();
        hold.SpecVersion = service.SpecVersion.Index();
        var unmet = RotationOrder.Unmet(view, service)
            ?? AwaitedJobs.Unmet(view, service, hold.JobsAfter, now) ?? DependencyOrder.Unmet(view, service);
        return mayBePartial || held is not null || unmet is not null ? hold : null;
    }

    private static bool IsMovedByOneOfSeveralFiles(StoreView view, Service service) =>
        StoredFile.IdsIn(service.Spec.Task).Distinct().ToList() is { Count: > 1 } ids
        && ids.Select(id => StoredFile.Of(view.Secrets.Get(id)) ?? StoredFile.Of(view.Configs.Get(id)))
            .Any(file => file?.Moving.Contains(service.Id) == true);

    private static Timestamp? LastRollout(Service service) => service.History
        .LastOrDefault(change => change.State != State.UpdateUnknown || change.Kind == ServiceChange.Types.Kind.Created)?.At
        ?? service.History.FirstOrDefault()?.At;

    public static bool RunTheSame(ServiceSpec a, ServiceSpec b) =>
        Essence(a.Task).Equals(Essence(b.Task)) && CanonicalTask.Of(a.Endpoint).Equals(CanonicalTask.Of(b.Endpoint));

    // New credentials replace no task.
    private static TaskSpec Essence(TaskSpec spec)
    {
        var essence = CanonicalTask.Of(spec);
        essence.Container?.PullOptions = null;
        return essence;
    }

    private static DateTimeOffset Now(StoreTransaction transaction) => transaction.Now.ToDateTimeOffset();
}
