using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;

namespace SwarmNet.EngineApi.Http;

/// <summary>The meter <c>SwarmNet.EngineApi</c>. Its tags come from the table of routes, never from a request.</summary>
internal static class ApiTelemetry
{
    private static readonly Meter Meter = new("SwarmNet.EngineApi");

    // Not the conventions' http.server.request.duration, which ends with the body: logs and events are followed for hours.
    private static readonly Histogram<double> Durations = Meter.CreateHistogram<double>(
        "swarmnet.api.request.duration", "s", "Until the answer begins.", advice: new() { HistogramBucketBoundaries = [0.001, 0.005, 0.025, 0.1, 0.25, 1, 2.5, 10] });

    /// <summary>Counts a request when its answer begins; <paramref name="route"/> is null for one without a route.</summary>
    public static void Time(HttpContext http, ApiRoute? route)
    {
        if (!Durations.Enabled)
        {
            return;
        }

        var start = Stopwatch.GetTimestamp();
        http.Response.OnStarting(() =>
        {
            Durations.Record(
                Stopwatch.GetElapsedTime(start).TotalSeconds,
                new("http.request.method", route?.Method ?? "_OTHER"),
                new("http.route", route?.Pattern ?? ""),
                new("http.response.status_code", http.Response.StatusCode));
            return Task.CompletedTask;
        });
    }
}
