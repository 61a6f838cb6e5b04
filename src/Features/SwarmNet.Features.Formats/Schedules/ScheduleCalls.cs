using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Schedules;

/// <summary>Scheduled jobs. A run by hand is a forced update, and needs no call.</summary>
internal static class ScheduleCalls
{
    /// <summary>Lists a scheduled job's runs.</summary>
    public static readonly Call<string, None, List<ScheduledRun>> Runs =
        new("GET /swarmnet/services/{id}/runs", Everybody | Quiet, RouteScope.Node, FeatureJson.Wire);
}

internal sealed record ScheduledRun
{
    /// <summary>The job's iteration. It is absent for a run that did not start.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public ulong Run { get; set; }

    public string State { get; set; } = "";

    /// <summary>In the schedule's time zone.</summary>
    public DateTimeOffset DueAt { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? StartedAt { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? EndedAt { get; set; }

    /// <summary>How many runs in a row this entry stands for.</summary>
    public ulong Count { get; set; }

    public bool ByHand { get; set; }

    public string Message { get; set; } = "";
}
