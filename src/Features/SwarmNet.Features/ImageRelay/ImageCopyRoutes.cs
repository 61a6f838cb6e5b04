using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.FileSets;

namespace SwarmNet.Features.ImageRelay;

/// <summary>On which nodes an image without a registry is. Only the leader knows.</summary>
internal sealed class ImageCopyRoutes(ISwarmNode node, Func<ClusterAccess> cluster)
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [ImageRelayCalls.Copies.Map((_, id) => Describe(CheckId(id), new ImageCopyRoutes(api.Options.Node, api.Cluster).Broker()))];

    /// <summary>An ID that no node has is no error: clients ask whether they must send the content, or wait for its first copy.</summary>
    private static string CheckId(string id) => ImageReference.IsDigest(id) || FileSet.IsId(id)
        ? id
        : throw new ApiException(404, $"no such image ID: {Wording.Plain(id)}; give the whole ID, with sha256:");

    private static ImageSpread Describe(string id, ImageBrokerService broker) => new()
    {
        NodeIDs = [.. broker.Copies.HoldersOf(id).Select(holder => holder.Id)],
        Wanted = broker.Copies.Wanted,
        Copying = broker.IsCopying(id),
        Errors = [.. broker.Copies.FailuresOf(id)],
    };

    private ImageBrokerService Broker()
    {
        // Throws the reason if this node is no manager.
        _ = cluster();
        try
        {
            return node.Manager?.Endpoint?.Items.Get<Func<ImageBrokerService>>()?.Invoke()
                ?? throw new ApiException(503, SwarmTexts.Starting);
        }
        catch (Grpc.Core.RpcException)
        {
            throw new ApiException(503, "the leader has not begun its term yet: try again");
        }
    }
}
