using System.Globalization;
using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Features.Schedules;
using SwarmNet.Protocol;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.EngineApi.Swarm;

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

    /// <summary><c>run.running</c>, <c>run.complete</c> and the like are a run's number; for those that have not begun, how many they are.</summary>
    public static void Compare(Dictionary<string, string> attributes, Service before, Service after)
    {
        if (after.Runs is null)
        {
            return;
        }

        foreach (var run in RunsIn(after.Runs).Except(RunsIn(before.Runs)))
        {
            attributes[$"run.{run.State}".ToLowerInvariant()] = (run.Iteration > 0 ? run.Iteration : run.More + 1).ToString(CultureInfo.InvariantCulture);
            if (run.Message.Length > 0)
            {
                attributes["reason"] = attributes.TryGetValue("reason", out var other) ? $"{other}; {run.Message}" : run.Message;
            }
        }

        if (after.Runs.Problem.Length > 0 && after.Runs.Problem != before.Runs?.Problem)
        {
            attributes["reason"] = after.Runs.Problem;
        }

        static IEnumerable<JobRun> RunsIn(JobRuns? runs) => runs?.Past.Append(runs.Running).Append(runs.Waiting).OfType<JobRun>() ?? [];
    }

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
