using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.FileSets;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Nodes get images from each other, through the leader, when the registry fails or the image has none.</summary>
internal sealed class ImageRelayFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("local-image", "replaced-image");

    public override IEnumerable<string> NodeCalls =>
    [
        "/swarmnet.v1.ImageBroker/ListenImageRequests",
        "/swarmnet.v1.ImageBroker/OfferImages",
        "/swarmnet.v1.ImageBroker/PublishImage",
        "/swarmnet.v1.ImageBroker/FindImage",
        "/swarmnet.v1.ImageBroker/FetchImage",
    ];

    public override void Prepare(ServiceSpec spec)
    {
        // A client that knows nothing of the label has changed the image.
        if (spec.Task?.Container is { } container && LocalImage.Of(container) is null)
        {
            container.Labels.Remove(KnownLabels.LocalImage.Name);
        }
    }

    /// <summary>The update that first pins an image also pins the previous specification, whose tag has just moved.</summary>
    public override void Revise(StoreTransaction transaction, Service service)
    {
        var replaced = LocalImage.Parse(KnownLabels.ReplacedImage.TextIn(service.Spec.Annotations.Labels));
        service.Spec.Annotations.Labels.Remove(KnownLabels.ReplacedImage.Name);
        var before = transaction.View.Services.Get(service.Id)?.Spec.Task.Container;
        if (replaced is not null && LocalImage.Of(service.Spec.Task.Container) is not null && before is not null
            && !ImageSharing.IsPinned(before.Image) && before.Equals(service.PreviousSpec?.Task.Container))
        {
            service.PreviousSpec!.Task.Container.Image += $"@{replaced.Id}";
            service.PreviousSpec.Task.Container.Labels[KnownLabels.LocalImage.Name] = replaced.ToString();
        }
    }

    public override IEnumerable<INodePart> NodeParts(NodeHost host) =>
        host.Images is { } images && FileSetStore.Of(host) is { } files ? [new PeerImages(images, files), new PrefetchPart(files)] : [];

    public override void AddServices(IServiceCollection services, ManagerEndpoint port)
    {
        port.Items.Set<Func<ImageBrokerService>>(() => BrokerOf(port));
        services.AddTransient(_ => BrokerOf(port));
    }

    public override void MapServices(WebApplication app) => app.MapGrpcService<ImageBrokerService>();

    public override void Lead(ManagerEndpoint port, LeaderSupervisor supervisor)
    {
        supervisor.Start("copying of images", BrokerOf(port).OrderCopiesAsync);
        var prefetcher = port.Items.Get<INodeClient>() is { } nodes ? Prefetcher.Of(port, nodes) : null;
        var updates = new UpdatePrefetches(
            port.Options.Store, (node, spec, token) => prefetcher?.FetchAsync(node, spec, token) ?? Task.CompletedTask, port.Options.Time);
        supervisor.Start("fetching of images for updates", updates.RunAsync);
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) =>
        from task in view.TasksOfService(service.Id)
        where UpdatePrefetches.IsAwaited(view, service, task)
        let node = Wording.NodeName(view, task.NodeId)
        select new Reason(Wording.Name(view, task), $"runs on while {node} fetches the image and files of its update") { IsNote = true };

    internal override bool DelaysUpdate(StoreView view, Service service, SwarmTask task) => UpdatePrefetches.IsAwaited(view, service, task);

    private static ImageBrokerService BrokerOf(ManagerEndpoint port) =>
        port.Term.Get(ended => new ImageBrokerService(port.Options.Store, port.Options.Time, ended));
}
