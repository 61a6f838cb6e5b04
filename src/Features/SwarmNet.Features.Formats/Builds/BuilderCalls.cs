using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Builds;

/// <summary>What a client needs of a node's builder beside Docker's <c>/build</c>.</summary>
internal static class BuilderCalls
{
    /// <summary>Describes the builder, and tells which of some layers the node has.</summary>
    public static readonly Call<LayersQuery, None, BuilderInfo> Describe =
        new("GET /swarmnet/builder", Admin, RouteScope.Node, FeatureJson.Wire);

    /// <summary>Lets the node remove a built image once it has been replaced.</summary>
    public static readonly Call<BuiltImageQuery, None, None> MarkDeployed =
        new("POST /swarmnet/builder/deployed", Admin, RouteScope.Node, FeatureJson.Wire);
}

/// <param name="Layer">The digests of layers.</param>
internal sealed record LayersQuery(List<string> Layer);

internal sealed record BuilderInfo
{
    /// <summary>buildah's version.</summary>
    public string Buildah { get; set; } = "";

    /// <summary>Why buildah cannot be used.</summary>
    public string Problem { get; set; } = "";

    public List<string> Layers { get; set; } = [];
}

/// <param name="Image">The image's ID.</param>
internal sealed record BuiltImageQuery(string Image);
