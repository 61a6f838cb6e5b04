using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Images that travel between the nodes.</summary>
internal static class ImageRelayCalls
{
    /// <summary>Tells on which nodes an image without a registry is.</summary>
    public static readonly Call<string, None, ImageSpread> Copies =
        new("GET /swarmnet/images/{id}/copies", Everybody | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Fetches the image and the project's files of a task that this node is about to get.</summary>
    public static readonly Call<None, PrefetchRequest, None> Prefetch =
        new("POST /swarmnet/node/prefetch", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };
}

internal sealed record ImageSpread
{
    public List<string> NodeIDs { get; set; } = [];

    /// <summary>How many copies the swarm keeps.</summary>
    public int Wanted { get; set; }

    public bool Copying { get; set; }

    public List<string> Errors { get; set; } = [];
}

internal sealed record PrefetchRequest
{
    /// <summary>An encoded task with a container.</summary>
    public byte[] Task { get; set; } = [];
}
