using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Features.Policy;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Live;

/// <summary>What the live stream tells of an object. <c>Trouble</c> is empty, or the first reason of <c>swarm why</c>; for tasks, which are many, their own error.</summary>
internal static class LiveRows
{
    /// <summary>A worker chooses its tasks' errors.</summary>
    private const int MaxTrouble = 240;

    public static void Write(Utf8JsonWriter json, Node node, Explanation why)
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
        json.StringList("Floating", FloatingOutcome.HeldBy(node));
        json.WriteBoolean("WireGuard", node.Wireguard?.Host is not null);
        json.WriteString("Trouble", TroubleOf(why));
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, Service service, StoreView view, Explanation why)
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
        json.WriteNumber("Completed", counts.Completed + (ulong)Migrations.CompletedSlots(view, service));
        json.StringList("Ports", service.Endpoint?.Ports.Select(port => $"{port.PublishedPort}:{port.TargetPort}/{Words.Of(port.Protocol)}") ?? []);
        json.WriteString("Update", Words.Of(service.UpdateStatus?.State ?? default));
        json.WriteBoolean("CanRollBack", service.PreviousSpec is not null);
        json.StringList("Volumes", VolumesOf(service.Spec));
        json.StringIfAny("VolumePolicy", VolumesOf(service.Spec).Any() ? VolumePolicy.Of(view, service.Spec) ?? "anywhere" : null);
        json.StringList("Rules", PolicyReasons.RulesOf(view, service).Select(Cut));
        json.WriteString("Trouble", TroubleOf(why));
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
        json.WriteString("Trouble", Cut(task.Status?.Err is { Length: > 0 } error ? error : task.Status?.Details?.Obstacle ?? ""));
        json.WriteEndObject();
    }

    private static IEnumerable<string> VolumesOf(ServiceSpec spec) => (spec.Task?.Container?.Mounts ?? [])
        .Where(mount => mount is { Type: Mount.Types.MountType.Volume, Source.Length: > 0 }).Select(mount => Cut(mount.Source)).Distinct();

    private static string TroubleOf(Explanation why) => why.IsHealthy ? "" : Cut(why.Reasons[0].Text);

    private static string Cut(string text) => text.Length <= MaxTrouble ? text : string.Concat(text.EnumerateRunes().Take(MaxTrouble)) + "…";
}
