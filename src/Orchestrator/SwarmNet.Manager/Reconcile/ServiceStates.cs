using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Reconcile;

/// <summary>Questions about a service that its mode alone does not answer.</summary>
internal static class ServiceStates
{
    /// <summary>It is to have no tasks until it is started.</summary>
    public static bool IsStopped(this Service service) => KnownLabels.Stopped.TextIn(service.Spec.Annotations?.Labels) == "true";

    /// <summary>Whether a task that is never restarted still gets a successor after a drain or the loss of its node.</summary>
    public static bool IsReplacedIfInterrupted(this SwarmTask task) =>
        KnownLabels.ProjectGroup.TextIn(task.ServiceAnnotations?.Labels) is not null;

    /// <summary>Whether the task runs a command that a user gave once, and that must not be repeated whatever has ended it.</summary>
    public static bool IsOneOff(this SwarmTask task) =>
        task.JobIteration is not null && KnownLabels.OneOffOf.TextIn(task.ServiceAnnotations?.Labels) is not null;

    /// <summary>The stack of a service of <c>swarm up</c>; null for any other service.</summary>
    public static string? ProjectOf(Annotations? service) =>
        KnownLabels.ProjectGroup.TextIn(service?.Labels) is null ? null : service!.Labels.GetValueOrDefault(StoreView.StackLabel);

    /// <summary>Whether a drain prepares a task's successor before it stops the task. Tasks with volumes wait for their move.</summary>
    public static bool PreparesBeforeDrain(this Service service) => ProjectOf(service.Spec.Annotations) is not null
        && service.Spec.Task.Container?.Mounts.Any(mount => mount.Type == Mount.Types.MountType.Volume) == false;

    /// <summary>Its update waits, and new tasks are made of its previous specification meanwhile.</summary>
    public static bool IsOnHold(this Service service) => service is { Hold: { } hold, PreviousSpec: not null }
        && hold.SpecVersion == service.SpecVersion?.Index
        && (service.UpdateStatus?.State == UpdateStatus.Types.UpdateState.UpdateUpdating || service.IsStopped());

    /// <summary>It wants no tasks now: it is stopped, or between two runs.</summary>
    public static bool IsIdle(this Service service) => service.Runs is { Running: null } || service.IsStopped();

    /// <summary>How many tasks a run of a job has; null for one on each node, and for what is no job.</summary>
    public static ReplicatedJob? JobShape(this Service service) => service.Runs?.Shape ?? service.Spec.ReplicatedJob;

    public static bool AsksToKeepHostnames(this Service service) => AsksToKeep(service, KnownLabels.KeepHostname);

    public static bool AsksToKeepAddresses(this Service service) => AsksToKeep(service, KnownLabels.KeepAddress);

    /// <summary>The fixed addresses, separated by commas; null if there are none.</summary>
    public static string? FixedAddressList(TaskSpec? spec) => KnownLabels.FixedAddress.TextIn(spec?.Container?.Labels);

    /// <summary>A project's service does so by default, and a job never does.</summary>
    private static bool AsksToKeep(Service service, BooleanLabel label)
    {
        if (service.JobStatus is not null)
        {
            return false;
        }

        var annotations = service.Spec?.Annotations;
        return label.TextIn(annotations?.Labels) is { } asked ? asked == "true" : ProjectOf(annotations) is not null;
    }
}
