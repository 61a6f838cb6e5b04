using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.StackBackups;

/// <summary>Not Docker's: the leader keeps services stopped for a client.</summary>
internal sealed class PauseRoutes(RouteContext api, ApiRequest request, PauseTarget pause)
{
    private const int MaxWordLength = 64;

    private readonly PauseSteps _steps = new(pause.Name, pause.Id);

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
    [
        BackupCalls.Pause.Map((request, pause, body) => new PauseRoutes(api, request, pause).BeginAsync(body)),
        BackupCalls.RenewPause.Map((request, pause) => new PauseRoutes(api, request, pause).RenewAsync()),
        BackupCalls.EndPause.Map((request, pause) => new PauseRoutes(api, request, pause).EndAsync()),
        BackupCalls.ListStopped.Map((_, stack) => new ProjectInventory(new(api.Cluster().View, stack)).Stopped),
        BackupCalls.KeepStopped.Map((request, target) => KeepStoppedAsync(api, request, target)),
    ];

    private static async Task KeepStoppedAsync(RouteContext api, ApiRequest request, StackServiceTarget target)
    {
        var stack = request.Caller.Role == AccessRole.Operate ? target.Name : DeploymentRoutes.OwnStack(request);
        await StoreCommand.RunAsync(api.Cluster().Control, one => StackHolds.KeepStopped(one, stack, target.Service), request.Aborted);
    }

    private static bool IsWord(string text) => text.Length is > 0 and <= MaxWordLength && text.All(char.IsAsciiLetterOrDigit);

    private async Task<PauseRequest> BeginAsync(PauseRequest wanted)
    {
        RequestLimits.Limited([.. wanted.Services, .. wanted.Volumes]);
        if (!IsWord(wanted.Purpose) || !IsWord(pause.Id))
        {
            throw new ApiException(400, $"a pause needs an ID and a Purpose of 1 to {MaxWordLength} letters and digits");
        }

        new ProjectInventory(new(api.Cluster().View, pause.Name)).CheckPause(wanted);
        await WriteAsync(transaction => _steps.Begin(transaction, wanted));
        List<string> held = [];
        foreach (var name in wanted.Services)
        {
            if (await WriteAsync(transaction => _steps.Stop(transaction, name)))
            {
                held.Add(name);
            }
        }

        return wanted with { Services = held };
    }

    private async Task RenewAsync() => await WriteAsync(_steps.Renew);

    private async Task EndAsync()
    {
        // A request that the client has given up may still be stopping services.
        while (await WriteAsync(_steps.StartNextOrEnd))
        {
            request.Aborted.ThrowIfCancellationRequested();
        }
    }

    private Task<T> WriteAsync<T>(Func<StoreTransaction, T> step) => StoreCommand.RunAsync(api.Cluster().Control, step, request.Aborted);
}
