using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Projects;
using SwarmNet.Features.Stopping;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Store;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.EngineApi.StackBackups;

/// <summary>Not Docker's: the leader keeps services stopped for a client.</summary>
internal sealed class PauseRoutes(RouteContext api, ApiRequest request)
{
    private const string Pause = "/swarmnet/stacks/{name}/pauses/{id}";
    private const int MaxWordLength = 64;

    private readonly PauseSteps _steps = new(request["name"], request["id"]);

    public static IEnumerable<ApiRoute> Of(RouteContext api) => ApiRoute.OfSwarm(
    [
        new("POST", Pause, request => new PauseRoutes(api, request).BeginAsync()),
        new("POST", Pause + "/renew", request => new PauseRoutes(api, request).RenewAsync(), Admin | Quiet),
        new("DELETE", Pause, request => new PauseRoutes(api, request).EndAsync()),
    ]);

    private static bool IsWord(string text) => text.Length is > 0 and <= MaxWordLength && text.All(char.IsAsciiLetterOrDigit);

    private async Task BeginAsync()
    {
        var body = await request.ReadObjectAsync(nameof(PauseRequest));
        var wanted = new PauseRequest(
            body.String(nameof(PauseRequest.Purpose)), ProjectRoutes.Limited(body.Strings(nameof(PauseRequest.Services))));
        if (!IsWord(wanted.Purpose) || !IsWord(request["id"]) || wanted.Services.Count == 0)
        {
            throw new ApiException(400, $"a pause needs Services, and an ID and a Purpose of 1 to {MaxWordLength} letters and digits");
        }

        await WriteAsync(transaction => _steps.Begin(transaction, wanted));
        List<string> held = [];
        foreach (var name in wanted.Services)
        {
            if (await WriteAsync(transaction => _steps.Stop(transaction, name)))
            {
                held.Add(name);
            }
        }

        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.StringList(nameof(PauseRequest.Services), held);
            json.WriteEndObject();
        });
    }

    private async Task RenewAsync()
    {
        await WriteAsync(_steps.Renew);
        await request.WriteEmptyAsync(204);
    }

    private async Task EndAsync()
    {
        var keepsStopped = request.QueryBool("keep-stopped");

        // A request that the client has given up may still be stopping services.
        while (await WriteAsync(transaction => EndOrStartNext(transaction, keepsStopped)))
        {
            request.Aborted.ThrowIfCancellationRequested();
        }

        await request.WriteEmptyAsync(204);
    }

    /// <summary>Returns whether a service was started.</summary>
    private bool EndOrStartNext(StoreTransaction transaction, bool keepsStopped)
    {
        foreach (var id in keepsStopped ? [] : _steps.ServiceIds(transaction.View))
        {
            if (_steps.Start(transaction, id))
            {
                return true;
            }
        }

        _steps.End(transaction);
        return false;
    }

    private Task<T> WriteAsync<T>(Func<StoreTransaction, T> step) => StoreCommand.RunAsync(api.Cluster().Control, step, request.Aborted);
}
