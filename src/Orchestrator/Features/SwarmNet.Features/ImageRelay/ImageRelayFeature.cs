using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Nodes get images from each other, through the leader, when the registry fails.</summary>
internal sealed class ImageRelayFeature : ManagerFeature
{
    public override void AddServices(IServiceCollection services, ManagerEndpoint port) =>
        services.AddTransient(_ => port.Term.Get(ended => new ImageBrokerService(port.Options.Store, port.Options.Time, ended)));

    public override void MapServices(WebApplication app) => app.MapGrpcService<ImageBrokerService>();
}
