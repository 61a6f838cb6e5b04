using Google.Protobuf.WellKnownTypes;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Orchestrators;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Dependencies;

/// <summary>Releases a held update when it has nothing left to wait for, and rolls it back when one of its jobs has failed.</summary>
internal sealed class UpdateGate : QueueReconciler
{
    public const string Settling = "waiting for the rest of the deployment";

    // For what time alone ends, and for what a hold awaits outside its stack.
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(200);

    private readonly StackWaiters _held = new();

    /// <summary>What a service with a hold waits for; null for nothing.</summary>
    public static UnmetDependency? Obstacle(StoreView view, Service service, DateTimeOffset now)
    {
        var unmet = RotationOrder.Unmet(view, service)
            ?? AwaitedJobs.Unmet(view, service, service.Hold.JobsAfter, now) ?? DependencyOrder.Unmet(view, service);

        // To abandon the update would undo a rotation.
        if (unmet is { IsHopeless: true } && service.NewlyRotated().Any())
        {
            unmet = unmet with { IsHopeless = false };
        }

        // A job that has failed may be about to be replaced, and one that has just started may belong to the service's next update.
        var isSettled = now >= service.Hold.NotBefore.ToDateTimeOffset() && !(UpdateGateFeature.IsInStack(service) && !service.Hold.IsWhole
            && AwaitedJobs.Of(view, service).Any(job => (now - job.StartedAt).Duration() < UpdateGateFeature.SettleTime));
        return unmet is { IsHopeless: false } || isSettled ? unmet : new(Settling);
    }

    public override bool Wants(in StoreEvent change) => change.After is Service
        || (change is { Before: SwarmTask before, After: SwarmTask { Status.State: >= TaskState.Running } after }
            && before.Status.State != after.Status.State);

    public override void Observe(in StoreEvent change, DateTimeOffset now)
    {
        var service = change.After as Service;
        _held.Wake(service?.Spec.Annotations ?? ((SwarmTask)change.After!).ServiceAnnotations, Queue, now);
        if (service?.Hold is not null)
        {
            Queue.Mark(service.Id, now);
        }
    }

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now)
    {
        _held.Clear();
        return view.Services.All.Where(service => service.Hold is not null).Select(service => service.Id);
    }

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Services.Get(id) is not { Hold: not null } service)
        {
            return;
        }

        Queue.Mark(id, now + s_pace);
        _held.Add(service);
        if (Next(view, service, now) is not null)
        {
            // A job's update may be stored first. A rollback with a later time would hide that job from the service's next update.
            batch.Add(transaction => Next(transaction.View, service, now) is { } next && transaction.TryUpdate(next));
        }
    }

    /// <summary>The service as it is to be stored; null if it stays as it is.</summary>
    private static Service? Next(StoreView view, Service service, DateTimeOffset now)
    {
        if (!service.IsOnHold())
        {
            return new Service(service) { Hold = null };
        }

        // No further task may be made of a previous specification that the swarm no longer allows.
        var obstacle = HostAccessPolicy.Allows(view, service.PreviousSpec) ? Obstacle(view, service, now) : null;
        if (obstacle is { IsHopeless: false } && (service.IsStopped() || obstacle.Reason == service.UpdateStatus.Message))
        {
            return null;
        }

        var (next, time) = (service.Clone(), now.ToTimestamp());
        if (obstacle is { IsHopeless: true })
        {
            Abandon(view, next, obstacle.Reason, time);
            return next;
        }

        if (obstacle is null)
        {
            (next.Hold, next.AbandonedTask) = (null, null);
        }

        if (!service.IsStopped())
        {
            next.UpdateStatus.Message = obstacle?.Reason ?? "update in progress";
            ServiceHistory.Follow(next, failure: null, time);
        }

        return next;
    }

    /// <summary>Leaves the service as if the update had never come, so that a rollback still leads to the version before.</summary>
    private static void Abandon(StoreView view, Service service, string reason, Timestamp now)
    {
        var (wanted, hold) = (service.Spec, service.Hold);
        service.UpdateStatus =
            new() { State = State.UpdateRollbackStarted, Message = $"update rolled back: it was {reason}", StartedAt = now };
        ServiceHistory.Follow(service, failure: null, now);
        (service.Spec, service.SpecVersion) = (service.PreviousSpec, service.PreviousSpecVersion);
        (service.PreviousSpec, service.PreviousSpecVersion) = (hold.EarlierSpec, hold.EarlierSpecVersion);
        (service.Hold, service.AbandonedTask) = (null, wanted.Task);

        // No rollback stops or starts a service.
        service.PreviousSpec?.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
        if (KnownLabels.Stopped.TextIn(service.Spec.Annotations.Labels) is { } stopped)
        {
            service.PreviousSpec?.Annotations.Labels.Add(KnownLabels.Stopped.Name, stopped);
        }

        ServiceHistory.RolledBack(service, wanted, now);

        // Only an earlier update that was still under way leaves tasks to replace.
        if (!view.TasksOfService(service.Id)
            .Any(task => task.IsRunnable() && DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId))))
        {
            (service.UpdateStatus.State, service.UpdateStatus.CompletedAt) = (State.UpdateRollbackCompleted, now);
            ServiceHistory.Follow(service, failure: null, now);
        }
    }
}
