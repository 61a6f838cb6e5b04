using Google.Protobuf.WellKnownTypes;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.ServiceChange.Types.Kind;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Manager.History;

/// <summary>Keeps a service's last changes. Each method takes the clone that is about to be written, with its new specification and status.</summary>
internal static class ServiceHistory
{
    public const int Kept = 20;

    private const int MaxImage = 500;

    public static void Created(Service service, Timestamp now) => Add(service, Kind.Created, [], now);

    public static void Updated(Service service, ServiceSpec before, Timestamp now)
    {
        // A stock `stack deploy` updates every service, changed or not. That only counts where it takes up an unfinished rollout, or runs a job again.
        var fields = ChangedFields.Between(before, service.Spec);
        if (fields.Count > 0 || service.JobStatus is not null
            || service.History is [.., { State: not (State.UpdateUnknown or State.UpdateCompleted or State.UpdateRollbackCompleted) }])
        {
            Add(service, fields is [ChangedFields.Replicas] ? Kind.Scaled : Kind.Updated, fields, now);
        }
    }

    public static void RolledBack(Service service, ServiceSpec before, Timestamp now) => Add(service, Kind.RolledBack, ChangedFields.Between(before, service.Spec), now);

    /// <summary>The rollout of the last change has got to the service's update status; <paramref name="failure"/> is what stopped it.</summary>
    public static void Follow(Service service, TaskFailure? failure, Timestamp now)
    {
        var status = service.UpdateStatus;
        if (service.History.Count == 0)
        {
            // An earlier version took the change.
            Add(service, Kind.Updated, [], status.StartedAt ?? now);
        }

        var last = service.History[^1];
        (last.State, last.Message, last.Failure, last.EndedAt) = (status.State, status.Message, failure, status.State == State.UpdateUpdating ? null : now);

        // Those of an update and of its rollback are enough: they have lines of logs.
        foreach (var older in service.History.Where(change => change.Failure is not null).SkipLast(2).ToList())
        {
            older.Failure = null;
        }
    }

    private static void Add(Service service, Kind kind, List<string> fields, Timestamp now)
    {
        if (service.History is [.., { EndedAt: null } open])
        {
            (open.EndedAt, open.Message) = (now, "superseded by the next change");
        }

        var change = new ServiceChange
        {
            Kind = kind,
            At = now,
            EndedAt = service.UpdateStatus is null ? now : null,
            State = service.UpdateStatus?.State ?? default,
            Message = service.UpdateStatus?.Message ?? "",
            Image = TaskStatusLimits.Cut(service.Spec.Task.Container?.Image ?? "", MaxImage),
            Fields = { fields },
        };
        if (service.Spec.Replicated is { } replicated)
        {
            change.Replicas = replicated.Replicas;
        }

        service.History.Add(change);
        while (service.History.Count > Kept)
        {
            service.History.RemoveAt(0);
        }
    }
}
