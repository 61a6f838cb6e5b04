using Google.Protobuf;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Not Docker's: the leader has this node fetch what a task needs, before that task's predecessor stops.</summary>
internal static class PrefetchRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [ImageRelayCalls.Prefetch.Map((request, _, body) => FetchAsync(request, body, api.Options.Node))];

    private static async Task FetchAsync(ApiRequest request, PrefetchRequest body, ISwarmNode node)
    {
        if (TryParse(body.Task) is not { Spec.Container: not null } task)
        {
            throw new ApiException(400, "the field Task must be an encoded task with a container");
        }

        var part = node.Parts.OfType<PrefetchPart>().FirstOrDefault()
            ?? throw new ApiException(503, "this node is not part of a swarm, or a Docker Engine keeps its images");
        await part.FetchAsync(task, request.Aborted);
    }

    private static SwarmTask? TryParse(byte[] bytes)
    {
        try
        {
            return SwarmTask.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
