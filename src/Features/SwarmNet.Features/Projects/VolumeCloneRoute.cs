using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Api;
using SwarmNet.Linux;

namespace SwarmNet.Features.Projects;

/// <summary>Not Docker's: clones a volume on this node, which can turn a named volume into a project's path, and back.</summary>
internal static class VolumeCloneRoute
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
    [
        TransferCalls.Clone.Map((request, target) => VolumeTransferRoutes.In(api).CloneAsync(target, LayoutOf, request.Aborted))
            with { NeedsOwnEngine = true },
    ];

    private static Action<string> LayoutOf(string layout) => layout switch
    {
        "" => DurableFile.SyncFolder,
        "path" => PlaceLayout.Wrap,
        "plain" => PlaceLayout.Unwrap,
        _ => throw new ApiException(400, "the parameter layout is path or plain, or absent to keep the layout"),
    };
}
