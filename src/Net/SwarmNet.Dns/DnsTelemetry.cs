using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Dns;

/// <summary>The meter <c>SwarmNet.Dns</c>, whose tags no client can multiply, and the server's log messages.</summary>
internal static partial class DnsTelemetry
{
    public static readonly Meter Meter = new("SwarmNet.Dns");

    private static readonly Counter<long> s_responses = Meter.CreateCounter<long>("swarmnet.dns.responses", "{response}", "Answers, by transport, type and code.");
    private static readonly Counter<long> s_dropped = Meter.CreateCounter<long>("swarmnet.dns.dropped", "{message}", "Messages and connections that got no answer, by reason.");

    public static void Responded(DnsExchange exchange)
    {
        if (s_responses.Enabled)
        {
            s_responses.Add(
                1,
                new("network.transport", exchange.Transport == DnsTransport.Udp ? "udp" : "tcp"),
                new("dns.question.type", Enum.GetName(exchange.Type) ?? "other"),
                new("dns.response.code", Enum.GetName(exchange.Code) ?? "other"));
        }
    }

    public static void Dropped(string reason) => s_dropped.Add(1, new KeyValuePair<string, object?>("reason", reason));

    public static void Answered(this ILogger logger, DnsExchange exchange)
    {
        if (logger.IsEnabled(LogLevel.Information))
        {
            logger.Answered(exchange.Client, exchange.ToString(), exchange.Code);
        }
    }

    [LoggerMessage(8000, LogLevel.Information, "DNS is served at {EndPoint}.")]
    public static partial void Listening(this ILogger logger, System.Net.IPEndPoint endPoint);

    [LoggerMessage(8001, LogLevel.Error, "The handler failed for {Question}.")]
    public static partial void HandlerFailed(this ILogger logger, Exception error, string question);

    [LoggerMessage(8002, LogLevel.Information, "{Client} {Question} {Code}")]
    private static partial void Answered(this ILogger logger, DnsPeer client, string question, DnsResponseCode code);
}
