using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;

namespace SwarmNet.EngineApi.Http;

/// <summary>Makes requests with large JSON bodies take turns, because each needs several times its size in this process's memory.</summary>
internal static class LargeBodies
{
    /// <summary>A body above this size is large.</summary>
    public const int MinBytes = 64 << 10;

    private const int MaxAtOnce = 8;
    private const int MaxWaiting = 256;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly ConcurrencyLimiter s_turns = new(new() { PermitLimit = MaxAtOnce, QueueLimit = MaxWaiting });

    /// <summary>Waits for the request's turn, which lasts until its answer is sent. Throws <see cref="ApiException"/>.</summary>
    public static async Task EnterAsync(HttpContext http)
    {
        if (http.Features.Get<RateLimitLease>() is not null)
        {
            return;
        }

        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        waiting.CancelAfter(s_timeout);
        try
        {
            if (await s_turns.AcquireAsync(1, waiting.Token) is { IsAcquired: true } turn)
            {
                http.Features.Set(turn);
                http.Response.RegisterForDispose(turn);
                return;
            }
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            // Refused below.
        }

        throw new ApiException(
            503,
            $"too many requests with more than {MinBytes >> 10} KiB of JSON: the limit is {MaxAtOnce} at a time, and {MaxWaiting} more "
                + $"that wait up to {s_timeout.TotalSeconds} s; send fewer at once");
    }
}
