using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Nodes get images from each other, through the leader, when the registry fails or the image has none.</summary>
internal sealed class ImageRelayFeature : ManagerFeature
{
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

    public override void AddServices(IServiceCollection services, ManagerEndpoint port)
    {
        port.Items.Set<Func<ImageBrokerService>>(Broker);
        services.AddTransient(_ => Broker());

        // Callers that race may each make one, but only the one that is kept is started.
        ImageBrokerService Broker() => port.Term.Get(ended => new Lazy<ImageBrokerService>(() =>
        {
            var broker = new ImageBrokerService(port.Options.Store, port.Options.Time, ended);
            _ = broker.OrderCopiesAsync();
            return broker;
        })).Value;
    }

    public override void MapServices(WebApplication app) => app.MapGrpcService<ImageBrokerService>();
}
