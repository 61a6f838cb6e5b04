using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>
/// Tells the leader for whom a manager asks, unless that is an admin: <c>/swarmnet.for/CALLER/PATH</c>. In the path, because a leader that knows no
/// roles then finds no route, where it would pass over a header and do anything.
/// </summary>
internal static class ForwardedCaller
{
    private const string Prefix = "swarmnet.for";
    private const string Reader = "reader";

    // Only for records. No right depends on it.
    private const string NameHeader = "X-SwarmNet-Caller";

    /// <summary>The caller's name, also that of an admin for whom another manager asks.</summary>
    public static string NameOf(ApiRequest request) =>
        request is { IsForwarded: true, Caller.IsAdmin: true } && request.Http.Request.Headers[NameHeader] is [{ } name]
            ? Uri.UnescapeDataString(name)
            : request.Caller.Name;

    /// <summary>Calls <paramref name="forward"/> while the request's path names its caller.</summary>
    public static async Task<bool> NameAsync(HttpContext http, Func<HttpContext, Task<bool>> forward)
    {
        var path = http.Request.Path;
        http.Request.Headers[NameHeader] = Uri.EscapeDataString(Caller.Of(http).Name);
        if (Caller.Of(http) is { IsAdmin: false } caller)
        {
            http.Request.Path = new PathString($"/{Prefix}/{(caller.Role == AccessRole.ReadOnly ? Reader : IdOf(caller.Grant!))}{path.Value}");
        }

        try
        {
            return await forward(http);
        }
        finally
        {
            http.Request.Path = path;
        }
    }

    /// <summary>At the leader: takes the caller out of the path. A grant that was revoked on the way changes nothing.</summary>
    public static HttpContext Take(HttpContext http, ClusterAccess? cluster)
    {
        if (http.Request.Path.Value?.Split('/', 4) is ["", Prefix, var id, var rest])
        {
            var grant = cluster?.View.Cluster?.Grants.FirstOrDefault(grant => IdOf(grant) == id);
            http.Features.Set(grant is null ? new Caller(Reader, AccessRole.ReadOnly) : new Caller(grant.Name, grant.Role, grant));
            http.Request.Path = new PathString("/" + rest);
        }

        return http;
    }

    private static string IdOf(Grant grant) => Convert.ToHexStringLower(grant.Digest.Span);
}
