using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace SwarmNet.Features.HostFirewalls;

/// <summary>Tells an upgraded or migrated node which published ports its host's firewall must not close.</summary>
internal sealed class HostFirewallsFeature : DaemonFeature
{
    public override IEnumerable<string> NodeCalls => ["/swarmnet.v1.SwarmPorts/ListPublishedPorts"];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) => host.Firewall is { } firewall ? [new PortHeir(firewall)] : [];

    public override void AddServices(IServiceCollection services, ManagerEndpoint port) =>
        services.AddTransient(_ => port.Term.Get(_ => new SwarmPortsService(port.Options.Store)));

    public override void MapServices(WebApplication app) => app.MapGrpcService<SwarmPortsService>();
}
