using Microsoft.Extensions.Logging;

namespace SwarmNet.DockerEngine;

/// <summary>Follows Docker Engine's events. Events from before its restart are lost, so everything is read again after one.</summary>
internal sealed partial class EventWatcher(
    DockerEngineOptions options, DockerApi engine, Func<EngineMessage, Task> handle, Func<CancellationToken, Task> refresh, ILogger logger)
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    public async Task RunAsync(DateTimeOffset since, CancellationToken stopping)
    {
        var isAway = false;
        while (!stopping.IsCancellationRequested)
        {
            var problem = $"the Docker engine at {options.Socket} is stopping";
            try
            {
                if (isAway)
                {
                    since = DateTimeOffset.UtcNow;
                    await refresh(stopping);
                    isAway = false;
                    LogBack();
                }

                await foreach (var json in engine.FollowAsync(HttpMethod.Get, "/events?since=" + DockerContainers.UnixTime(since), stopping))
                {
                    await handle(EngineMessage.Of(json));
                }
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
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
            await Task.WhenAny(Task.Delay(RetryDelay, stopping));
        }
    }

    [LoggerMessage(4300, LogLevel.Warning, "{Problem}; what it runs is taken for running until it is back")]
    private partial void LogAway(string problem);

    [LoggerMessage(4301, LogLevel.Information, "The Docker engine is back")]
    private partial void LogBack();
}
