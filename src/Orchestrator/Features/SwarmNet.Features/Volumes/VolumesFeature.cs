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

    public override IEnumerable<IReconciler> Reconcilers() => [new VolumeRecorder()];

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
                $"go back to that data ({Wording.Update(name, $"--constraint-add node.id=={copy.NodeId}")}), or give it up ({copy.ReleaseCommand})")
            {
                IsNote = VolumePolicy.Named(view, service.Spec) == "anywhere",
            });
    }

    /// <summary>Why a pending task waits for its volumes; nothing if it does not.</summary>
    public static List<Reason> ExplainWait(StoreView view, string subject, SwarmTask task, PlacementReasons placement)
    {
        if (VolumeRouter.Route(view, task) is not { Error.Length: > 0 } route)
        {
            return [];
        }

        var homes = VolumeRouter.Homes(view, view.Services.Get(task.ServiceId)!.Spec, VolumeUse.Of(task)).SelectMany(copies => copies);
        var remedy = $"make that node available, or start without the data ({string.Join(", ", homes.Take(3).Select(copy => copy.ReleaseCommand))})";
        return
        [
            new(subject, $"is {route.Error}, because its volume policy is stay", remedy),
            .. placement.Of(subject, task, route.NodeIds.Select(view.Nodes.Get).OfType<Node>()),
        ];
    }
}
