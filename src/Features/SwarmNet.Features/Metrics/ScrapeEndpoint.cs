using System.IO.Compression;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace SwarmNet.Features.Metrics;

/// <summary>OpenTelemetry's Prometheus exporter over a <see cref="RenewedProvider"/>. Only its answer shows an overflow, so that is read before it is sent.</summary>
internal sealed class ScrapeEndpoint : IDisposable
{
    private readonly RenewedProvider _provider;
    private volatile RequestDelegate _export = null!;

    public ScrapeEndpoint(IServiceProvider services) => _provider = new RenewedProvider(_ =>
    {
        var provider = Sdk.CreateMeterProviderBuilder().AddDaemon()
            .ConfigureResource(resource => resource.AddService("swarmnet", autoGenerateServiceInstanceId: false))
            .AddPrometheusExporter(exporter => exporter.ScopeInfoEnabled = false).Build();
        _export = new ApplicationBuilder(services).UseOpenTelemetryPrometheusScrapingEndpoint(provider, null, "/metrics", null, null).Build();
        return provider;
    });

    public async Task AnswerAsync(HttpContext http)
    {
        var wire = http.Response.Body;
        using var answer = new MemoryStream();
        http.Response.Body = answer;
        await _export(http);
        if (HasOverflow(answer, http.Response.Headers.ContentEncoding == "gzip") && _provider.TryRenew())
        {
            http.Response.Clear();
            await _export(http);
        }

        http.Response.Body = wire;
        await wire.WriteAsync(answer.GetBuffer().AsMemory(0, (int)answer.Length), http.RequestAborted);
    }

    public void Dispose() => _provider.Dispose();

    private static bool HasOverflow(MemoryStream answer, bool isCompressed)
    {
        if (isCompressed)
        {
            answer.Position = 0;
            using var gzip = new GZipStream(answer, CompressionMode.Decompress, leaveOpen: true);
            gzip.CopyTo(answer = new MemoryStream());
        }

        // The label's name is escaped or quoted, as the scraper likes; in a value quotes are escaped.
        var text = answer.GetBuffer().AsSpan(0, (int)answer.Length);
        return text.IndexOf("overflow=\"true\""u8) >= 0 || text.IndexOf("overflow\"=\"true\""u8) >= 0;
    }
}
