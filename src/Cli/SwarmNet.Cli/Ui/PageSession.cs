using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Ui;

/// <summary>One browser, and its only way to the daemon. Disposing ends it, with its streams and terminals.</summary>
internal sealed class PageSession : IDisposable
{
    public const int MaxCalls = 32;

    /// <summary>Some answers are a worker's.</summary>
    public const int MaxAnswerBytes = 32 << 20;

    // Never disposed: calls still link to it, and it holds nothing but memory.
    private readonly CancellationTokenSource _ended = new();
    private readonly PageOptions _options;
    private readonly ITimer _expiry;
    private int _calls;

    public PageSession(string id, string? token, PageOptions options)
    {
        (Id, Token, _options) = (id, token, options);
        _expiry = options.Time.CreateTimer(_ => _ended.Cancel(), null, Lifetime, Timeout.InfiniteTimeSpan);
    }

    public static TimeSpan Lifetime => TimeSpan.FromHours(12);

    /// <summary>The secret that the browser keeps instead of the token.</summary>
    public string Id { get; }

    public string? Token { get; }

    public bool HasEnded => _ended.IsCancellationRequested;

    /// <summary>Lends a client that has this session's rights and no others.</summary>
    public async Task CallAsync(Func<EngineClient, CancellationToken, Task> call, CancellationToken cancellationToken)
    {
        try
        {
            if (Interlocked.Increment(ref _calls) > MaxCalls)
            {
                throw PageHttp.Refusal(429, $"this browser has {MaxCalls} calls open already: close some tabs");
            }

            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _ended.Token);
            using var client = new EngineClient(_options.Engine with { Token = Token }) { IsReadOnly = !_options.MayWrite, Limits = (MaxAnswerBytes, TimeSpan.FromMinutes(2)) };
            await call(client, ended.Token);
        }
        catch (EngineException error) when (error.Status == 401)
        {
            Dispose();
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }

    public void Dispose()
    {
        _expiry.Dispose();
        _ended.Cancel();
    }
}
