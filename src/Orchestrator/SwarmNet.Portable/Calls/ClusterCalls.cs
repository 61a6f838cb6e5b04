using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.EngineApi;

/// <summary>The containers, images and statistics of all nodes.</summary>
internal static class ClusterCalls
{
    /// <summary>Lists the containers of all nodes. The items are Docker's, with <c>Node</c> and <c>NodeID</c>.</summary>
    public static readonly Call<DockerListQuery, None, Gathered<JsonObject>> Containers =
        new("GET /swarmnet/cluster/containers", Everybody | Quiet, RouteScope.Swarm, CoreJson.Wire);

    /// <summary>Lists the images of all nodes. The items are Docker's, with <c>Node</c> and <c>NodeID</c>.</summary>
    public static readonly Call<DockerListQuery, None, Gathered<JsonObject>> Images =
        new("GET /swarmnet/cluster/images", Everybody | Quiet, RouteScope.Swarm, CoreJson.Wire);

    /// <summary>Gives Docker's statistics of a service's tasks, with <c>TaskID</c>, <c>Node</c> and <c>NodeID</c>.</summary>
    public static readonly Call<string, None, Gathered<JsonObject>> ServiceStats =
        new("GET /swarmnet/services/{id}/stats", Everybody | Quiet, RouteScope.Swarm, CoreJson.Wire);

    /// <summary>Gives the same statistics of chosen tasks.</summary>
    public static readonly Call<TaskStatsQuery, None, Gathered<JsonObject>> TaskStats =
        new("GET /swarmnet/cluster/stats", Everybody | Quiet, RouteScope.Swarm, CoreJson.Wire);

    /// <summary>Removes from each node what nobody uses and no service may need.</summary>
    public static readonly Call<PruneQuery, None, Gathered<PrunedObject>> Prune =
        new("POST /swarmnet/cluster/prune", Operate, RouteScope.Leader, CoreJson.Wire);

    /// <summary>The path at which a manager passes a request on to a node.</summary>
    public static string AtNode(string node, string path) => $"/swarmnet/nodes/{Uri.EscapeDataString(node)}/api{path}";

    /// <summary>The node and the rest of such a path; null for any other path.</summary>
    public static (string Node, string[] Path)? FindRelay(string[] path) =>
        path is ["swarmnet", "nodes", var node, "api", .. var rest] ? (node, rest) : null;
}

/// <summary>What many nodes have answered to one question.</summary>
internal sealed record Gathered<T>
{
    public List<T> Items { get; set; } = [];

    public List<MissingNode> Missing { get; set; } = [];
}

/// <summary>An item of <see cref="Gathered{T}"/>.</summary>
internal interface IOfNode
{
    /// <summary>The node's host name.</summary>
    string Node { get; }
}

/// <summary>A node whose part of an answer is missing.</summary>
internal sealed record MissingNode(string Node = "", string Reason = "", string? NodeID = null);

/// <summary>The parameters of Docker's own list, which each node gets as they are.</summary>
internal sealed record DockerListQuery(string? All = null, string? Filters = null, string? Limit = null, string? Size = null);

/// <param name="Tasks">At most 64 IDs, separated by commas.</param>
internal sealed record TaskStatsQuery(string Tasks);

/// <param name="All">Also removes images that have a tag.</param>
/// <param name="DryRun">Only lists.</param>
/// <param name="Volumes">Also removes anonymous volumes, which only an admin may.</param>
internal sealed record PruneQuery(bool All = false, bool DryRun = false, bool Volumes = false);

internal sealed record PrunedObject : IOfNode
{
    /// <summary><c>container</c>, <c>image</c> or <c>volume</c>.</summary>
    public string Type { get; set; } = "";

    public string ID { get; set; } = "";

    public string Name { get; set; } = "";

    /// <summary>An image's bytes, including the layers that it shares.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public long? Size { get; set; }

    /// <summary>Why it was not removed.</summary>
    public string Error { get; set; } = "";

    public string Node { get; set; } = "";

    public string NodeID { get; set; } = "";
}
