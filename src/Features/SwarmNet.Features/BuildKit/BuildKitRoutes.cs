using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features.BuildKit.Transport;

namespace SwarmNet.Features.BuildKit;

/// <summary>The two routes of buildx's <c>docker</c> driver. BuildKit is privileged, so both are for admins.</summary>
internal sealed class BuildKitRoutes(RouteContext api)
{
    private readonly BuildKitBackend _backend = BuildKitBackend.Of(api);
    private readonly RelayedBuilds _builds = new();

    private ImageStore Images => api.Options.Puller!.Store;

    /// <summary>A Docker Engine that has the node's images has its own BuildKit.</summary>
    public static IEnumerable<ApiRoute> Of(RouteContext api)
    {
        var routes = new BuildKitRoutes(api);
        return api.Tunnel is null ? [new("POST", "/grpc", routes.ControlAsync), new("POST", "/session", routes.SessionAsync)] : [];
    }

    private static async Task UpgradeAsync(ApiRequest request, Func<Stream, Task> use)
    {
        if (request.Http.Request.Headers.Upgrade != "h2c")
        {
            throw new ApiException(400, "this route carries HTTP/2: send the header \"Upgrade: h2c\"");
        }

        var connection = HijackedConnection.Take(request.Http, mayHalfClose: false, lingers: false);
        try
        {
            await connection.SwitchAsync(request, "h2c");
            await use(DelegateStream.Join(connection.Input.AsStream(leaveOpen: true), connection.Output.AsStream(leaveOpen: true)));
        }
        catch (IOException)
        {
            // The client has gone, as buildx does right after it has probed this route.
        }
        finally
        {
            // Both sides have their own ends inside the connection, and it must not wait for a client that no longer reads.
            request.Http.Abort();
        }
    }

    /// <summary>Without this route, buildx runs BuildKit in a container by itself.</summary>
    private void RefuseUnlessServed()
    {
        if (!_backend.IsServed)
        {
            throw new ApiException(404, "page not found");
        }
    }

    private Task ControlAsync(ApiRequest request)
    {
        RefuseUnlessServed();
        return UpgradeAsync(request, client => new ControlRelay(_backend, _builds, Images).RunAsync(client, request.Aborted));
    }

    private async Task SessionAsync(ApiRequest request)
    {
        // dockerode opens a session that lists no method, and then sends its context to POST /build.
        if (request.Http.Request.Headers[SessionRelay.MethodHeader].Count == 0)
        {
            await UpgradeAsync(request, client => client.CopyToAsync(Stream.Null, request.Aborted));
            return;
        }

        RefuseUnlessServed();
        using var buildKit = await _backend.OpenAsync(request.Aborted);
        var session = new SessionRelay(request.Http.Request.Headers, _builds, Images);
        await UpgradeAsync(request, client => session.RunAsync(client, buildKit, request.Aborted));
    }
}
