using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>Keeps tasks on the nodes that have their volumes, and reports data that a task has left behind.</summary>
internal sealed class VolumesFeature : ExplainingFeature
{
    private const int MaxRemovedBytes = 128 << 10;

    public override IEnumerable<IReconciler> Reconcilers() => [new VolumeRecorder(), new VolumeFollower()];

    public override TaskRoute? Route(StoreView view, SwarmTask task) => VolumeRouter.Route(view, task);

    public override void AddServices(IServiceCollection services, ManagerEndpoint port) =>
        services.AddTransient(_ => port.Term.Get(_ => new VolumeCatalogService(port.Options.Store)));

    public override void MapServices(WebApplication app) => app.MapGrpcService<VolumeCatalogService>();

    public override void Prepare(ServiceSpec spec)
    {
        if (KnownLabels.VolumePolicy.TextIn(spec.Annotations.Labels) is not null && (spec.Global is not null || spec.GlobalJob is not null))
        {
            throw new FormatException($"the label {KnownLabels.VolumePolicy} is for replicated services: global tasks never change nodes");
        }

        if (KnownLabels.VolumePolicy.TextIn(spec.Annotations.Labels) == "follow" && VolumePolicy.SharedVolume(spec) is { } shared)
        {
            throw new FormatException(
                $"the volume policy follow needs a volume for each replica, but all mount {shared}: name it {shared}-{{{{.Task.Slot}}}}");
        }
    }

    /// <summary>Removing a node does not give its data up. The cluster object keeps the volumes of services that still exist.</summary>
    public override void Remove(StoreTransaction transaction, Node node)
    {
        var view = transaction.View;
        var used = node.Volumes.Where(volume =>
            volume.Users.Concat(volume.LeftBy).Any(slot => view.Services.FindByName(slot[..slot.LastIndexOf('.')]) is not null)).ToList();
        if (used.Count == 0 || view.Cluster?.Clone() is not { } cluster)
        {
            return;
        }

        cluster.RemovedNodeVolumes.Add(new RemovedNodeVolumes { NodeId = node.Id, NodeName = Wording.Name(node), Volumes = { used } });
        while (cluster.RemovedNodeVolumes.Count > 1 && cluster.RemovedNodeVolumes.Sum(entry => entry.CalculateSize()) > MaxRemovedBytes)
        {
            cluster.RemovedNodeVolumes.RemoveAt(0);
        }

        transaction.Update(cluster);
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        var name = service.Spec.Annotations.Name;
        bool IsOwn(string slot) => VolumeUse.IsSlotOf(slot, name);
        return service.Spec.Task?.Container is not { Mounts.Count: > 0 } ? [] : VolumeCopy.Where(view, volume => volume.LeftBy.Any(IsOwn))
            .Select(copy => new Reason(
                Wording.List(copy.Volume.LeftBy.Where(IsOwn)),
                $"started on another node without its earlier data, which is in volume {copy.Volume.Name} on {copy.NodeName}",
                $"move it to the task's node (`swarm volume move --from {copy.NodeName} {copy.Volume.Name} NODE`), "
                    + $"or give it up ({copy.ReleaseCommand})")
            {
                IsNote = VolumePolicy.Named(view, service.Spec) == "anywhere",
            })
            .Concat(view.TasksOfService(service.Id).Where(task => task.Status.State == TaskState.Pending)
                .Select(task => VolumeRouter.Route(view, task)?.Message is { } move ? new Reason(Wording.Name(view, task), move) : null)
                .OfType<Reason>());
    }

    /// <summary>Why a pending task waits for its volumes; nothing if it does not.</summary>
    public static List<Reason> ExplainWait(StoreView view, string subject, SwarmTask task, PlacementReasons placement)
    {
        if (VolumeRouter.Route(view, task) is not { Error.Length: > 0 } route)
        {
            return [];
        }

        var spec = view.Services.Get(task.ServiceId)!.Spec;
        var homes = VolumeRouter.Homes(view, spec, VolumeUse.Of(task)).SelectMany(copies => copies);
        var remedy =
            $"make that node available, or start without the data ({string.Join(", ", homes.Take(3).Select(copy => copy.ReleaseCommand))})";
        return
        [
            new(subject, $"is {route.Error}, because its volume policy is {VolumePolicy.Named(view, spec)}", remedy),
            .. VolumeMoves.All(view)
                .Where(one => homes.Any(copy => copy.NodeId == one.Source.Id && one.Move.Names.Contains(copy.Volume.Name)))
                .Select(one =>
                    new Reason(subject, $"the last move to {Wording.NodeName(view, one.Move.TargetId)} failed: {one.Move.Failure}")),
            .. placement.Of(subject, task, route.NodeIds.Select(view.Nodes.Get).OfType<Node>()),
        ];
    }
}
