using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Projects;

/// <summary>What <c>swarm up</c> asks and sends before it deploys a Compose project.</summary>
internal static class ProjectCalls
{
    private const string Stack = "/swarmnet/stacks/{name}";

    /// <summary>Lists the projects that the caller may deploy or operate, including removed ones that have left volumes.</summary>
    public static readonly Call<None, None, List<ListedProject>> List =
        new("GET /swarmnet/projects", Deploy | Operate | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Gives the latest deployment's record of a project.</summary>
    public static readonly Call<string, None, FoundProject> Find =
        new($"POST {Stack}/find-project", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Describes the named volumes, and those that <c>swarm up</c> has made for the stack.</summary>
    public static readonly Call<string, VolumesQuestion, List<FoundVolume>> FindVolumes =
        new($"POST {Stack}/find-volumes", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Lists the nodes that meet constraints, each with what it has at some paths.</summary>
    public static readonly Call<string, NodesQuestion, List<FoundNode>> FindNodes =
        new($"POST {Stack}/find-nodes", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Tells what a merge of a manifest would do to a project's volume. Without one, it describes the volume.</summary>
    public static readonly Call<ProjectVolume, CompareRequest, VolumeComparison> Compare =
        new($"POST {Stack}/volumes/{{volume}}/compare", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Sets a project's volumes aside, so that it starts with empty ones.</summary>
    public static readonly Call<string, SetAsideRequest, SetAsideAnswer> SetAsideVolumes =
        new($"POST {Stack}/set-aside-volumes", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Gives this manager the files of one mount of a project.</summary>
    public static readonly Call<FilesTarget, Stream, None> UploadFiles =
        new($"PUT {Stack}/files/{{digest}}", Deploy, RouteScope.Node, FeatureJson.Wire) { MediaType = "application/octet-stream" };

    /// <summary>Gives those files back.</summary>
    public static readonly Call<FilesTarget, None, Stream> DownloadFiles =
        new($"GET {Stack}/files/{{digest}}", Admin, RouteScope.Node, FeatureJson.Wire) { MediaType = "application/octet-stream" };

    /// <summary>Gives the names, owners, modes and digests of those files.</summary>
    public static readonly Call<FilesTarget, None, FilesManifest> ReadManifest =
        new($"GET {Stack}/files/{{digest}}/manifest", Deploy | Quiet, RouteScope.Node, FeatureJson.Wire);

    /// <summary>Lists the paths that an image in a registry declares as volumes. It takes <c>X-Registry-Auth</c>.</summary>
    public static readonly Call<RegistryImage, None, List<string>> ImageVolumes =
        new("GET /swarmnet/distribution/{name*}/volumes", Deploy | Quiet, RouteScope.Node, FeatureJson.Wire);

    /// <summary>Lists the ports that an image in a registry exposes. It takes <c>X-Registry-Auth</c>.</summary>
    public static readonly Call<RegistryImage, None, List<string>> ImagePorts =
        new("GET /swarmnet/distribution/{name*}/ports", Deploy | Quiet, RouteScope.Node, FeatureJson.Wire);

    /// <summary>Gives a warning for each site that its proxy cannot see.</summary>
    public static readonly Call<SitesQuery, None, List<string>> UnseenSites =
        new("GET /swarmnet/unseen-sites", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>The node's part of <see cref="Compare"/>.</summary>
    public static readonly Call<string, NodeCompareRequest, VolumeComparison> NodeCompare =
        new("POST /swarmnet/node/volumes/{name}/compare", Quiet, RouteScope.Node, FeatureJson.Wire)
        { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>The node's part of <see cref="FindNodes"/>.</summary>
    public static readonly Call<None, PathsQuestion, List<HostPathKind>> NodePaths =
        new("POST /swarmnet/node/paths", Quiet, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };
}

internal sealed record ListedProject
{
    public string Name { get; set; } = "";

    /// <summary>A <c>ProjectOrigin</c> of <c>projects.proto</c>: where the project was deployed from.</summary>
    public byte[] Origin { get; set; } = [];

    public List<string> Services { get; set; } = [];

    /// <summary>The paths of hosts that its services write to.</summary>
    public List<string> WrittenOutside { get; set; } = [];

    public List<string> WritablePaths { get; set; } = [];

    public List<string> ReadOnlyPaths { get; set; } = [];

    public bool IsDeployed { get; set; }

    public bool HasVolumes { get; set; }
}

internal sealed record FoundProject
{
    /// <summary>The number of the stack's latest deployment.</summary>
    public ulong Basis { get; set; }

    /// <summary>A <c>ProjectRecord</c> of <c>projects.proto</c>; empty for none.</summary>
    public byte[] Project { get; set; } = [];
}

internal sealed record VolumesQuestion
{
    public List<string> Names { get; set; } = [];
}

internal sealed record FoundVolume
{
    public string Name { get; set; } = "";

    /// <summary>False for one that was released, set aside or never used.</summary>
    public bool Exists { get; set; }

    public bool IsLost { get; set; }

    public List<string> NodeIDs { get; set; } = [];

    public List<string> Nodes { get; set; } = [];

    /// <summary>A standalone container that writes to it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? Container { get; set; }
}

internal sealed record NodesQuestion
{
    public List<string> Constraints { get; set; } = [];

    /// <summary>Absolute paths, which only an admin may name.</summary>
    public List<string> Paths { get; set; } = [];

    /// <summary>The networks on which a proxy is looked for.</summary>
    public List<string> SiteNetworks { get; set; } = [];
}

internal sealed record FoundNode
{
    public string ID { get; set; } = "";

    public string Name { get; set; } = "";

    /// <summary>A constraint that only this node meets.</summary>
    public string Constraint { get; set; } = "";

    public bool TakesTasks { get; set; }

    public bool TakesVolumes { get; set; }

    public bool HasProxy { get; set; }

    /// <summary>What it has at each path; null if it cannot say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public List<HostPathKind>? Paths { get; set; }
}

internal sealed record PathsQuestion
{
    public List<string> Paths { get; set; } = [];
}

/// <param name="Name">The stack.</param>
/// <param name="Volume">One of its volumes.</param>
internal sealed record ProjectVolume(string Name, string Volume);

internal record CompareRequest
{
    /// <summary>A <c>FileManifest</c> of <c>projects.proto</c>.</summary>
    public byte[] Manifest { get; set; } = [];
}

internal sealed record NodeCompareRequest : CompareRequest
{
    /// <summary>The volume is a named one, and does not stand for a path of the project.</summary>
    public bool IsPlain { get; set; }
}

/// <summary>The last three lists answer a request with a manifest, and the rest one without.</summary>
internal sealed record VolumeComparison
{
    /// <summary>The <c>FileManifest</c> that the volume last got.</summary>
    public byte[] Base { get; set; } = [];

    /// <summary>The rest of its <c>PlaceState</c>.</summary>
    public byte[]? State { get; set; }

    public bool IsWritten { get; set; }

    /// <summary>The paths that differ from that manifest. An empty path stands for more than 1,000.</summary>
    public List<string>? Written { get; set; }

    public bool? IsEmpty { get; set; }

    public bool? IsInterrupted { get; set; }

    public bool? HasRescuedFiles { get; set; }

    public List<string> Conflicts { get; set; } = [];

    public List<string>? Removals { get; set; }

    public List<string>? Spared { get; set; }
}

internal sealed record SetAsideRequest
{
    /// <summary>The services whose anonymous volumes are set aside.</summary>
    public List<string> Services { get; set; } = [];

    public List<string> Names { get; set; } = [];

    /// <summary>The volumes that stay.</summary>
    public List<string> External { get; set; } = [];

    /// <summary>Also every volume with the stack's label.</summary>
    public bool All { get; set; }

    /// <summary>A volume stays if a service outside this list mounts it.</summary>
    public List<string> Leaving { get; set; } = [];

    /// <summary>Only checks.</summary>
    public bool DryRun { get; set; }
}

internal sealed record SetAsideAnswer
{
    public List<SetAsideVolume> Volumes { get; set; } = [];

    public List<KeptVolume> Kept { get; set; } = [];

    /// <summary>Why it stopped after the listed volumes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? Error { get; set; }
}

internal sealed record SetAsideVolume(string Name = "", string Node = "", string NewName = "");

internal sealed record KeptVolume(string Name = "", string Reason = "");

/// <param name="Name">The stack.</param>
/// <param name="Digest">The SHA-256 digest of the files' manifest.</param>
/// <param name="Size">Their size in bytes.</param>
/// <param name="Basis">An earlier set as <c>DIGEST,SIZE</c>, whose files an upload may leave out.</param>
internal sealed record FilesTarget(string Name, string Digest, string Size, string? Basis = null);

internal sealed record FilesManifest
{
    /// <inheritdoc cref="CompareRequest.Manifest"/>
    public byte[] Manifest { get; set; } = [];
}

internal sealed record RegistryImage(string Name, string Platform = "");

/// <param name="Stack">Only the sites of this stack, and those behind its proxy.</param>
internal sealed record SitesQuery(string Stack = "");
