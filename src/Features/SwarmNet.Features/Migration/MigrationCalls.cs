using System.Text.Json.Serialization;

namespace SwarmNet.Features.Migration;

internal static class MigrationCalls
{
    /// <summary>The daemon's part of <c>swarm migrate</c>. A locked swarm needs its key in <c>X-Swarm-Unlock-Key</c>.</summary>
    public static readonly Call<None, MigrationRequest, MigrationAnswer> Migrate =
        new("POST /swarm/migrate", RouteRights.Admin, RouteScope.Node, new(MigrationRequestJson.Default));
}

/// <param name="WasManager">Docker was a manager on this host.</param>
internal sealed record MigrationAnswer(bool WasManager = false);

/// <summary>One step of a migration.</summary>
/// <param name="Action">What the daemon is to do.</param>
/// <param name="DockerRoot">The data root of the Docker Engine on the daemon's host, which is only read.</param>
/// <param name="Managers">On a Docker manager, the availability of each manager by node ID; null on a worker.</param>
/// <param name="Images">The IDs of copied images, by the references with a digest under which tasks use them.</param>
/// <param name="Ports">The published ports of the standalone containers that are carried over, such as <c>80/tcp</c>.</param>
public sealed record MigrationRequest(
    MigrationAction Action, string DockerRoot, Dictionary<string, string>? Managers = null, Dictionary<string, string>? Images = null,
    List<string>? Ports = null);

/// <summary>The daemon's parts of a migration. Each can be repeated.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MigrationAction>))]
public enum MigrationAction
{
    /// <summary>Rehearses <see cref="TakeOver"/> without changing anything.</summary>
    Check,

    /// <summary>Asks the swarm's manager about this node. The status is 501 if that manager is a Docker Engine.</summary>
    Ask,

    /// <summary>Has the managers keep this node's tasks until this daemon has connected.</summary>
    HoldForSwarmNet,

    /// <summary>Has the managers keep this node's tasks until Docker has connected.</summary>
    HoldForDocker,

    /// <summary>Installs the verified volumes, and enters the swarm as the node that Docker was.</summary>
    TakeOver,
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(MigrationAnswer))]
[JsonSerializable(typeof(MigrationRequest))]
internal sealed partial class MigrationRequestJson : JsonSerializerContext;
