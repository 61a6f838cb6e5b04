using SwarmNet.EngineApi.Http;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Sites;

/// <summary>Not Docker's: the sites that their proxy does not see, for the end of <c>swarm up</c> and of a drain.</summary>
internal static class SiteRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        ApiRoute.OfSwarm([new("GET", "/swarmnet/unseen-sites", request => ListAsync(api, request), Everybody | Quiet)]);

    private static Task ListAsync(RouteContext api, ApiRequest request)
    {
        var (view, stack) = (api.Cluster().View, request.Query("stack"));
        var warnings =
            from site in view.Services.All
            let reason = SitesFeature.Unseen(view, site, api.Options.Time.GetUtcNow())
            where reason is not null
            let stacks = SocketProxy.Of(view, site).Select(proxy => proxy.Reader).Append(site).Select(SocketProxy.StackOf)
            where stack.Length == 0 || stacks.Contains(stack)
            select $"{reason.Subject} {reason.Text}; {reason.Remedy}";
        return request.WriteListAsync(warnings.Order(StringComparer.Ordinal), (json, warning) => json.WriteStringValue(warning));
    }
}
