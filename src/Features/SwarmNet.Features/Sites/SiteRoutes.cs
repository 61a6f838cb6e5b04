using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Projects;

namespace SwarmNet.Features.Sites;

/// <summary>Not Docker's: the sites that their proxy does not see, for the end of <c>swarm up</c> and of a drain.</summary>
internal static class SiteRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) => [ProjectCalls.UnseenSites.Map((_, query) => List(api, query.Stack))];

    private static List<string> List(RouteContext api, string stack)
    {
        var view = api.Cluster().View;
        var warnings =
            from site in view.Services.All
            let reason = SitesFeature.Unseen(view, site, api.Options.Time.GetUtcNow())
            where reason is not null
            let stacks = SocketProxy.Of(view, site).Select(proxy => proxy.Reader).Append(site).Select(SocketProxy.StackOf)
            where stack.Length == 0 || stacks.Contains(stack)
            select $"{reason.Subject} {reason.Text}; {reason.Remedy}";
        return [.. warnings.Order(StringComparer.Ordinal)];
    }
}
