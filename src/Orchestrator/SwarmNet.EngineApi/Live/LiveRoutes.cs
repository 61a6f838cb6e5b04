using System.Buffers;
using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Live;

/// <summary>
/// Not Docker's: nodes, services and tasks as server-sent events (WHATWG HTML, section 9.2), first all and then what changes. From this manager's own replica, so that there is
/// something to see while nobody leads.
/// </summary>
internal sealed class LiveRoutes(Func<ClusterAccess> cluster, ISwarmNode node, TimeProvider time)
{
    public const int MaxViewers = 64;

    /// <summary>After so many pauses without news an empty event tells the viewer, and proxies, that the stream lives.</summary>
    private const int MaxSilentPauses = 20;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private int _viewers;

    public IEnumerable<ApiRoute> All => [new("GET", "/swarmnet/live", WatchAsync)];

    private async Task WatchAsync(ApiRequest request)
    {
        try
        {
            if (Interlocked.Increment(ref _viewers) > MaxViewers)
            {
                throw new ApiException(429, $"{MaxViewers} pages and screens watch this manager already: close one, or ask another manager");
            }

            await StreamAsync(request, cluster().Store);
        }
        finally
        {
            Interlocked.Decrement(ref _viewers);
        }
    }

    private async Task StreamAsync(ApiRequest request, ClusterStore store)
    {
        using var watcher = store.Watch(change => change.Subject is Node or Service or SwarmTask);
        await request.StartStreamAsync("text/event-stream");
        var body = request.Http.Response.BodyWriter;
        var (news, told, silent) = (new LiveNews { IsReset = true }, "", 0);
        while (!watcher.Events.Completion.IsCompleted)
        {
            while (watcher.Events.TryRead(out var change))
            {
                news.Add(change);
            }

            var problem = node.Status.Error;
            if (!news.IsEmpty || problem != told || ++silent == MaxSilentPauses)
            {
                body.Write("data: "u8);
                using (var json = new Utf8JsonWriter(body, GoJsonWriter.Options))
                {
                    news.Write(json, store.View, problem);
                }

                body.Write("\n\n"u8);
                await body.FlushAsync(request.Aborted);
                (news, told, silent) = (new LiveNews(), problem, 0);
            }

            await Task.Delay(s_pause, time, request.Aborted);
        }
    }
}
