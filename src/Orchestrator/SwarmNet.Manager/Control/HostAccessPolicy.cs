using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>Keeps one invariant: while the swarm does not allow <see cref="HostAccess"/>, no service asks for it, and no task that is wanted to run has it.</summary>
internal static class HostAccessPolicy
{
    public const string Refusal = "this swarm allows services neither privileged mode nor devices: allow them with 'swarm update --allow-privileged'";

    private const int NamesShown = 5;

    public static bool Allows(StoreView view, ServiceSpec spec) => !HostAccess.IsAskedBy(spec.Task) || IsOn(view.Cluster?.Spec);

    public static void CheckService(StoreView view, ServiceSpec spec)
    {
        Refuse.Unreadable(() => HostAccess.Of(spec.Task.Container));
        if (!Allows(view, spec))
        {
            throw Refuse.Precondition(Refusal);
        }
    }

    /// <summary>Refuses to turn the policy off while it is in use: that would either stop services unasked, or claim what is not so.</summary>
    public static void CheckChange(StoreView view, ClusterSpec before, ClusterSpec after)
    {
        if (!IsOn(before) || IsOn(after))
        {
            return;
        }

        var names = view.Services.All.Where(service => Uses(view, service)).Select(service => service.Spec.Annotations.Name).Order(StringComparer.Ordinal).ToList();
        if (names.Count > 0)
        {
            var more = names.Count > NamesShown ? $" and {names.Count - NamesShown} more" : "";
            throw Refuse.Precondition(
                $"--allow-privileged (the swarm's label {HostAccess.PolicyLabel}) cannot be turned off while services or their tasks are privileged or have devices: "
                + $"first update or remove {string.Join(", ", names.Take(NamesShown))}{more}");
        }
    }

    private static bool IsOn(ClusterSpec? spec) => spec?.Annotations?.Labels.GetValueOrDefault(HostAccess.PolicyLabel) == "true";

    // An update that is under way, or paused, has left tasks of the specification before.
    private static bool Uses(StoreView view, Service service) => HostAccess.IsAskedBy(service.Spec.Task)
        || view.TasksOfService(service.Id).Any(task => task.DesiredState <= TaskState.Complete && !task.IsFinished() && HostAccess.IsAskedBy(task.Spec));
}
