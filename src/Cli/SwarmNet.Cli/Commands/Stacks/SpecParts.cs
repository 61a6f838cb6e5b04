using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What the plans of stacks and projects read of a specification.</summary>
internal static class SpecParts
{
    public static ContainerSpec ContainerOf(ServiceSpec service) => service.TaskTemplate!.ContainerSpec!;

    public static IList<Mount> MountsOf(ServiceSpec? service) => service?.TaskTemplate?.ContainerSpec?.Mounts ?? [];

    public static bool IsGlobal(ServiceSpec service) => service.Mode is { Global: not null } or { GlobalJob: not null };

    public static bool IsOneOff(ServiceSpec? service) => KnownLabels.OneOffOf.TextIn(service?.Labels) is not null;

    public static bool IsStopped(ServiceSpec? service) => KnownLabels.Stopped.TextIn(service?.Labels) == "true";

    public static IReadOnlyList<Protocol.ServiceDependency> DependenciesOf(ServiceSpec? service) =>
        service?.Labels.ValueOf(Protocol.ServiceDependency.Label) is { Length: > 0 } text ? Protocol.ServiceDependency.Parse(text) : [];

    /// <summary>Old specifications have their networks on the service, where the type has none.</summary>
    public static List<NetworkAttachmentConfig> OldNetworksOf(Json service) =>
        service.At("Spec", "Networks").ReadAll<NetworkAttachmentConfig>();

    public static ServiceSpec Copy(ServiceSpec service) =>
        JsonSerializer.SerializeToNode(service, EngineJson.Default.ServiceSpec).Deserialize(EngineJson.Default.ServiceSpec)!;

    /// <summary>Docker's objects as the calls of plans and deployments carry them.</summary>
    public static List<JsonElement> Elements<T>(IEnumerable<T> specs, JsonTypeInfo<T> type) =>
        [.. specs.Select(spec => JsonSerializer.SerializeToElement(spec, type))];

    public static JsonElement ElementOf(JsonNode spec) => JsonElement.Parse(spec.ToJsonString());

    public static bool IsOfUp(ServiceSpec service) => KnownLabels.ProjectGroup.TextIn(service.Labels) is not null;

    /// <summary>The name or ID of the one node that a service's constraints allow; null if they name none.</summary>
    public static string? BoundNodeOf(ServiceSpec service) => BoundNodeOf(service.TaskTemplate?.Placement?.Constraints ?? []);

    /// <inheritdoc cref="BoundNodeOf(ServiceSpec)"/>
    public static string? BoundNodeOf(IEnumerable<string> constraints) => constraints
        .Select(constraint => constraint.Split("==", StringSplitOptions.TrimEntries))
        .FirstOrDefault(parts => parts is ["node.hostname" or "node.id", _])?[1];

    /// <summary>Whether a mount names a volume that is a folder of one node's own.</summary>
    public static bool IsNodeVolume(Mount mount) => mount is { Type: "volume", Source.Length: > 0 }
        && mount.VolumeOptions?.DriverConfig is null or { Name: null or "" or "local" }
        && (mount.VolumeOptions?.DriverConfig?.Options?.Keys ?? []).All(option => option == "size");
}
