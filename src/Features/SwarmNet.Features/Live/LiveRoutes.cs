using System.Buffers;
using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Live;

/// <summary>
/// Not Docker's: nodes, services and tasks as server-sent events (WHATWG HTML, section 9.2), first all and then what changes. From this manager's own replica, so that there is
/// something to see while nobody leads.
/// </summary>
internal sealed class LiveRoutes(Func<ClusterAccess> cluster, ISwarmNode node, TimeProvider time)
{
    public const int MaxViewers = 64;

    /// <summary>A pause is so many times as long as its event took to make: a service of thousands of tasks is told less often.</summary>
    private const int PausePerWork = 50;

    private static readonly TimeSpan s_minPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(2);

    /// <summary>A review also tells the viewer, and proxies, that the stream lives.</summary>
    private static readonly TimeSpan s_reviewPeriod = TimeSpan.FromSeconds(10);

    private int _viewers;

    public IEnumerable<ApiRoute> All => [new("GET", "/swarmnet/live", WatchAsync, Everybody | Quiet)];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new LiveRoutes(api.Cluster, api.Options.Node, api.Options.Time).All;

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
        var (news, told, reviewed) = (new LiveNews { IsReset = true }, "", time.GetTimestamp());
        while (!watcher.Events.Completion.IsCompleted)
        {
            while (watcher.Events.TryRead(out var change))
            {
                news.Add(change);
            }

            var (problem, began, pause) = (node.Status.Error, time.GetTimestamp(), s_minPause);
            if (time.GetElapsedTime(reviewed) >= s_reviewPeriod)
            {
                (news.IsReview, reviewed) = (true, began);
            }

            if (!news.IsEmpty || problem != told)
            {
                body.Write("data: "u8);
                using (var json = new Utf8JsonWriter(body, GoJsonWriter.Options))
                {
                    news.Write(json, store.View, problem, time.GetUtcNow());
                }

                body.Write("\n\n"u8);
                pause = TimeSpan.FromTicks(Math.Clamp(PausePerWork * time.GetElapsedTime(began).Ticks, s_minPause.Ticks, s_maxPause.Ticks));
                await body.FlushAsync(request.Aborted);
                (news, told) = (new LiveNews(), problem);
            }

            await Task.Delay(pause, time, request.Aborted);
        }
    }
}
