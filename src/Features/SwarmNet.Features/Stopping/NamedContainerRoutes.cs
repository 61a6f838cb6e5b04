using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Runtime;

namespace SwarmNet.Features.Stopping;

/// <summary>Where Docker's <c>stop</c>, <c>start</c> and <c>restart</c> lead for a <see cref="NamedReplica"/>.</summary>
internal sealed class NamedContainerRoutes(RouteContext api, ApiRequest request)
{
    private readonly ContainerCommand _command =
        new(api.Cluster().Store, api.Cluster().ControlFor(request), new NodeClient(api.Options, api.Cluster), request.Aborted)
        {
            Grace = ContainerRoutes.Grace(request),
            Signal = ContainerRoutes.Signal(request),
        };

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
    [
        NamedContainerCalls.Stop.MapRaw((request, name) => new NamedContainerRoutes(api, request).StopAsync(name)),
        NamedContainerCalls.Start.MapRaw((request, name) => new NamedContainerRoutes(api, request).StartAsync(name)),
        NamedContainerCalls.Restart.Map((request, name) => new NamedContainerRoutes(api, request).RestartAsync(name)),
    ];

    private async Task StopAsync(string name) => await request.WriteEmptyAsync(await _command.StopAsync(Find(name)) ? 204 : 304);

    private async Task StartAsync(string name) => await request.WriteEmptyAsync(await _command.StartAsync(Find(name)) ? 204 : 304);

    private Task RestartAsync(string name) => _command.RestartAsync(Find(name));

    private Service Find(string name)
    {
        var view = api.Cluster().View;
        var (service, number) = NamedReplica.Find(view, name);
        request.Caller.Admission?.Invoke(view, service, service);
        if (number is not null && (service.Spec.Global is not null || service.Spec.Replicated?.Replicas > 1))
        {
            throw new ApiException(409, $"{name} is one of the replicas of {service.Spec.Annotations.Name}: "
                + $"`swarm project` stops and starts them all, and `swarm kill {name}` has this one replaced");
        }

        // These go to the container itself, which takes the rights of its own route.
        if (_command.HasStopOptions && !request.Caller.IsAdmin)
        {
            if (request.Caller.Role != AccessRole.Operate || HostPowers.Of(view, service.Spec) is not null)
            {
                throw request.Caller.Refusal($"choose a signal or a timeout for {name}");
            }
        }

        return number is null or 1 ? service : throw new ApiException(404, $"No such container: {name}");
    }
}
