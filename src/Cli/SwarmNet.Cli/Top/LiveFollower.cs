using SwarmNet.Cli.Client;
using SwarmNet.EngineApi;
using SwarmNet.Features.Live;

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

    private Events<LiveEvent> Connect() => _client.Watch(LiveCalls.Watch, None.Value, None.Value);

    private async Task FollowAsync(Events<LiveEvent>? first, CancellationToken stop)
    {
        for (; ; first = null)
        {
            string reason;
            try
            {
                using var events = first ?? Connect();
                using var silence = CancellationTokenSource.CreateLinkedTokenSource(stop);
                while (true)
                {
                    _swarm = _swarm.After(await events.NextAsync(silence.Token));
                    silence.CancelAfter(s_maxSilence);
                }
            }
            catch (Exception e) when (e is IOException or EngineException or EngineUnreachableException or OperationCanceledException)
            {
                reason = e switch
                {
                    OperationCanceledException => "The manager is silent.",
                    EndOfStreamException => "The stream has ended.",
                    _ => e.Message,
                };
            }

            _swarm = _swarm with { Problem = $"Not connected, so this is old. {reason}" };
            await Task.Delay(s_retryPause, stop);
        }
    }
}
