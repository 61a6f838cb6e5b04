using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager.Control;

namespace SwarmNet.EngineApi.Proxies;

/// <summary>
/// The socket for a reverse proxy, which answers what Traefik's swarm provider asks from a <see cref="ProxyView"/>. Its requests reach
/// no other route, manager or engine, so no other release has a say in what they may do.
/// </summary>
internal sealed class ProxySocket(EngineApiOptions options, Func<ClusterAccess> cluster, ApiRouter router)
{
    /// <summary>As long as <c>swarm.sock</c>, whose path's length the daemon checks.</summary>
    public const string FileName = "proxy.sock";

    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(1);

    public static string Beside(string apiSocket) => Path.Combine(Path.GetDirectoryName(apiSocket)!, FileName);

    public static void Use(ListenOptions listen) => listen.Use(next => connection =>
    {
        connection.Features.Set(new Mark());
        return next(connection);
    });

    public static bool HasReceived(HttpContext http) => http.Features.Get<Mark>() is not null;

    public async Task HandleAsync(HttpContext http)
    {
        try
        {
            ConnectionLimit.Check(http);
            http.Response.Headers["Api-Version"] = ApiVersion.Max.ToString();
            await AnswerAsync(new(http, ApiVersion.Max, new Dictionary<string, string>()));
        }
        catch (Exception error) when (error is OperationCanceledException or IOException && http.RequestAborted.IsCancellationRequested)
        {
            http.Abort();
        }
        catch (Exception error) when (!http.Response.HasStarted)
        {
            await router.WriteErrorAsync(http, ApiVersion.Max, error);
        }
    }

    private async Task AnswerAsync(ApiRequest request)
    {
        var path = (request.Http.Request.Path.Value ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries);
        await ((request.Http.Request.Method, RouteTable.WithoutVersion(path)) switch
        {
            ("GET" or "HEAD", ["_ping"]) => request.WriteEmptyAsync(200),
            ("GET", ["version"]) => request.WriteJsonAsync(200, json =>
            {
                json.WriteStartObject();
                json.WriteString("ApiVersion", ApiVersion.Max.ToString());
                json.WriteEndObject();
            }),
            ("GET", ["services"]) =>
                request.WriteListAsync((await ReadAsync(request)).Services, (json, service) => ServiceJson.Write(json, service)),
            ("GET", ["networks"]) => request.WriteListAsync((await ReadAsync(request)).Networks, (json, network) =>
            {
                json.WriteStartObject();
                json.WriteString("Id", network.Id);
                json.WriteString("Name", network.Name);
                json.WriteEndObject();
            }),
            ("GET", ["tasks"]) => ListTasksAsync(request),
            _ => throw new ApiException(403, $"{FileName} only lists services, networks and tasks for Traefik's swarm provider"),
        });
    }

    /// <summary>Traefik keeps its routes if another list fails, but drops a service whose tasks it cannot list. So this waits.</summary>
    private async Task ListTasksAsync(ApiRequest request)
    {
        var services = request.Filters().Values("service").ToHashSet();
        ProxyView? view = null;
        while (view is null)
        {
            try
            {
                view = await ReadAsync(request);
            }
            catch (ApiException)
            {
                await Task.Delay(s_retryDelay, options.Time, request.Aborted);
            }
        }

        await request.WriteListAsync(services.SelectMany(view.TasksOf), TaskJson.Write);
    }

    /// <summary>Only a confirmed read counts: the store of a manager that has just started can lack sites.</summary>
    private async Task<ProxyView> ReadAsync(ApiRequest request)
    {
        try
        {
            var access = cluster();
            await (options.Node.Manager?.ConfirmReadAsync(request.Aborted) ?? Task.CompletedTask);
            return new(access.View);
        }
        catch (Exception error) when (error is ControlException or ApiException)
        {
            // Their own sentences name the managers.
            throw new ApiException(503, "this node is not a running manager, or reaches no leader: see `swarm node ls`");
        }
    }

    private sealed class Mark;
}
