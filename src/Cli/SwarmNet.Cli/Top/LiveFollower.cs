using System.Net.ServerSentEvents;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Top;

/// <summary>Keeps a <see cref="LiveSwarm"/> up to date, also through a restart of the daemon.</summary>
internal sealed class LiveFollower : IDisposable
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    /// <summary>A manager without news says so every 10 s.</summary>
    private static readonly TimeSpan s_maxSilence = TimeSpan.FromSeconds(25);

    private readonly EngineClient _client;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _following;
    private volatile LiveSwarm _swarm = LiveSwarm.Empty;

    /// <summary>Throws what the client throws, when the first attempt fails.</summary>
    public LiveFollower(EngineClient client)
    {
        _client = client;
        _following = FollowAsync(Connect(), _stop.Token);
    }

    public LiveSwarm Swarm => _following.Exception is { } fault ? throw fault : _swarm;

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private HttpResponseMessage Connect() => _client.Send(HttpMethod.Get, "/swarmnet/live");

    private async Task FollowAsync(HttpResponseMessage? first, CancellationToken stop)
    {
        for (; ; first = null)
        {
            var reason = "The stream has ended.";
            try
            {
                using var response = first ?? Connect();
                using var silence = CancellationTokenSource.CreateLinkedTokenSource(stop);
                await foreach (var news in SseParser.Create(await response.Content.ReadAsStreamAsync(stop)).EnumerateAsync(silence.Token))
                {
                    silence.CancelAfter(s_maxSilence);
                    _swarm = _swarm.After(Json.Parse(news.Data));
                }
            }
            catch (Exception e) when (e is IOException or EngineException or EngineUnreachableException or OperationCanceledException)
            {
                reason = e is OperationCanceledException ? "The manager is silent." : e.Message;
            }

            _swarm = _swarm with { Problem = $"Not connected, so this is old. {reason}" };
            await Task.Delay(s_retryPause, stop);
        }
    }
}
