using System.Text.Json;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine;

// What happens in the engine without us.
public sealed partial class DockerContainers
{
    private static readonly TimeSpan s_retry = TimeSpan.FromMilliseconds(500);

    // Of the events of before a restart the engine knows nothing: then everything is looked at again.
    private async Task WatchAsync(DateTimeOffset since)
    {
        var isAway = false;
        while (!_stopping.IsCancellationRequested)
        {
            var problem = $"the Docker engine at {_options.Socket} is stopping";
            try
            {
                if (isAway)
                {
                    since = DateTimeOffset.UtcNow;
                    await LookAtAllAsync(_stopping.Token);
                    isAway = false;
                    LogBack();
                }

                await TellEventsAsync(since);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // Whatever it is: to look again is better than never to look any more.
                problem = e.Message;
            }

            if (!isAway)
            {
                LogAway(problem);
            }

            isAway = true;
            await Task.WhenAny(Task.Delay(s_retry, _stopping.Token));
        }
    }

    /// <summary>Ends with the engine.</summary>
    private async Task TellEventsAsync(DateTimeOffset since)
    {
        await foreach (var json in _engine.FollowAsync(HttpMethod.Get, "/events?since=" + UnixTime(since), _stopping.Token))
        {
            var message = EngineMessage.Of(json);
            Happened?.Invoke(message);
            if (message is { Type: "network", Action: "create" or "destroy" })
            {
                await LookAtNetworksAsync(_stopping.Token);
            }

            if (message.Type != "container" || !message.Attributes.ContainsKey(ContainerRequest.OwnerLabel) || message.Action.StartsWith("exec_", StringComparison.Ordinal))
            {
                continue;
            }

            await LookAtAsync(message.Id, _stopping.Token);
            if (message.Action is "die" or "destroy")
            {
                await _locks.RunAsync(message.Id, () => ReleaseAsync(message.Id), _stopping.Token);
            }
        }
    }

    private async Task LookAtNetworksAsync(CancellationToken cancellationToken) =>
        ConfigurationNetworks = NetworkAnswer.ReadConfigurations(await _engine.AskAsync(HttpMethod.Get, "/networks", cancellationToken));

    private async Task LookAtAllAsync(CancellationToken cancellationToken)
    {
        await LookAtNetworksAsync(cancellationToken);
        var present = (await _engine.ListContainersAsync(ContainerRequest.OwnerLabel, cancellationToken)).Select(container => EngineMessage.Text(container?["Id"]));
        foreach (var id in present.Union(_containers.Keys).Union(await _pauses.AdoptAsync(cancellationToken)))
        {
            // It may have ended, or be gone, without our hearing of it.
            await LookAtAsync(id, cancellationToken);
            await _locks.RunAsync(id, () => ReleaseAsync(id), cancellationToken);
        }
    }

    /// <summary>Puts on record how a container is now. One after the other, so that nothing older is written over something newer.</summary>
    private Task LookAtAsync(string id, CancellationToken cancellationToken) => LookForAsync(id, cancellationToken);

    /// <summary>Asks the engine how a container is now, by its name, its id or the start of that. Null for none, and for one that is none of ours.</summary>
    /// <exception cref="ContainerException">The engine does not answer.</exception>
    public async Task<ContainerRecord?> LookForAsync(string id, CancellationToken cancellationToken)
    {
        await _looking.WaitAsync(cancellationToken);
        try
        {
            if (ContainerAnswer.TryRead((await _engine.AskAsync(HttpMethod.Get, $"/containers/{Uri.EscapeDataString(id)}/json", cancellationToken))!) is not { } found)
            {
                return null;
            }

            var file = Path.Combine(FolderOf(found), "network.json");
            var network = File.Exists(file) ? JsonSerializer.Deserialize(await File.ReadAllTextAsync(file, cancellationToken), DockerEngineJson.Default.JoinedNetwork) : null;
            _containers[found.Id] = found = found with { Endpoints = network?.Endpoints ?? [], GatewayInterface = network?.GatewayInterface ?? "", Ports = found.IsRunning ? network?.Ports ?? [] : [] };
            TellChange();
            return found;
        }
        catch (ContainerException e) when (e.Error == ContainerError.NotFound)
        {
            Forget(id);
            return null;
        }
        finally
        {
            _looking.Release();
        }
    }

    [LoggerMessage(4300, LogLevel.Warning, "{Problem}; what it runs is taken for running until it is back")]
    private partial void LogAway(string problem);

    [LoggerMessage(4301, LogLevel.Information, "The Docker engine is back")]
    private partial void LogBack();

    [LoggerMessage(4302, LogLevel.Warning, "Each task gets a pause container, and takes longer to start. To do without, {Problem}")]
    private partial void LogPause(string problem);
}
