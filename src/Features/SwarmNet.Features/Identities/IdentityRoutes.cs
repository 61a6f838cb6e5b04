using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Identities;

/// <summary>Not Docker's: a takeover or a restore tells the leader the host names and addresses that its data was used under.</summary>
internal static class IdentityRoutes
{
    private const string List = "Identities";

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        ApiRoute.OfSwarm([new("POST", "/swarmnet/stacks/{name}/identities", request => StoreAsync(api, request))]);

    public static List<string> Write(IEnumerable<ServiceIdentity> identities) =>
        [.. identities.Select(identity => Convert.ToBase64String(identity.ToByteArray()))];

    public static List<ServiceIdentity> Read(List<string> texts)
    {
        try
        {
            var identities = RequestLimits.Limited(texts)
                .ConvertAll(text => ServiceIdentity.Parser.ParseFrom(Convert.FromBase64String(text)));
            identities.ForEach(GivenIdentities.Check);
            return identities;
        }
        catch (Exception e) when (e is FormatException or InvalidProtocolBufferException)
        {
            throw new ApiException(400, $"each entry of {List} must be a ServiceIdentity in Base64");
        }
    }

    private static async Task StoreAsync(RouteContext api, ApiRequest request)
    {
        var isOnlyIfUnknown = request.QueryBool("only-unknown");
        foreach (var identity in Read((await request.ReadObjectAsync("IdentitiesRequest")).Strings(List)))
        {
            identity.Stack = request["name"];
            await StoreCommand.RunAsync(
                api.Cluster().Control, transaction => GivenIdentities.Store(transaction, identity, isOnlyIfUnknown), request.Aborted);
        }

        await request.WriteEmptyAsync(204);
    }
}
