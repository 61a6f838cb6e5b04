using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What commands read of a project's interpolated files beyond their stack. The loader has checked every shape.</summary>
internal sealed class ProjectModel
{
    /// <summary>The active services, selected or not.</summary>
    public Dictionary<string, DeclaredService> Services { get; set; } = [];

    public Dictionary<string, Resource> Networks { get; set; } = [];

    public Dictionary<string, Resource> Volumes { get; set; } = [];

    public Dictionary<string, Resource> Secrets { get; set; } = [];

    public Dictionary<string, Resource> Configs { get; set; } = [];

    /// <summary>All of the files, for the extensions at their top level.</summary>
    [JsonIgnore]
    public JsonObject Tree { get; private set; } = [];

    /// <summary>Empty without files.</summary>
    public static ProjectModel Of(ComposeProject? files)
    {
        var tree = files?.ToJson() ?? [];
        var model = tree.Deserialize(ProjectModelJson.Default.ProjectModel)!;
        model.Tree = tree;
        return model;
    }

    internal sealed record Resource(string? Name, bool External, string? Driver, Dictionary<string, string?>? DriverOpts, string? File);
}

/// <summary>A service of a <see cref="ProjectModel"/>.</summary>
internal sealed class DeclaredService
{
    public string? Image { get; set; }

    public BuildOptions? Build { get; set; }

    public JsonObject? Provider { get; set; }

    public string? Platform { get; set; }

    public string? PullPolicy { get; set; }

    public string? ContainerName { get; set; }

    public string? Restart { get; set; }

    public bool Attach { get; set; } = true;

    public DeployOptions? Deploy { get; set; }

    public List<string> Expose { get; set; } = [];

    public List<string> CapAdd { get; set; } = [];

    public List<string> CapDrop { get; set; } = [];

    public List<string> VolumesFrom { get; set; } = [];

    public List<MountUse> Volumes { get; set; } = [];

    public List<FileUse> Secrets { get; set; } = [];

    public List<FileUse> Configs { get; set; } = [];

    public Dictionary<string, string?> Environment { get; set; } = [];

    public Dictionary<string, JsonObject?> Networks { get; set; } = [];

    public Dictionary<string, Dependency> DependsOn { get; set; } = [];

    internal sealed record BuildOptions(List<string>? Platforms);

    internal sealed record DeployOptions(JsonObject? RestartPolicy, UpdateOptions? UpdateConfig);

    internal sealed record UpdateOptions(string? Monitor, string? FailureAction);

    internal sealed record MountUse(string Type, string? Source, string Target, VolumeUse? Volume);

    internal sealed record VolumeUse(bool Nocopy);

    internal sealed record FileUse(string Source, string? Target, string? Uid, string? Gid, JsonNode? Mode);

    internal sealed record Dependency(string? Condition, bool Restart);
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ProjectModel))]
internal sealed partial class ProjectModelJson : JsonSerializerContext;
