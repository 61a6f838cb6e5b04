using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Gives the anonymous volumes of existing tasks to their slots without a restart: after an upgrade, and when a service or the swarm
/// stops having the policy <c>anywhere</c>.
/// </summary>
internal sealed class RunningTaskAdopter : QueueReconciler
{
    private const string AllServices = "";

    public override bool Wants(in StoreEvent change) => (change.Before, change.After) switch
    {
        (Cluster before, Cluster after) => !Equals(before.Spec?.Annotations, after.Spec?.Annotations),
        (Service before, Service after) => !Equals(before.Spec?.Annotations, after.Spec?.Annotations),

        // It may have been planned just before such a change.
        (null, SwarmTask task) => task is { SlotVolumes: null, ServiceId.Length: > 0, JobIteration: null }
            && !ReplicaNames.IsOfProject(task),
        _ => false,
    };

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(
        change.After switch
        {
            Service service => service.Id,
            SwarmTask task => task.ServiceId,
            _ => AllServices,
        },
        now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => [AllServices];

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (id == AllServices)
        {
            view.Services.All.ToList().ForEach(service => Queue.Mark(service.Id, now));
            return;
        }

        if (view.Services.Get(id) is not { JobStatus: null } service || !SlotVolumeRecords.AreKept(view, service.Spec))
        {
            return;
        }

        foreach (var task in view.TasksOfService(id).Where(IsDue))
        {
            batch.ChangeTask(task.Id, IsDue, static (adopted, _) => adopted.SlotVolumes = new());
        }
    }

    private static bool IsDue(SwarmTask task) => task.SlotVolumes is null && !task.IsFinished();
}
