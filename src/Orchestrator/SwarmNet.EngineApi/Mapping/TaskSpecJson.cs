using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>What a task runs and where.</summary>
internal static class TaskSpecJson
{
    public static readonly JsonTable<NetworkAttachmentConfig> Network = new("NetworkAttachmentConfig")
    {
        { "Target", n => n.Target, (n, v) => n.Target = v },
        { "Aliases", n => n.Aliases },
        { "DriverOpts", n => n.DriverAttachmentOpts },
    };

    /// <summary>Fields that older Docker Engines ignore, with the first major version that applies them.</summary>
    public static readonly (string Name, int Version, Func<TaskSpec, bool> IsSet)[] NewInDocker =
    [
        ("swap options", 29, t => t.Resources is { SwapBytes: not null } or { MemorySwappiness: >= 0 }),
    ];

    /// <summary>Warnings about values that some nodes cannot apply.</summary>
    public static readonly (Func<TaskSpec, bool> Applies, string Text)[] Caveats =
    [
        (t => t.Resources is { MemorySwappiness: >= 0 },
            "memory swappiness needs cgroup v1: SwarmNet's own engine refuses the tasks on nodes with cgroup v2"),
    ];

    // The API shows the container's limit of processes among the resources, so these two tables are about the whole task.
    private static readonly JsonTable<TaskSpec> s_limits = new("Limit")
    {
        { "NanoCPUs", t => t.Resources.Limits.NanoCpus, (t, v) => t.Resources.Limits.NanoCpus = v },
        { "MemoryBytes", t => t.Resources.Limits.MemoryBytes, (t, v) => t.Resources.Limits.MemoryBytes = v },
        { "Pids", t => t.Container?.PidsLimit ?? 0, (t, v) => t.Container?.PidsLimit = v },
    };

    private static readonly JsonTable<TaskSpec> s_resources = new("ResourceRequirements")
    {
        { "Limits", s_limits, t => t.Resources.Limits is not null, t => t.Resources.Limits = new() },
        { "Reservations", CommonJson.Resources, t => t.Resources.Reservations, (t, v) => t.Resources.Reservations = v },
        { "SwapBytes", t => t.Resources.SwapBytes, (t, v) => t.Resources.SwapBytes = v },
        { "MemorySwappiness", t => t.Resources.MemorySwappiness, (t, v) => t.Resources.MemorySwappiness = v },
        (_, t) => ConversionException.ThrowIf(
            t.Resources is { SwapBytes: not null, Limits: not { MemoryBytes: > 0 } }, "memory swap provided, but no memory-limit was set"),
    };

    private static readonly JsonTable<RestartPolicy> s_restart = new("RestartPolicy")
    {
        { "Condition", new("none on-failure any", "invalid RestartCondition: \"%s\"", "any"), r => r.Condition, (r, v) => r.Condition = v },
        { "Delay*", r => r.Delay, (r, v) => r.Delay = v },
        { "MaxAttempts!", r => r.MaxAttempts, (r, v) => r.MaxAttempts = v },
        { "Window*", r => r.Window, (r, v) => r.Window = v },
    };

    private static readonly JsonTable<SpreadOver> s_spread = new("SpreadOver")
    {
        { "SpreadDescriptor!", s => s.SpreadDescriptor, (s, v) => s.SpreadDescriptor = v },
    };

    private static readonly JsonTable<Placement> s_placement = new("Placement")
    {
        { "Constraints", p => p.Constraints },
        { "Preferences", new("PlacementPreference") { { "Spread*", s_spread, p => p.Spread, (p, v) => p.Spread = v } }, p => p.Preferences },
        (_, p) => p.Preferences.Where(empty => empty.Spread is null).ToList().ForEach(empty => p.Preferences.Remove(empty)),
        { "MaxReplicas", p => p.MaxReplicas, (p, v) => p.MaxReplicas = v },
        { "Platforms", CommonJson.Platform, p => p.Platforms },
    };

    public static readonly JsonTable<TaskSpec> Table = new("TaskSpec")
    {
        { "ContainerSpec", ContainerSpecJson.Table, t => t.Container, (t, v) => t.Container = v },
        { "NetworkAttachmentSpec", new() { { "ContainerID!", a => a.ContainerId } }, t => t.Attachment },
        { "Resources", s_resources, t => t.Resources is not null, t => t.Resources = new() },
        { "RestartPolicy", s_restart, t => t.Restart, (t, v) => t.Restart = v },
        { "Placement", s_placement, t => t.Placement, (t, v) => t.Placement = v },
        { "Networks", Network, t => t.Networks },
        { "LogDriver", CommonJson.Driver, t => t.LogDriver, (t, v) => t.LogDriver = v },
        { "ForceUpdate!", t => t.ForceUpdate, (t, v) => t.ForceUpdate = v },
    };
}
