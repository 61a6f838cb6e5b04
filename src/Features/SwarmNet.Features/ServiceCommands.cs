using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Access;
using SwarmNet.Manager.History;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features;

/// <summary>Updates of a service that are commands, such as "stop" and "run now".</summary>
internal static class ServiceCommands
{
    /// <summary>An update that was only a command, such as "run now", is nothing to roll back: the specification before it stays the previous one.</summary>
    public static void KeepPrevious(Service before, Service service)
    {
        if (Equals(before.Spec.Replicated, service.Spec.Replicated) && Equals(before.Spec.ReplicatedJob, service.Spec.ReplicatedJob) && OperateRules.RunsTheSame(before.Spec, service.Spec))
        {
            (service.PreviousSpec, service.PreviousSpecVersion) = (before.PreviousSpec?.Clone(), before.PreviousSpecVersion);
        }
    }

    /// <summary>Says that no task follows from the change. A completed update is the one thing at which Docker's client stops waiting for tasks, in every mode.</summary>
    public static void Complete(Service service, string message, Timestamp now)
    {
        service.UpdateStatus = new UpdateStatus { State = State.UpdateCompleted, Message = message, StartedAt = now, CompletedAt = now };
        ServiceHistory.Follow(service, failure: null, now);
    }
}
