using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>What every client's request passes before it is routed, forwarded or passed on: who asks, whether they may, and the audit log.</summary>
internal sealed class AccessGate(
    Authenticator authenticator, RouteTable table, TaskGuard tasks, ComposeNames names, AuditLog audit, Func<ClusterAccess?> cluster,
    ApiRouter router)
{
    // Enough for all names and ids, and nothing that another server would decode or split at.
    private static readonly SearchValues<char> s_plain = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-:@[]");

    public async Task HandleAsync(HttpContext http)
    {
        if (Authenticator.PeerOf(http) is not { } peer)
        {
            // Typically a client that gave up in the backlog while the daemon restarted.
            http.Abort();
            return;
        }

        var segments = (http.Request.Path.Value ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries);
        var path = RouteTable.WithoutVersion(segments);
        var rights = table.RightsOf(http.Request.Method, path);
        var request = new ApiRequest(http, ApiVersion.Max, new Dictionary<string, string>());
        var entry = new AuditEntry(http.Request, path, peer);
        try
        {
            var caller = entry.Caller = await authenticator.IdentifyAsync(http, entry.Origin);
            http.Features.Set(caller);
            ConnectionLimit.Check(http);
            if (await ActsOnServiceAsync(http, path))
            {
                segments = [.. segments[..^path.Length], Call.Prefix.Trim('/'), .. path];
                path = RouteTable.WithoutVersion(segments);
                rights = table.RightsOf(http.Request.Method, path);
                Redirect(http, segments);
            }

            CheckRole(request, path, rights);
            if (!rights.HasFlag(RouteRights.Quiet))
            {
                await entry.DescribeAsync(request, cluster()?.View);
            }

            if (!caller.IsAdmin)
            {
                await ConfineAsync(request, segments, path, rights);
            }
        }
        catch (Exception error) when (!http.RequestAborted.IsCancellationRequested)
        {
            var (status, message) = ErrorText.Of(error);
            (entry.Status, entry.Refusal) = (status, status is 401 or 403 or 503 ? message : "");
            audit.WriteRefusal(entry);
            if (entry.Caller is null)
            {
                (http.Response.Headers.WWWAuthenticate, http.Response.Headers.Connection) = ("Bearer", "close");
            }

            await router.WriteErrorAsync(http, ApiVersion.Max, error);
            return;
        }

        await (rights.HasFlag(RouteRights.Quiet) ? ServeAsync(http) : audit.WriteAroundAsync(entry, http, ServeAsync));
    }

    private static void CheckRole(ApiRequest request, string[] path, RouteRights rights)
    {
        bool May(AccessRole role) => rights.HasFlag(role switch
        {
            AccessRole.Admin => RouteRights.Admin,
            AccessRole.Operate => RouteRights.Operate,
            AccessRole.Deploy => RouteRights.Deploy,
            _ => RouteRights.ReadOnly,
        });

        if (!May(request.Caller.Role))
        {
            throw request.Caller.Refusal($"{request.Http.Request.Method} /{string.Join('/', path)}", string.Join(" or ", Enum.GetValues<AccessRole>().Where(May).Select(Caller.WordOf)));
        }
    }

    /// <summary>Makes sure that whoever answers, here or in another engine, reads the request as it was checked.</summary>
    private async Task ConfineAsync(ApiRequest request, string[] segments, string[] path, RouteRights rights)
    {
        if (Array.Find(segments, segment => segment is "." or ".." || segment.AsSpan().ContainsAnyExcept(s_plain)) is { } odd)
        {
            throw new ApiException(400, $"\"{odd}\" is no name or id: those have letters, digits and _.-:@");
        }

        if (rights.HasFlag(RouteRights.IntoTask))
        {
            segments = [.. segments[..^path.Length], path[0], await tasks.CheckAsync(request, path), .. path[2..]];
        }

        var http = request.Http;
        if (path is not (["exec", _, "start"] or ["containers", _, "attach", ..]))
        {
            http.Request.Headers.Remove("Upgrade");
        }

        Redirect(http, segments);
    }

    /// <summary>The swarm would replace a stopped container at once, so these verbs go to the service, with its rights.</summary>
    private async Task<bool> ActsOnServiceAsync(HttpContext http, string[] path) =>
        http.Request.Method == "POST" && path is ["containers", var name, "stop" or "start" or "restart"] && !ReachTable.IsTunnelled(http)
        && await names.MeansReplicaAsync(name, http.RequestAborted);

    private static void Redirect(HttpContext http, string[] segments)
    {
        http.Request.Path = new PathString("/" + string.Join('/', segments));
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = http.Request.Path.Value + http.Request.QueryString.ToUriComponent();
    }

    private Task ServeAsync(HttpContext http) => Caller.Of(http).Grant is { } grant ? ServeWhileGrantedAsync(http, grant) : router.HandleAsync(http);

    private async Task ServeWhileGrantedAsync(HttpContext http, Grant grant)
    {
        using var served = new CancellationTokenSource();
        var watching = WatchAsync();
        try
        {
            await router.HandleAsync(http);
        }
        finally
        {
            await served.CancelAsync();
            await watching;
        }

        async Task WatchAsync()
        {
            await authenticator.WaitForEndAsync(grant, served.Token);
            if (!served.IsCancellationRequested)
            {
                http.Abort();
            }
        }
    }
}
