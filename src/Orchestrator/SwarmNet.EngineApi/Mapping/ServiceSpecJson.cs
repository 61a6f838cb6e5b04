using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A service's specification.</summary>
internal static class ServiceSpecJson
{
    private const string Mismatch = "mismatched Runtime and *Spec fields";

    public static readonly JsonTable<PortConfig> Port = new("PortConfig")
    {
        { "Name", p => p.Name, (p, v) => p.Name = v },
        { "Protocol", Words.Protocols, p => p.Protocol, (p, v) => p.Protocol = v },
        { "TargetPort", p => p.TargetPort, (p, v) => p.TargetPort = v },
        { "PublishedPort", p => p.PublishedPort, (p, v) => p.PublishedPort = v },
        { "PublishMode", new("ingress host", "invalid publish mode: \"%s\""), p => p.PublishMode, (p, v) => p.PublishMode = v },
    };

    public static readonly JsonTable<EndpointSpec> Endpoint = new("EndpointSpec")
    {
        { "Mode", new("vip dnsrr", "invalid resolution mode: \"%s\""), e => e.Mode, (e, v) => e.Mode = v },
        { "Ports", Port, e => e.Ports },
    };

    // Docker names the runtime in services and not in tasks.
    private static readonly JsonTable<TaskSpec> s_template = new("TaskSpec")
    {
        { TaskSpecJson.Table, t => t, (_, _) => { } },
        { "Runtime", t => Words.RuntimeOf(t), (_, v) => CheckRuntime(v) },
    };

    private static readonly JsonTable<ReplicatedService> s_replicated = new("ReplicatedService")
    {
        { (json, r) => json.WriteNumber("Replicas", r.Replicas), (body, r) => r.Replicas = body.OptionalUInt64("Replicas") ?? 1 },
    };

    private static readonly JsonTable<ReplicatedJob> s_job = new("ReplicatedJob")
    {
        { "MaxConcurrent!", j => j.MaxConcurrent },
        { "TotalCompletions!", j => j.TotalCompletions },
        (body, j) => j.MaxConcurrent = body.OptionalUInt64("MaxConcurrent") ?? 1,
        (body, j) => j.TotalCompletions = body.OptionalUInt64("TotalCompletions") ?? j.MaxConcurrent,
    };

    private static readonly JsonTable<ServiceSpec> s_mode = new("ServiceMode")
    {
        { "Replicated", s_replicated, s => s.Replicated, (s, v) => s.Replicated = v },
        { "Global", new("GlobalService"), s => s.Global, (s, v) => WithoutMode(s).Global = v },
        { "ReplicatedJob", s_job, s => s.ReplicatedJob, (s, v) => WithoutMode(s).ReplicatedJob = v },
        { "GlobalJob", new("GlobalJob"), s => s.GlobalJob, (s, v) => WithoutMode(s).GlobalJob = v },
    };

    private static readonly WordTable<UpdateConfig.Types.FailureAction> s_actions =
        new("pause continue rollback", "unrecognized update failure action %s");

    private static readonly JsonTable<UpdateConfig> s_update = new("UpdateConfig")
    {
        { "Parallelism!", u => u.Parallelism, (u, v) => u.Parallelism = v },
        { "Delay", u => u.Delay, (u, v) => u.Delay = v },
        (_, u) => u.Delay ??= new(),
        { "FailureAction", s_actions, u => u.FailureAction, (u, v) => u.FailureAction = v },
        { "Monitor", u => u.Monitor, (u, v) => u.Monitor = v },
        { "MaxFailureRatio!", u => u.MaxFailureRatio, (u, v) => u.MaxFailureRatio = v },
        { "Order", new("stop-first start-first", "unrecognized update order %s"), u => u.Order, (u, v) => u.Order = v },
    };

    private static readonly JsonTable<ServiceSpec> s_spec = new()
    {
        { CommonJson.Annotations, s => s.Annotations, (s, v) => s.Annotations = v },
        { "TaskTemplate!", s_template, s => s.Task, (s, v) => s.Task = v },
        { "Mode", s_mode, _ => true },
        { "UpdateConfig", s_update, s => s.Update, (s, v) => s.Update = v },
        { "RollbackConfig", s_update, s => s.Rollback, (s, v) => s.Rollback = v },
        { "Networks", TaskSpecJson.Network, s => s.Networks },
        { "EndpointSpec", Endpoint, s => s.Endpoint, (s, v) => s.Endpoint = v },
    };

    public static void Write(Utf8JsonWriter json, string name, ServiceSpec? spec) => s_spec.Write(json, name, spec);

    /// <summary>Throws <see cref="ConversionException"/> and <see cref="GoJsonException"/>.</summary>
    public static ServiceSpec Read(GoObject body)
    {
        var spec = s_spec.Read(body);
        ConversionException.ThrowIf(spec.Task?.Container is null, Mismatch);
        if (spec.ModeCase == default)
        {
            spec.Replicated = new() { Replicas = 1 };
        }

        return spec;
    }

    private static void CheckRuntime(string runtime) => ConversionException.ThrowIf(
        runtime != "container",
        runtime switch { "plugin" => PluginRefusals.PluginServices, "attachment" => "invalid Runtime: \"attachment\"", _ => Mismatch });

    private static ServiceSpec WithoutMode(ServiceSpec spec) =>
        spec.ModeCase == default ? spec : throw new ConversionException("must specify only one service mode");
}
