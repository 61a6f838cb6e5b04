using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A service as <c>GET /services</c> shows it.</summary>
internal static class ServiceJson
{
    private static readonly JsonTable<Endpoint> s_endpoint = new()
    {
        { "Spec", ServiceSpecJson.Endpoint, e => e.Spec },
        { "Spec", new(), e => e.Spec is null },
        { "Ports", ServiceSpecJson.Port, e => e.Ports },
        { "VirtualIPs", new() { { "NetworkID", a => a.NetworkId }, { "Addr", a => a.Addr } }, e => e.VirtualIps },
    };

    private static readonly JsonTable<UpdateStatus> s_update = new()
    {
        { "State", u => Words.Of(u.State) },
        { "StartedAt", u => u.StartedAt },
        { "CompletedAt", u => u.CompletedAt },
        { "Message", u => u.Message },
    };

    private static readonly JsonTable<JobStatus> s_job = new()
    {
        { "JobIteration!", CommonJson.Version, j => j.JobIteration },
        { "LastExecution!", j => j.LastExecution },
    };

    /// <summary>Writes the service.</summary>
    /// <param name="json">The writer.</param>
    /// <param name="service">The object of the store.</param>
    /// <param name="status">Task counts, with <c>status=true</c>.</param>
    /// <param name="insertDefaults">Fill unset fields with the values that apply.</param>
    /// <param name="statusFields">What features add to the task counts.</param>
    public static void Write(
        Utf8JsonWriter json, Service service, ServiceTaskCounts? status = null, bool insertDefaults = false,
        IEnumerable<(string Name, string Text)>? statusFields = null)
    {
        var spec = service.Spec ?? new();
        json.WriteStartObject();
        json.WriteString("ID", service.Id);
        CommonJson.Meta.WriteMembers(json, service.Meta);
        ServiceSpecJson.Write(json, "Spec", insertDefaults ? ServiceDefaults.Apply(spec) : spec);
        ServiceSpecJson.Write(json, "PreviousSpec", service.PreviousSpec);
        s_endpoint.Write(json, "Endpoint", service.Endpoint ?? new());
        s_update.Write(json, "UpdateStatus", service.UpdateStatus);
        if (status is { } counts)
        {
            json.WriteStartObject("ServiceStatus");
            json.WriteNumber("RunningTasks", counts.Running);
            json.WriteNumber("DesiredTasks", counts.Desired);
            json.WriteNumber("CompletedTasks", counts.Completed);
            json.StringIfAny("Standby", counts.Standby);
            foreach (var (name, text) in statusFields ?? [])
            {
                json.StringIfAny(name, text);
            }

            json.WriteEndObject();
        }

        s_job.Write(json, "JobStatus", service.JobStatus);
        if (service.YieldedNames.Count > 0)
        {
            json.StringList("YieldedNames", service.YieldedNames);
        }

        json.WriteEndObject();
    }
}
