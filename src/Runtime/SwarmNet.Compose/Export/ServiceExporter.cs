using Docker.DotNet.Models;
using SwarmNet.Compose.Conversion;
using SwarmNet.Compose.Yaml;
using static SwarmNet.Compose.Export.Values;

namespace SwarmNet.Compose.Export;

/// <summary>The inverse of <see cref="ServiceConverter"/>.</summary>
internal static class ServiceExporter
{
    public static Node Export(ServiceSpec service, StackExporter stack)
    {
        var task = service.TaskTemplate ?? new();
        var dependencies = Dependencies(service, stack);
        var words = DeployWords.All.Where(word => word.TextIn(service.Labels) is { Length: > 0 }).ToList();
        var container = ContainerExporter.Export(task.ContainerSpec ?? new(), stack);
        return container.With(ServiceKeys.All.Select(row => (row.Key, row.Export(task)))).With(
            ("depends_on", dependencies),
            ("logging", Map(("driver", Text(task.LogDriver?.Name)), ("options", Pairs(task.LogDriver?.Options)))),
            ("platform", task.Placement?.Platforms is [var only] ? Text($"{only.OS}/{only.Architecture}".TrimEnd('/')) : null),
            ("networks", Map((task.Networks ?? []).Select(network => (stack.Network(network.Target!), (Node?)Attachment(network, stack.Unscoped(service.Name!)))))),
            ("ports", List(service.EndpointSpec?.Ports, Port)),
            ("deploy", Map(
            [
                ("mode", Text(service.Mode switch { { Global: { } } => "global", { GlobalJob: { } } => "global-job", { ReplicatedJob: { } } => "replicated-job", _ => null })),
                ("replicas", Number(service.Mode?.Replicated?.Replicas ?? service.Mode?.ReplicatedJob?.TotalCompletions)),
                ("x-max-concurrent", service.Mode?.ReplicatedJob is { } job && job.MaxConcurrent != job.TotalCompletions ? Number(job.MaxConcurrent) : null),
                ("endpoint_mode", Text(service.EndpointSpec?.Mode, unless: "vip")),
                ("labels", Pairs(service.Labels, [StackLabels.Namespace, StackLabels.Image, dependencies is null ? "" : StackLabels.DependsOn, .. words.Select(word => word.Name)])),
                ("update_config", Update(service.UpdateConfig)),
                ("rollback_config", Update(service.RollbackConfig)),
                ("restart_policy", Restart(task.RestartPolicy)),
                ("resources", Resources(task.Resources?.Limits, task.Resources?.Reservations)),
                ("placement", Map(
                    ("constraints", Texts(task.Placement?.Constraints)),
                    ("preferences", List(task.Placement?.Preferences, preference => Map(("spread", Text(preference.Spread?.SpreadDescriptor))))),
                    ("max_replicas_per_node", Number(task.Placement?.MaxReplicas)))),
                .. words.Select(word => (word.ComposeKey!, Text(word.TextIn(service.Labels)))),
            ])));
    }

    /// <summary>Null when the label says more than <c>depends_on</c> can: it stays a label then.</summary>
    private static Node? Dependencies(ServiceSpec service, StackExporter stack)
    {
        var gates = service.Labels?.TryGetValue(StackLabels.DependsOn, out var label) == true ? label.Split(',').Select(gate => gate.Split(':')).ToList() : [];
        return gates.TrueForAll(gate => gate is [var name, "started" or "healthy" or "completed", .. [] or ["optional"]] && stack.HasService(name))
            ? Map(gates.Select(gate => (stack.Unscoped(gate[0]), Map(
                ("condition", Text(gate[1] == "completed" ? "service_completed_successfully" : $"service_{gate[1]}")), ("required", gate.Length > 2 ? Switch(false) : null)))))
            : null;
    }

    private static Node Attachment(NetworkAttachmentConfig network, string service) => Empty.With(
        ("aliases", Texts(network.Aliases is [.., var last] && last == service && !ServiceConverter.IsPredefined(network.Target) ? network.Aliases.SkipLast(1) : network.Aliases)),
        ("driver_opts", Pairs(network.DriverOpts)));

    private static Node? Port(PortConfig port) => Map(
        ("name", Text(port.Name)),
        ("target", Number(port.TargetPort)),
        ("published", Number(port.PublishedPort)),
        ("protocol", Text(port.Protocol, unless: "tcp")),
        ("mode", Text(port.PublishMode, unless: "ingress")));

    private static Node? Update(SwarmUpdateConfig? update) => update is null ? null : Map(
        ("parallelism", Number(update.Parallelism)),
        ("delay", Duration(update.Delay)),
        ("monitor", Duration(update.Monitor)),
        ("failure_action", Text(update.FailureAction, unless: "pause")),
        ("max_failure_ratio", update.MaxFailureRatio > 0 ? Number(update.MaxFailureRatio) : null),
        ("order", Text(update.Order, unless: "stop-first")));

    private static Node? Restart(SwarmRestartPolicy? policy) => policy is null ? null : Map(
        ("condition", Text(policy.Condition)), ("delay", Duration(policy.Delay)), ("max_attempts", Number(policy.MaxAttempts)), ("window", Duration(policy.Window)));

    private static Node? Resources(SwarmLimit? limits, SwarmResources? reserved) => Map(
        ("limits", Map(("cpus", Cpus(limits?.NanoCPUs)), ("memory", Size(limits?.MemoryBytes)), ("pids", Number(limits?.Pids)))),
        ("reservations", Map(
            ("cpus", Cpus(reserved?.NanoCPUs)),
            ("memory", Size(reserved?.MemoryBytes)),
            ("generic_resources", List(reserved?.GenericResources, resource => resource.DiscreteResourceSpec is not { } discrete ? null
                : Map(("discrete_resource_spec", Map(("kind", Text(discrete.Kind)), ("value", Number(discrete.Value ?? 0))))))))));
}
