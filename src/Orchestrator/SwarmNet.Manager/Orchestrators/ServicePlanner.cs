using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Plans services with the result of <see cref="ServiceReconciler.PlanService"/>, but leaves their settled slots out. So a look costs as
/// much as has changed. It must be told of the changes that <see cref="ServiceReconciler.Wants"/> names.
/// </summary>
internal sealed class ServicePlanner(Func<string> newId)
{
    private readonly Dictionary<string, SettledSlots> _replicated = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SettledSlots> _global = new(StringComparer.Ordinal);

    public void Clear()
    {
        _replicated.Clear();
        _global.Clear();
    }

    public void TaskChanged(SwarmTask task)
    {
        if ((task.Slot == 0 ? _global : _replicated).TryGetValue(task.ServiceId, out var settled))
        {
            settled.Open(SlotKey.Of(task));
        }
        else
        {
            Forget(task.ServiceId);
        }
    }

    public void NodeChanged(StoreView view, string nodeId)
    {
        foreach (var task in view.TasksOfNode(nodeId))
        {
            TaskChanged(task);
        }

        foreach (var (serviceId, settled) in _global)
        {
            settled.Open(new SlotKey(serviceId, 0, nodeId));
        }
    }

    public ServicePlan Plan(StoreView view, string serviceId, DateTimeOffset now)
    {
        // A write that is not stored brings no event.
        var plan = Look(view, serviceId, now);
        foreach (var task in plan.Tasks)
        {
            TaskChanged(task);
        }

        return plan;
    }

    private ServicePlan Look(StoreView view, string serviceId, DateTimeOffset now)
    {
        var service = view.Services.Get(serviceId);
        var isGlobal = service?.Spec.Global is not null;
        var known = isGlobal ? _global : _replicated;
        if (service is not null && known.TryGetValue(serviceId, out var settled) && settled.IsFor(service))
        {
            var keys = settled.Take();
            var some = new ServicePlan(view, serviceId, newId) { Settled = settled, SlotsRead = keys.Count };
            if (isGlobal
                ? GlobalPlanner.TryPlan(view, service, keys, some, now)
                : ReplicatedPlanner.TryPlan(view, service, keys, some, now))
            {
                return some;
            }
        }

        // Tasks that a service has left from its time as a job may be in slots of the other kind.
        Forget(serviceId);
        var canSettle = service is { JobStatus: null, IsGated: false, Hold: null } && (isGlobal || service.Spec.Replicated is not null)
            && !service.IsStopped() && view.TasksOfService(serviceId).All(task => task.Slot == 0 == isGlobal);
        var all = new ServicePlan(view, serviceId, newId) { Settled = canSettle ? known[serviceId] = new(service!) : null };
        ServiceReconciler.PlanService(view, serviceId, all, now);
        return all;
    }

    private void Forget(string serviceId) => _ = _replicated.Remove(serviceId) || _global.Remove(serviceId);
}
