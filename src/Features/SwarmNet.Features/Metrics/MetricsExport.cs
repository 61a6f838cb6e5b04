using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace SwarmNet.Features.Metrics;

/// <summary>Which meters leave the daemon, and the way by OTLP.</summary>
internal static partial class MetricsExport
{
    /// <summary>Series of one metric of the store's services; of any other the SDK's 2,000. What is beyond is added up under <c>otel.metric.overflow</c>.</summary>
    private const int MaxServiceSeries = 10_000;

    private const int IntervalMilliseconds = 15_000;

    /// <summary>Those of all SwarmNet packages and of the runtime.</summary>
    public static MeterProviderBuilder AddDaemon(this MeterProviderBuilder metrics) => metrics
        .AddMeter("SwarmNet.*", "System.Runtime")
        .AddView("swarmnet.service.tasks*", new MetricStreamConfiguration { CardinalityLimit = MaxServiceSeries });

    /// <summary>Sends by OTLP/HTTP until the result is disposed of, and once more then. Headers are those of <c>OTEL_EXPORTER_OTLP_HEADERS</c>.</summary>
    public static RenewedProvider StartOtlp(Uri endpoint, string id, string version, string hostname, ILogger logger) =>
        new(owner => Sdk.CreateMeterProviderBuilder()
            .AddDaemon()
            .ConfigureResource(resource => resource.AddService("swarmnet", serviceVersion: version, serviceInstanceId: id)
                .AddAttributes([new("host.name", hostname)]))
            .AddReader(new PeriodicExportingMetricReader(new Exporter(endpoint, owner, logger), IntervalMilliseconds))
            .Build());

    [LoggerMessage(7510, LogLevel.Warning, "{Receiver} does not take the metrics: check that metrics-otlp-endpoint names an OTLP/HTTP receiver that this host reaches")]
    private static partial void LogNotTaken(ILogger logger, string receiver);

    /// <summary>The SDK's fails without a word; this one says so once for each outage.</summary>
    private sealed class Exporter(Uri endpoint, RenewedProvider owner, ILogger logger) : OtlpMetricExporter(new() { Protocol = OtlpExportProtocol.HttpProtobuf, Endpoint = endpoint })
    {
        private ExportResult _last = ExportResult.Success;

        public override ExportResult Export(in Batch<Metric> metrics)
        {
            var result = base.Export(metrics);
            if (result == ExportResult.Failure && result != _last)
            {
                LogNotTaken(logger, endpoint.Authority);
            }

            foreach (var metric in metrics)
            {
                _ = HasOverflow(metric) ? Task.Run(owner.TryRenew) : null;
            }

            return _last = result;
        }

        private static bool HasOverflow(Metric metric)
        {
            foreach (ref readonly var point in metric.GetMetricPoints())
            {
                var tags = point.Tags.GetEnumerator();
                if (tags.MoveNext() && tags.Current.Key == "otel.metric.overflow")
                {
                    return true;
                }
            }

            return false;
        }
    }
}
