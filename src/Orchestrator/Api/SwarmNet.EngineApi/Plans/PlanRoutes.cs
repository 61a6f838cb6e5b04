using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Planning;

namespace SwarmNet.EngineApi.Plans;

/// <summary><c>POST /swarm/plan</c>, which Docker has not. It counts as a write: it tells whether a guess of a secret's data is right.</summary>
internal sealed class PlanRoutes(Func<ClusterAccess> cluster, NetworkRoutes networks, ServiceRoutes services)
{
    public IEnumerable<ApiRoute> All => [new("POST", "/swarm/plan", PlanAsync)];

    private async Task PlanAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("PlanRequest");
        await using var draft = new SwarmDraft(cluster().Store, request.Caller.Admission);
        var steps = await new Planner(draft, request, networks, services).PlanAsync(body);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.List("Steps", steps, Write);
            json.WriteEndObject();
        });
    }

    private static void Write(Utf8JsonWriter json, PlanStep step)
    {
        json.WriteStartObject();
        json.WriteString("Kind", step.Kind);
        json.WriteString("Name", step.Name);
        json.WriteString("ID", step.Id);
        json.WriteNumber("Version", step.Version);
        json.WriteString("Action", step.Action);
        json.List("Changes", step.Changes, static (json, change) =>
        {
            json.WriteStartObject();
            json.WriteString("Field", change.Field);
            json.WriteString("From", change.From);
            json.WriteString("To", change.To);
            json.WriteBoolean("Restarts", change.Restarts);
            json.WriteEndObject();
        });
        json.WriteStartObject("Tasks");
        json.WriteNumber("Start", step.Tasks.Start);
        json.StringList("Stop", step.Tasks.Stop);
        json.StringList("Replace", step.Tasks.Replace);
        json.WriteNumber("Unplaced", step.Tasks.Unplaced);
        json.WriteString("Reason", step.Tasks.Reason);
        json.WriteEndObject();
        json.StringList("Moves", step.Moves);
        json.StringList("Warnings", [.. step.Warnings, .. step.Tasks.Warnings]);
        json.StringIfAny("Error", step.Error);
        json.WriteEndObject();
    }
}
