using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Protections;
using SwarmNet.Manager.History;
using Change = SwarmNet.Protocol.DeployedService.Types.Change;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Deployments;

/// <summary>
/// After a service has rolled back, returns the others that its deployment has changed, dependants first. Each step is read from the record
/// and the services, so any leader can take the next one.
/// </summary>
/// <param name="stack">The stack now.</param>
/// <param name="record">A copy of its latest record, in which the steps are noted.</param>
/// <param name="now">The leader's time.</param>
internal sealed class DeploymentReturn(StackState stack, DeploymentRecord record, DateTimeOffset now)
{
    // Leaves room in a transaction for the record, and for what the features add.
    private const int MostAtOnce = 10;

    private readonly StoreView _view = stack.View;

    /// <summary>Notes which services stay and whether the return is over. Returns those that are to be sent back now.</summary>
    public List<DeployedService> Plan()
    {
        KeepThoseThatMustStay();
        var pending = Pending().ToList();
        var leaving = stack.Services.FindAll(IsOnItsWayBack);
        record.IsReturning = pending.Count > 0 || leaving.Count > 0;

        List<Service> unfinished = [.. leaving, .. pending.Select(one => one.Service)];
        return [.. pending.Where(one => MayGo(one.Service, unfinished)).Select(one => one.Member).Take(MostAtOnce)];
    }

    /// <summary>Gives a service its previous specification. If the swarm refuses that now, the service stays.</summary>
    public void SendBack(StoreTransaction transaction, DeployedService member)
    {
        var current = stack.Find(member.Spec.Annotations.Name)!;
        try
        {
            var service = ControlApi.RevisedService(transaction, current.Id, current.Meta.Version.Index, new(), RollbackMode.Previous);
            if (service.UpdateStatus is { } status)
            {
                status.IsReturn = true;
                status.Message = $"update rolled back together with {record.ReturnsWith}";
                ServiceHistory.Follow(service, failure: null, transaction.Now);
            }

            transaction.Update(service, isSpecified: true);
            member.Change = Change.Returned;
        }
        catch (ControlException refusal)
        {
            Keep(member, $"its previous version is refused: {refusal.Message}");
        }
    }

    private static void Keep(DeployedService member, string because) =>
        (member.Change, member.KeptBecause) = (Change.Kept, Wording.Plain(because));

    /// <summary>The services that still have the deployment's version. Jobs are not undone.</summary>
    private IEnumerable<(DeployedService Member, Service Service)> Pending() =>
        from member in record.Services
        where member is { Change: Change.Deployed, IsJob: false }
        let service = stack.Find(member.Spec.Annotations.Name)
        where service is not null && DeploymentJudge.IsSameVersion(member.Spec, service.Spec)
        select (member, service);

    private void KeepThoseThatMustStay()
    {
        foreach (var (_, writer) in Pending().Where(one => MayHaveConvertedData(one.Service)).ToList())
        {
            var name = writer.Spec.Annotations.Name;
            foreach (var (member, service) in Pending().ToList())
            {
                if (service.Id == writer.Id)
                {
                    Keep(member, "its new image has run on a writable volume, and may have converted the data");
                }
                else if (DependsOn(writer, service))
                {
                    Keep(member, $"{name} depends on it");
                }
            }
        }

        foreach (var (member, service) in Pending().ToList())
        {
            if (ObstacleOf(service) is { } obstacle)
            {
                Keep(member, obstacle);
            }
        }
    }

    /// <summary>Why a service cannot return; null if it can.</summary>
    private string? ObstacleOf(Service service)
    {
        if (service.PreviousSpec is null)
        {
            return "the deployment has created it";
        }

        if (DeploymentJudge.IsSameVersion(service.PreviousSpec, service.Spec))
        {
            return "another command has changed it since";
        }

        if (service.NewlyRotated().Any())
        {
            return "its previous version has a secret or config that a rotation has replaced";
        }

        return Lifts.Of(_view, service.Spec, service.PreviousSpec) is [var lift, ..] ? $"otherwise {lift.Text}" : null;
    }

    private bool MayHaveConvertedData(Service service)
    {
        var image = service.Spec.Task.Container?.Image;
        if (image == service.PreviousSpec?.Task.Container?.Image)
        {
            return false;
        }

        var hasVolume = ServiceStorages.Of(service.Spec, isJob: false).Mounts
            .Any(mount => mount is { IsWritable: true, IsScratch: false })
            || _view.Secrets.All.Any(secret => secret.SlotVolumes?.ServiceId == service.Id);

        // A node may start a task before it would hear of the return.
        return hasVolume && _view.TasksOfService(service.Id).Any(task => task.Spec.Container?.Image == image
            && task.Status.State is >= TaskState.Assigned and not TaskState.Rejected);
    }

    private bool MayGo(Service service, List<Service> unfinished)
    {
        // A held update has replaced no task, so it has no place in the order. If its job has failed, its gate undoes it and says why.
        if (service.IsOnHold())
        {
            return UpdateGate.Obstacle(_view, service, now) is not { IsHopeless: true };
        }

        return !unfinished.Exists(other => other.Id != service.Id && DependsOn(other, service));
    }

    /// <summary>A rollback that is stuck is not waited for.</summary>
    private bool IsOnItsWayBack(Service service)
    {
        if (service is not { JobStatus: null, UpdateStatus: { State: State.UpdateRollbackStarted, UnplacedSince: null } status }
            || service.IsStopped())
        {
            return false;
        }

        var startedAt = (service.History.LastOrDefault()?.At ?? status.StartedAt).ToDateTimeOffset();
        var movedAt = _view.TasksOfService(service.Id).Where(task => task.Lineage is not { Failures: > 0 })
            .Select(task => task.StateTime()).Append(startedAt).Max();
        return now - movedAt < DeploymentTurn.StuckAfter;
    }

    private bool DependsOn(Service dependant, Service dependency) =>
        DependenciesFeature.DependsOn(_view, dependant.Spec, dependency.Spec.Annotations.Name);
}
