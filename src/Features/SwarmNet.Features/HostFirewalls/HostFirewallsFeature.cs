using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace SwarmNet.Features.HostFirewalls;

/// <summary>The swarm's part in letting the hosts' firewalls judge published ports: a node learns the ports that it must keep open.</summary>
internal sealed class HostFirewallsFeature : DaemonFeature
{
    public override IEnumerable<string> NodeCalls => ["/swarmnet.v1.SwarmPorts/ListPublishedPorts"];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) => host.Firewall is { } firewall ? [new PortHeir(firewall)] : [];

    public override void AddServices(IServiceCollection services, ManagerEndpoint port) =>
        services.AddTransient(_ => port.Term.Get(_ => new SwarmPortsService(port.Options.Store)));

    public override void MapServices(WebApplication app) => app.MapGrpcService<SwarmPortsService>();
}
