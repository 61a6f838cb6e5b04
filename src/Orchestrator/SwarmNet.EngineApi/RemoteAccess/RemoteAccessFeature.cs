using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Managers reach the Engine API of other nodes through tunnels that those nodes open.</summary>
internal sealed class RemoteAccessFeature : DaemonFeature
{
    public override IEnumerable<LabelDefinition> Labels => [LabelRegistry.Find(LabelRegistry.Prefix + "reach")!];

    public override IEnumerable<string> NodeCalls => ["/swarmnet.v1.TunnelBroker/ListenTunnelRequests", "/swarmnet.v1.Tunnel/Carry"];

    public override IEnumerable<string> ManagerCalls => ["/swarmnet.v1.TunnelBroker/RequestTunnel"];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) =>
        [new TunnelOpener(host.TunnelSocket, host.Loggers.CreateLogger<TunnelOpener>())];

    public override void AddServices(IServiceCollection services, ManagerEndpoint port)
    {
        var tunnels = new NodeTunnels(port.Options, () => port.LocalEndPoint, () => port.CurrentTerm?.Get(NewBroker));
        port.Items.Set(tunnels);
        services.AddSingleton(tunnels).AddSingleton(new TunnelService(tunnels))
            .AddTransient(_ => port.Term.Get(NewBroker));

        TunnelBrokerService NewBroker(CancellationToken ended) => new(port.Options.Store, ended);
    }

    public override void MapServices(WebApplication app)
    {
        app.MapGrpcService<TunnelBrokerService>();
        app.MapGrpcService<TunnelService>().WithMetadata(new ManagerHost.ServedByFollowers());

        // The server waits for open calls when it stops.
        app.Lifetime.ApplicationStopping.Register(app.Services.GetRequiredService<NodeTunnels>().Dispose);
    }
}
