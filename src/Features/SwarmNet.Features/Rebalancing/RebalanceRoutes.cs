using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using static SwarmNet.EngineApi.Access.RouteRights;
using State = SwarmNet.Protocol.RebalanceStatus.Types.State;

namespace SwarmNet.Features.Rebalancing;

/// <summary>Not Docker's: what rebalancing would move, its beginning, and how it stands.</summary>
internal sealed class RebalanceRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    private const string Plan = "/swarmnet/rebalance";
    private const string One = "/swarmnet/services/{id}/rebalance";

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", Plan, request => ForecastAsync(request, cluster(), time.GetUtcNow()), Everybody | Quiet),
        new("GET", One, request => WriteStatusAsync(request, ObjectLookup.Service(cluster().View, request["id"])), Everybody | Quiet),
        new("POST", One, request => BeginAsync(request, cluster()), Deploy | Operate),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => ApiRoute.OfSwarm(new RebalanceRoutes(api.Cluster, api.Options.Time).All);

    private static Task ForecastAsync(ApiRequest request, ClusterAccess cluster, DateTimeOffset now)
    {
        var (view, names) = (cluster.View, request.Http.Request.Query["service"]);
        var services = names.Count > 0
            ? names.Select(name => ObjectLookup.Service(view, name!)).DistinctBy(service => service.Id)
            : view.Services.All.Where(service => service.Spec.Replicated is not null).OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal);
        return request.WriteListAsync(Rebalance.Forecast(view, services, areNamed: names.Count > 0, request.QueryBool("even"), now), Write);
    }

    private static async Task BeginAsync(ApiRequest request, ClusterAccess cluster)
    {
        var id = ObjectLookup.Service(cluster.View, request["id"]).Id;
        var (isNamed, evensNodes) = (request.QueryBool("named"), request.QueryBool("even"));
        await WriteStatusAsync(request, await Rebalance.BeginAsync(cluster.ControlFor(request), id, isNamed, evensNodes, request.Aborted));
    }

    private static Task WriteStatusAsync(ApiRequest request, Service service) => request.WriteJsonAsync(200, json =>
    {
        json.WriteStartObject();
        if (service.Rebalance is { } status)
        {
            json.WriteString("State", status.State switch { State.Running => "running", State.Completed => "completed", _ => "stopped" });
            json.WriteString("Message", status.Message);
            json.WriteString("StartedAt", GoTime.Format(status.StartedAt));
            json.WriteNumber("Moved", status.Moved);
        }

        json.WriteEndObject();
    });

    private static void Write(Utf8JsonWriter json, RebalanceForecast forecast)
    {
        json.WriteStartObject();
        json.WriteString("ID", forecast.Service.Id);
        json.WriteString("Name", forecast.Service.Spec.Annotations.Name);
        json.WriteBoolean("Worthwhile", forecast.IsWorthwhile);
        json.List("Moves", forecast.Moves, static (json, move) =>
        {
            json.WriteStartObject();
            json.WriteString("Task", move.Name);
            json.WriteString("TaskID", move.TaskId);
            json.WriteString("From", move.From);
            json.WriteString("To", move.To);
            json.WriteEndObject();
        });
        json.StringList("Notes", forecast.Notes);
        json.WriteEndObject();
    }
}
