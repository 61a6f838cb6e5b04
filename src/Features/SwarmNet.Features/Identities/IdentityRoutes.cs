using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Identities;

/// <summary>Not Docker's: a takeover or a restore tells the leader the host names and addresses that its data was used under.</summary>
internal static class IdentityRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [DeploymentCalls.StoreIdentities.Map((request, target, body) => StoreAsync(api, target, body, request.Aborted))];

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
            throw new ApiException(400, "each entry of Identities must be a ServiceIdentity in Base64");
        }
    }

    private static async Task StoreAsync(RouteContext api, IdentitiesTarget target, IdentitiesRequest body, CancellationToken token)
    {
        foreach (var identity in Read(body.Identities))
        {
            identity.Stack = target.Name;
            await StoreCommand.RunAsync(
                api.Cluster().Control, transaction => GivenIdentities.Store(transaction, identity, target.OnlyUnknown), token);
        }
    }
}
