using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Dns;

/// <summary>The instruments and log messages of forwarder and cache.</summary>
internal static partial class ForwardingTelemetry
{
    private static readonly Counter<long> s_questions = DnsTelemetry.Meter.CreateCounter<long>("swarmnet.dns.forward.questions", "{question}", "Questions to forward, by outcome.");
    private static readonly Counter<long> s_queries = DnsTelemetry.Meter.CreateCounter<long>("swarmnet.dns.forward.queries", "{query}", "Queries to servers, repeats included.");
    private static readonly Counter<long> s_lookups = DnsTelemetry.Meter.CreateCounter<long>("swarmnet.dns.cache.lookups", "{question}", "Questions to a cache, by outcome.");
    private static readonly Counter<long> s_evictions = DnsTelemetry.Meter.CreateCounter<long>("swarmnet.dns.cache.evictions", "{entry}", "Entries that made room for others.");
    private static readonly Histogram<double> s_duration = DnsTelemetry.Meter.CreateHistogram<double>(
        "swarmnet.dns.forward.duration", "s", "From the first query to the outcome.", advice: new() { HistogramBucketBoundaries = [0.001, 0.005, 0.025, 0.1, 0.25, 1, 2.5, 5] });

    public static void Asked(string outcome) => s_questions.Add(1, new Tag("outcome", outcome));

    public static void Sent(string transport) => s_queries.Add(1, new Tag("network.transport", transport));

    public static void Ended(double milliseconds, string outcome) => s_duration.Record(milliseconds / 1000, new Tag("outcome", outcome));

    public static void LookedUp(string outcome) => s_lookups.Add(1, new Tag("outcome", outcome));

    public static void Evicted() => s_evictions.Add(1);

    [LoggerMessage(8100, LogLevel.Information, "DNS questions are forwarded to [{Servers}].")]
    public static partial void Forwarding(this ILogger logger, IPEndPoint[] servers);

    [LoggerMessage(8101, LogLevel.Warning, "The DNS server {EndPoint} does not answer.")]
    public static partial void ServerDown(this ILogger logger, IPEndPoint endPoint);

    [LoggerMessage(8102, LogLevel.Information, "The DNS server {EndPoint} answers again.")]
    public static partial void ServerBack(this ILogger logger, IPEndPoint endPoint);
}
