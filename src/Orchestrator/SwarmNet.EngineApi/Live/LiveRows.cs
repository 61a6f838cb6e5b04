using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using static SwarmNet.Protocol.UpdateStatus.Types;

namespace SwarmNet.EngineApi.Live;

/// <summary>What the live stream tells of an object. <c>Trouble</c> is empty, or what the store has noted of it in one line.</summary>
internal static class LiveRows
{
    /// <summary>A worker chooses its tasks' errors.</summary>
    private const int MaxTrouble = 240;

    public static void Write(Utf8JsonWriter json, Node node)
    {
        json.WriteStartObject();
        json.WriteString("ID", node.Id);
        json.WriteString("Name", node.Description?.Hostname is { Length: > 0 } name ? Cut(name) : node.Id);
        json.WriteString("Role", node.ManagerStatus is { Leader: true } ? "leader" : Words.Of(node.Spec?.DesiredRole ?? NodeRole.Worker));
        json.WriteString("State", Words.Of(node.Status?.State ?? NodeState.Unknown));
        json.WriteString("Availability", Words.Of(node.Spec?.Availability ?? NodeAvailability.Active));
        json.WriteString("Addr", node.Status?.Addr ?? "");
        json.WriteNumber("NanoCPUs", node.Description?.Resources?.NanoCpus ?? 0);
        json.WriteNumber("MemoryBytes", node.Description?.Resources?.MemoryBytes ?? 0);
        json.WriteString("Trouble", Cut(TroubleOf(node)));
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, Service service, StoreView view)
    {
        var counts = ServiceTaskCounts.Of(view, service);
        json.WriteStartObject();
        json.WriteString("ID", service.Id);
        json.WriteString("Name", service.Spec.Annotations.Name);
        json.WriteString("Stack", service.Spec.Annotations.Labels.GetValueOrDefault("com.docker.stack.namespace", ""));
        json.WriteString("Image", service.Spec.Task?.Container?.Image.Split('@')[0] ?? "");
        json.WriteString("Mode", Words.Of(service.Spec.ModeCase));
        json.WriteNumber("Version", service.Meta?.Version?.Index ?? 0);
        json.WriteNumber("Desired", counts.Desired);
        json.WriteNumber("Running", counts.Running);
        json.WriteNumber("Completed", counts.Completed);
        json.StringList("Ports", service.Endpoint?.Ports.Select(port => $"{port.PublishedPort}:{port.TargetPort}/{Words.Of(port.Protocol)}") ?? []);
        json.WriteString("Update", Words.Of(service.UpdateStatus?.State ?? default));
        json.WriteString("Trouble", Cut(TroubleOf(service, counts, view)));
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, SwarmTask task)
    {
        json.WriteStartObject();
        json.WriteString("ID", task.Id);
        json.WriteString("Service", task.ServiceId);
        json.WriteString("Node", task.NodeId);
        json.WriteNumber("Slot", task.Slot);
        json.WriteString("State", Words.Of(task.Status?.State ?? TaskState.New));
        json.WriteString("Desired", Words.Of(task.DesiredState));
        json.WriteString("Since", GoTime.Format(task.Lineage?.RunningSince ?? task.Meta?.CreatedAt));
        json.WriteString("Trouble", Cut(task.Status?.Err ?? ""));
        json.WriteEndObject();
    }

    private static string TroubleOf(Node node) => node switch
    {
        { Status: { State: NodeState.Down or NodeState.Ready, Message: { Length: > 0 } message } } => message,
        { Status.State: NodeState.Down } => "it is down",
        { ManagerStatus.Reachability: Reachability.Unreachable } => "the leader does not reach its manager",
        _ => "",
    };

    private static string TroubleOf(Service service, ServiceTaskCounts counts, StoreView view)
    {
        if (service.UpdateStatus is { State: UpdateState.UpdatePaused or UpdateState.UpdateRollbackPaused } update)
        {
            return update.Message;
        }

        if (counts.Running >= counts.Desired)
        {
            return "";
        }

        // The error of a slot that has recovered is history.
        return view.TasksOfService(service.Id)
            .Where(task => task.DesiredState < TaskState.Remove)
            .GroupBy(task => (task.Slot, task.Slot == 0 ? task.NodeId : ""))
            .Select(slot => slot.Where(task => task.Status is { State: >= TaskState.Running } or { Err.Length: > 0 }).MaxBy(task => task.Meta?.CreatedAt)?.Status.Err)
            .FirstOrDefault(error => error is { Length: > 0 }) ?? "";
    }

    private static string Cut(string text) => text.Length <= MaxTrouble ? text : string.Concat(text.EnumerateRunes().Take(MaxTrouble)) + "…";
}
