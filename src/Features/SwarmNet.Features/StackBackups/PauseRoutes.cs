using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.StackBackups;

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
        new("GET", "/swarmnet/stacks/{name}/stopped", request => ListStoppedAsync(api, request), Everybody | Quiet),
        new("POST", "/swarmnet/stacks/{name}/keep-stopped", request => KeepStoppedAsync(api, request), Deploy | Operate),
    ]);

    private static Task ListStoppedAsync(RouteContext api, ApiRequest request) =>
        request.AnswerAsync(new ProjectInventory(new(api.Cluster().View, request["name"])).Stopped);

    private static async Task KeepStoppedAsync(RouteContext api, ApiRequest request)
    {
        var stack = request.Caller.Role == AccessRole.Operate ? request["name"] : DeploymentRoutes.OwnStack(request);
        var name = request.Query("service");
        await StoreCommand.RunAsync(api.Cluster().Control, one => StackHolds.KeepStopped(one, stack, name), request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private static bool IsWord(string text) => text.Length is > 0 and <= MaxWordLength && text.All(char.IsAsciiLetterOrDigit);

    private async Task BeginAsync()
    {
        var wanted = await request.ReadAsync<PauseRequest>();
        RequestLimits.Limited([.. wanted.Services, .. wanted.Volumes]);
        if (!IsWord(wanted.Purpose) || !IsWord(request["id"]))
        {
            throw new ApiException(400, $"a pause needs an ID and a Purpose of 1 to {MaxWordLength} letters and digits");
        }

        new ProjectInventory(new(api.Cluster().View, request["name"])).CheckPause(wanted);
        await WriteAsync(transaction => _steps.Begin(transaction, wanted));
        List<string> held = [];
        foreach (var name in wanted.Services)
        {
            if (await WriteAsync(transaction => _steps.Stop(transaction, name)))
            {
                held.Add(name);
            }
        }

        await request.AnswerAsync(wanted with { Services = held });
    }

    private async Task RenewAsync()
    {
        await WriteAsync(_steps.Renew);
        await request.WriteEmptyAsync(204);
    }

    private async Task EndAsync()
    {
        // A request that the client has given up may still be stopping services.
        while (await WriteAsync(_steps.StartNextOrEnd))
        {
            request.Aborted.ThrowIfCancellationRequested();
        }

        await request.WriteEmptyAsync(204);
    }

    private Task<T> WriteAsync<T>(Func<StoreTransaction, T> step) => StoreCommand.RunAsync(api.Cluster().Control, step, request.Aborted);
}
