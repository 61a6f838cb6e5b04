using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Schedules;

/// <summary>The runs of a scheduled service: as a list, and as attributes of its events. A run by hand is a forced update, and needs no route.</summary>
internal sealed class ScheduleRoutes(Func<ClusterAccess> cluster)
{
    private const string Path = "/swarmnet/services/{id}/runs";

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", Path, request => ObjectLookup.Service(cluster().View, request["id"]) is var service && service.Runs is null
            ? throw new ApiException(409, $"service {service.Spec.Annotations.Name} has no schedule")
            : request.WriteListAsync(ListedRun.Of(service), Write), Everybody | Quiet),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new ScheduleRoutes(api.Cluster).All;

    private static void Write(Utf8JsonWriter json, ListedRun listed)
    {
        var run = listed.Run;
        json.WriteStartObject();
        json.NumberIfAny("Run", run.Iteration);
        json.WriteString("State", listed.State);
        json.WriteString("DueAt", listed.DueAt);
        json.StringIfAny("StartedAt", run.StartedAt is null ? null : GoTime.Format(run.StartedAt));
        json.StringIfAny("EndedAt", run.EndedAt is null ? null : GoTime.Format(run.EndedAt));
        json.WriteNumber("Count", run.More + 1);
        json.WriteBoolean("ByHand", run.ByHand);
        json.WriteString("Message", run.Message);
        json.WriteEndObject();
    }
}
