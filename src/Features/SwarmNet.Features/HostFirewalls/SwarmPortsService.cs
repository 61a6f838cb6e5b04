using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.HostFirewalls;

/// <summary>Tells a node the swarm's published ports.</summary>
internal sealed class SwarmPortsService(ClusterStore store) : SwarmPorts.SwarmPortsBase
{
    private readonly ReportLimiter _limiter = new(store.Time);

    public override async Task<ListPublishedPortsResponse> ListPublishedPorts(ListPublishedPortsRequest request, ServerCallContext context)
    {
        await _limiter.WaitAsync(context.CallerNode(), context.CancellationToken);
        return new() { Ports = { PortsOf(store.View) } };
    }

    /// <summary>A service that has just been created has its ports only in its specification.</summary>
    public static IEnumerable<string> PortsOf(StoreView view) => view.Services.All
        .SelectMany(service => (service.Endpoint?.Ports ?? []).Concat(service.Spec.Endpoint?.Ports ?? []))
        .Where(port => port.PublishedPort > 0)
        .Select(port => $"{port.PublishedPort}/{port.Protocol}".ToLowerInvariant()).Distinct();
}
