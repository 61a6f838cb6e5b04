using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Features.Volumes.Api;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Features.Volumes.Room;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>Keeps tasks on the nodes that have their volumes, and reports data that a task has left behind.</summary>
internal sealed class VolumesFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("volume-");

    public override IEnumerable<string> NodeCalls =>
    [
        "/swarmnet.v1.VolumeCatalog/ReportVolumes", "/swarmnet.v1.VolumeCatalog/RenewVolumeLeases",
        "/swarmnet.v1.VolumeCatalog/ReportHostPaths",
    ];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) => host is { Volumes: { } store, Containers: IContainerEngine engine }
        ?
        [
            new VolumeReporter(store, engine, TimeProvider.System), new LeaseKeeper(store, host.SwarmState),
            new HiddenCopies(store, TimeProvider.System), new HostPathReporter(host.Containers, TimeProvider.System),
        ]
        : [new HostPathReporter(host.Containers, TimeProvider.System)];

    public override IEnumerable<IReconciler> Reconcilers() =>
        [new ReaderMigration(), new VolumeRecorder(), new SlotClaims(), new VolumeReconciler()];

    public override void Lead(ManagerEndpoint port, LeaderSupervisor supervisor)
    {
        const string Name = "copying of volumes";
        if (port.Items.Get<INodeClient>() is { } nodes)
        {
            var time = port.Options.Time;
            var transfer = new SnapshotTransfer(nodes, time);
            var prefetcher = Prefetcher.Of(port, nodes);
            var room = new RoomClient(port.Options.Store, nodes, time);
            var mover = new VolumeMover(
                port.Options.Store, (source, move) => new VolumeCopier(nodes, transfer, prefetcher, room, source, move, time),
                new StandbyCopier(port.Options.Store, nodes, transfer, time).CopyAsync, failure => supervisor.Report(Name, failure), time);
            supervisor.Start(Name, token => mover.RunAsync(nodes.Closing, token));
        }
    }

    public override TaskRoute? Route(StoreView view, SwarmTask task) => VolumeRouter.Route(view, task);

    internal override bool DelaysDrain(StoreView view, SwarmTask task) => Precopies.Keeps(view, task);

    internal override bool AwaitsLostNode(StoreView view, SwarmTask task) => VolumeRouter.AwaitsLostNode(view, task);

    internal override IEnumerable<ulong> KeepsSlots(StoreView view, Service service) => KeptVolumes.SlotsByAge(view, service);

    /// <summary>Of its volumes, a node must hear only which ones need a lease.</summary>
    public override void ClearReported(Node copy)
    {
        var leased = copy.Volumes.Where(one => one.LeaseSeconds > 0).Select(one => new NodeVolume { Name = one.Name }).ToList();
        copy.Volumes.Clear();
        copy.Volumes.AddRange(leased);
        copy.VolumeMoves.Clear();
        copy.HostPaths.Clear();
    }

    public override void AddServices(IServiceCollection services, ManagerEndpoint port) =>
        services.AddTransient(_ => port.Term.Get(_ => new VolumeCatalogService(port.Options.Store, port.Options.ConfirmRead)));

    public override void MapServices(WebApplication app) => app.MapGrpcService<VolumeCatalogService>();

    /// <summary>A swarm that is being created has nothing to migrate.</summary>
    public override void Prepare(Cluster cluster) => cluster.HasSafeDefaults |= cluster.Meta is null;

    public override void Prepare(ServiceSpec spec)
    {
        var policy = VolumePolicy.LabelOf(spec.Annotations);
        if (policy is not null && (spec.Global is not null || spec.GlobalJob is not null))
        {
            throw new FormatException($"the label {KnownLabels.VolumePolicy} is for replicated services: global tasks never change nodes");
        }

        if (policy == PolicyKind.Follow && VolumeUse.SharedByReplicas(spec) is { } shared)
        {
            throw new FormatException(
                $"the volume policy follow needs a volume for each replica, but all mount {shared}: name it {shared}-{{{{.Task.Slot}}}}");
        }

        StandbyPolicy.Check(spec);
    }

    /// <summary>A new volume is made where it can be copied. One that exists keeps its task, and <c>why</c> names the node.</summary>
    public override NodeNeed? Requires(StoreView view, SwarmTask task) =>
        view.Services.Get(task.ServiceId)?.Spec is { } spec && StandbyPolicy.Of(spec) is not null
        && VolumeUse.Of(task).TrueForAll(use => VolumeCopy.Homes(view, spec, use).Count == 0)
            ? new("standby copies")
            : null;

    public override void Remove(StoreTransaction transaction, Node node) => RemovedNodes.Remember(transaction, node);

    public override IEnumerable<Reason> ExplainPending(
        StoreView view, string subject, SwarmTask task, PlacementReasons rules, DateTimeOffset now) =>
        VolumeReasons.OfWait(view, subject, task, rules, now);

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) =>
    [
        .. VolumeLosses.Explain(view, service.Spec), .. VolumeReasons.Of(view, service), .. StandbyReasons.Of(view, service, now),
        .. FreezeWarnings.Explain(view, service.Spec),
    ];

    public override IEnumerable<Finding> Examine(StoreView view, DateTimeOffset now) =>
        IneffectiveLabels.Findings(view).Concat(VolumeLosses.Findings(view)).Concat(FreezeWarnings.Findings(view))
            .Concat(StandbyReasons.Findings(view));

    public override IEnumerable<string> Warnings(RouteContext api, ApiTopic topic) =>
        topic is ApiTopic.Change { Requested: ServiceSpec spec } change
            ? VolumeWarnings.OfDropped(change.Later, (change.Before as Service)?.Spec, spec).Concat(VolumeWarnings.Of(change.Later, spec))
            : [];

    public override Task<IEnumerable<DiskUsageRoutes.Usage>> DiskUsageAsync(
        RouteContext api, ApiTopic topic, CancellationToken cancellationToken) => Task.FromResult<IEnumerable<DiskUsageRoutes.Usage>>(
        topic is ApiTopic.LocalVolume volume && api.Options.Volumes is { } store
            ? [new(HiddenCopies.BytesOf(store, volume.Name), IsActive: true, static _ => { })]
            : []);

    public override Action<ChangeEvents> EditEvents() => VolumeEvents.Edit;

    public override ApiRoute Wrap(RouteContext api, ApiRoute route) =>
        new NamesakeGuard(api.Options, api.FindCluster, api.Tunnel).Guard(route);
}
