using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Volumes;

/// <summary>Where the swarm's volumes are, and the commands that change it.</summary>
internal static class VolumeCalls
{
    private const string Volume = "/swarmnet/cluster/volumes/{name}";
    private const string OfNode = "/swarmnet/nodes/{id}";

    /// <summary>Lists the volumes of all nodes. Those of a node that is down have no size.</summary>
    public static readonly Call<None, None, Gathered<ListedVolume>> List =
        new("GET /swarmnet/cluster/volumes", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Names the node that has a volume's current copy.</summary>
    public static readonly Call<string, None, NodeReference> Locate =
        new($"GET {Volume}", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Starts to move a volume, together with those that share a task with it.</summary>
    public static readonly Call<MoveTarget, None, Identified> Move = new($"POST {Volume}/move", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Gives a move's progress.</summary>
    public static readonly Call<MoveQuery, None, VolumeProgress> ShowMove =
        new($"GET {Volume}/move", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Makes a staged copy the current one.</summary>
    public static readonly Call<ImportTarget, None, InstalledCopy> Import =
        new($"POST {Volume}/import", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Has a standby copy take over from a lost one.</summary>
    public static readonly Call<string, None, FailoverAnswer> FailOver =
        new($"POST {Volume}/failover", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Starts the return to the copy that a failover has replaced.</summary>
    public static readonly Call<string, None, FailbackAnswer> FailBack =
        new($"POST {Volume}/failback", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Gives a failback's progress.</summary>
    public static readonly Call<VolumeWithId, None, VolumeProgress> ShowFailback =
        new($"GET {Volume}/failback", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Stops reporting the losses of a volume, or of a stack's volumes.</summary>
    public static readonly Call<string, None, DismissedLosses> DismissLoss =
        new($"POST {Volume}/dismiss-loss", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Releases a node's copy of a volume, so that its tasks may start elsewhere without it.</summary>
    public static readonly Call<CopyTarget, None, None> Release =
        new($"POST {OfNode}/volumes/{{name}}/release", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Releases a path of a node that tasks have bound.</summary>
    public static readonly Call<PathTarget, None, None> ReleasePath =
        new($"POST {OfNode}/paths/release", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Removes a node's copy that is not the current one.</summary>
    public static readonly Call<RemovalTarget, None, None> Remove =
        new($"DELETE {OfNode}/volumes/{{name}}", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Gives a sentence for each piece of data that a node's drain would leave behind.</summary>
    public static readonly Call<string, None, List<string>> DrainWarnings =
        new($"GET {OfNode}/drain-warnings", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Tells how the volumes stand that follow their tasks off a drained node.</summary>
    public static readonly Call<string, None, DrainMoves> DrainMoves =
        new($"GET {OfNode}/drain-moves", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);
}

internal sealed record ListedVolume : IOfNode
{
    public string Name { get; set; } = "";

    /// <summary>The slots of the tasks that use it, or have left it.</summary>
    public List<string> Users { get; set; } = [];

    public string Status { get; set; } = "";

    [JsonIgnore(Condition = Never)]
    public ulong? Generation { get; set; }

    /// <summary>The instant that a standby copy shows.</summary>
    [JsonIgnore(Condition = Never)]
    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? CopiedAt { get; set; }

    /// <summary>In bytes; negative or absent if it is unknown.</summary>
    public long? Size { get; set; }

    public string Node { get; set; } = "";

    public string NodeID { get; set; } = "";
}

internal sealed record NodeReference(string NodeID = "");

internal sealed record Identified(string ID = "");

/// <param name="Name">The volume.</param>
/// <param name="To">The node that gets it.</param>
/// <param name="Node">The node whose copy is moved; by default the current one.</param>
internal sealed record MoveTarget(string Name, string To, string Node = "");

/// <param name="Name">The volume.</param>
/// <param name="Id">The move's ID. A failover has none.</param>
/// <param name="To">The node that gets it.</param>
internal sealed record MoveQuery(string Name, string? Id, string To);

/// <param name="Bytes">How many have been copied, while a move copies.</param>
/// <param name="Done">True once it has succeeded.</param>
/// <param name="Error">Why it has failed; otherwise empty.</param>
internal sealed record VolumeProgress(long? Bytes = null, bool? Done = null, string Error = "");

/// <param name="Name">The volume.</param>
/// <param name="Node">The node that has staged the copy; by default that of the current one.</param>
/// <param name="Id">The staged copy. Without it, the request only checks.</param>
internal sealed record ImportTarget(string Name, string Node = "", string? Id = null);

/// <param name="Replaced">The new name of the volume that had the name before; empty for none.</param>
internal sealed record InstalledCopy(string Replaced = "");

internal sealed record FailoverAnswer
{
    /// <summary>The node whose standby copy takes over.</summary>
    public string NodeID { get; set; } = "";

    public string Node { get; set; } = "";

    public string LostNode { get; set; } = "";

    public List<string> Volumes { get; set; } = [];

    /// <summary>What is lost, in words.</summary>
    public string Loses { get; set; } = "";
}

internal sealed record FailbackAnswer
{
    public string ID { get; set; } = "";

    /// <summary>The node to which the volumes return.</summary>
    public string Node { get; set; } = "";

    /// <summary>The node that keeps what was written since the failover.</summary>
    public string KeptNode { get; set; } = "";

    public List<string> Volumes { get; set; } = [];
}

/// <param name="Name">The volume.</param>
/// <param name="Id">The ID that an earlier call has given.</param>
internal sealed record VolumeWithId(string Name, string Id);

internal sealed record DismissedLosses
{
    public List<string> Volumes { get; set; } = [];
}

/// <param name="Id">The node.</param>
/// <param name="Name">The volume.</param>
internal sealed record CopyTarget(string Id, string Name);

/// <param name="Id">The node.</param>
/// <param name="Path">An absolute path.</param>
internal sealed record PathTarget(string Id, string Path);

/// <param name="Id">The node.</param>
/// <param name="Name">The volume.</param>
/// <param name="Force">Accepts a volume that does not exist.</param>
internal sealed record RemovalTarget(string Id, string Name, bool Force = false);

internal sealed record DrainMoves
{
    public bool Moving { get; set; }

    public List<string> Failures { get; set; } = [];

    /// <summary>The IDs of the tasks that stay, because their volumes cannot leave.</summary>
    public List<string> RefusedTasks { get; set; } = [];
}
