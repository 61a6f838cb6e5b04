using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using State = SwarmNet.Protocol.RebalanceStatus.Types.State;

namespace SwarmNet.Features.Rebalancing;

/// <summary>Not Docker's: what rebalancing would move, its beginning, and how it stands.</summary>
internal sealed class RebalanceRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    private IEnumerable<ApiRoute> All =>
    [
        RebalanceCalls.Forecast.Map((_, query) => Forecast(query)),
        RebalanceCalls.Show.Map((_, service) => ProgressOf(ObjectLookup.Service(cluster().View, service))),
        RebalanceCalls.Start.Map(BeginAsync),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new RebalanceRoutes(api.Cluster, api.Options.Time).All;

    private List<ServiceMoves> Forecast(RebalanceQuery query)
    {
        var (view, names) = (cluster().View, query.Service);
        var services = names.Count > 0
            ? names.Select(name => ObjectLookup.Service(view, name)).DistinctBy(service => service.Id)
            : view.Services.All.Where(service => service.Spec.Replicated is not null).OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal);
        return [.. Rebalance.Forecast(view, services, areNamed: names.Count > 0, query.Even, time.GetUtcNow()).Select(Describe)];
    }

    private async Task<RebalanceProgress> BeginAsync(ApiRequest request, RebalanceTarget target)
    {
        var id = ObjectLookup.Service(cluster().View, target.Id).Id;
        return ProgressOf(await Rebalance.BeginAsync(cluster().ControlFor(request), id, target.Named, target.Even, request.Aborted));
    }

    private static RebalanceProgress ProgressOf(Service service) => service.Rebalance is not { } status ? new() : new()
    {
        State = status.State switch { State.Running => "running", State.Completed => "completed", _ => "stopped" },
        Message = status.Message,
        StartedAt = status.StartedAt.ToTime(),
        Moved = status.Moved,
    };

    private static ServiceMoves Describe(RebalanceForecast forecast) => new()
    {
        ID = forecast.Service.Id,
        Name = forecast.Service.Spec.Annotations.Name,
        Worthwhile = forecast.IsWorthwhile,
        Moves = [.. forecast.Moves.Select(move => new ForecastMove(move.Name, move.TaskId, move.From, move.To))],
        Notes = [.. forecast.Notes],
    };
}
