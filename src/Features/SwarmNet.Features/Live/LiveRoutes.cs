using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;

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

    public IEnumerable<ApiRoute> All => [LiveCalls.Watch.MapEvents((request, _, _, events) => WatchAsync(request, events))];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new LiveRoutes(api.Cluster, api.Options.Node, api.Options.Time).All;

    private async Task WatchAsync(ApiRequest request, EventWriter<LiveEvent> events)
    {
        try
        {
            if (Interlocked.Increment(ref _viewers) > MaxViewers)
            {
                throw new ApiException(429, $"{MaxViewers} pages and screens watch this manager already: close one, or ask another manager");
            }

            await StreamAsync(request, events, cluster().Store);
        }
        finally
        {
            Interlocked.Decrement(ref _viewers);
        }
    }

    private async Task StreamAsync(ApiRequest request, EventWriter<LiveEvent> events, ClusterStore store)
    {
        using var watcher = store.Watch(change => change.Subject is Node or Service or SwarmTask);
        await events.StartAsync();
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
                var sending = events.SendAsync(news.Describe(store.View, problem, time.GetUtcNow()));
                pause = TimeSpan.FromTicks(Math.Clamp(PausePerWork * time.GetElapsedTime(began).Ticks, s_minPause.Ticks, s_maxPause.Ticks));
                await sending;
                (news, told) = (new LiveNews(), problem);
            }

            await Task.Delay(pause, time, request.Aborted);
        }
    }
}
