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

    public static LiveNode Of(Node node, Explanation why) => new()
    {
        ID = node.Id,
        Name = node.Description?.Hostname is { Length: > 0 } name ? Cut(name) : node.Id,
        Role = node.ManagerStatus is { Leader: true } ? "leader" : Words.Of(node.Spec?.DesiredRole ?? NodeRole.Worker),
        State = Words.Of(node.Status?.State ?? NodeState.Unknown),
        Availability = Words.Of(node.Spec?.Availability ?? NodeAvailability.Active),
        Addr = node.Status?.Addr ?? "",
        NanoCPUs = node.Description?.Resources?.NanoCpus ?? 0,
        MemoryBytes = node.Description?.Resources?.MemoryBytes ?? 0,
        Floating = [.. FloatingOutcome.HeldBy(node)],
        WireGuard = node.Wireguard?.Host is not null,
        Trouble = why.IsHealthy ? "" : Cut(why.Reasons.OrderBy(reason => (reason.IsNote, IsAboutServices(node, reason))).First().Text),
    };

    public static LiveService Of(Service service, StoreView view, Explanation why) =>
        Of(service, view, why, ServiceTaskCounts.Of(view, service));

    private static LiveService Of(Service service, StoreView view, Explanation why, ServiceTaskCounts counts) => new()
    {
        ID = service.Id,
        Name = service.Spec.Annotations.Name,
        Stack = service.Spec.Annotations.Labels.GetValueOrDefault("com.docker.stack.namespace", ""),
        Image = service.Spec.Task?.Container?.Image.Split('@')[0] ?? "",
        Mode = Words.Of(service.Spec.ModeCase),
        Version = service.Meta?.Version?.Index ?? 0,
        Desired = counts.Desired,
        Running = counts.Running,
        Completed = counts.Completed + (ulong)Migrations.CompletedSlots(view, service),
        Ports = [.. service.Endpoint?.Ports.Select(port => $"{port.PublishedPort}:{port.TargetPort}/{Words.Of(port.Protocol)}") ?? []],
        Update = Words.Of(service.UpdateStatus?.State ?? default),
        CanRollBack = service.PreviousSpec is not null,
        Volumes = [.. VolumesOf(service.Spec)],
        VolumePolicy = VolumesOf(service.Spec).Any() ? $"{VolumePolicy.Of(view, service.Spec)}" : "",
        Rules = [.. PolicyReasons.RulesOf(view, service).Select(Cut)],
        Trouble = TroubleOf(why),
    };

    public static LiveTask Of(SwarmTask task) => new()
    {
        ID = task.Id,
        Service = task.ServiceId,
        Node = task.NodeId,
        Slot = task.Slot,
        State = Words.Of(task.Status?.State ?? TaskState.New),
        Desired = Words.Of(task.DesiredState),
        Since = (task.Lineage?.RunningSince ?? task.Meta?.CreatedAt).ToTime(),
        Trouble = Cut(task.Status?.Err is { Length: > 0 } error ? error : task.Status?.Details?.Obstacle ?? ""),
    };

    private static IEnumerable<string> VolumesOf(ServiceSpec spec) => (spec.Task?.Container?.Mounts ?? [])
        .Where(mount => mount is { Type: Mount.Types.MountType.Volume, Source.Length: > 0 }).Select(mount => Cut(mount.Source)).Distinct();

    /// <summary>The services' rows have such a reason too, so it must not displace one that only the node's row can show.</summary>
    private static bool IsAboutServices(Node node, Reason reason) => NodeProblems.Of(node)
        .Any(problem => problem.ServiceIds.Count > 0 && reason.Text == $"{problem.Subject}: {problem.Text}");

    private static string TroubleOf(Explanation why) => why.IsHealthy ? "" : Cut(why.Reasons[0].Text);

    private static string Cut(string text) => text.Length <= MaxTrouble ? text : string.Concat(text.EnumerateRunes().Take(MaxTrouble)) + "…";
}
