using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// Gives a connection that was accepted just before the server stops time for its first request. Kestrel would close it as idle, and
/// clients do not retry on a new connection.
/// </summary>
internal static class FirstRequestGrace
{
    /// <summary>Keeps the server's request to close from every connection until that is <paramref name="grace"/> old.</summary>
    public static void Use(ListenOptions listen, TimeSpan grace) => listen.Use(next => async connection =>
    {
        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>()!;
        var accepted = TimeProvider.System.GetTimestamp();
        using var closing = new CancellationTokenSource();
        using var registration = lifetime.ConnectionClosedRequested.Register(() =>
            closing.CancelAfter(grace - TimeProvider.System.GetElapsedTime(accepted) is { Ticks: > 0 } left ? left : TimeSpan.Zero));
        lifetime.ConnectionClosedRequested = closing.Token;
        await next(connection);
    });
}
