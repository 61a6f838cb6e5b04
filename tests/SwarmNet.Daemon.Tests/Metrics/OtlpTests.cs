using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using OpenTelemetry.Metrics;
using SwarmNet.Engine.Tests;
using SwarmNet.Features.Metrics;

namespace SwarmNet.Daemon.Tests;

/// <summary><c>metrics-otlp-endpoint</c>.</summary>
public sealed class OtlpTests
{
    [TestCase("https://collector", "https://collector/v1/metrics")]
    [TestCase("http://prometheus:9090/api/v1/otlp/v1/metrics", "http://prometheus:9090/api/v1/otlp/v1/metrics")]
    [TestCase("", null)]
    public void A_path_is_added_where_there_is_none(string text, string? url) => Assert.That(Set(new(), text).MetricsOtlpEndpoint?.ToString(), Is.EqualTo(url));

    [Test]
    public void Anything_else_is_refused_with_an_example([Values("collector:4318", "grpc://collector", "/v1/metrics", "http://me:secret@collector")] string text) =>
        Assert.That(() => Set(new(), text), Throws.TypeOf<FormatException>().With.Message.EndsWith("such as http://collector:4318"));

    [Test]
    [Category("Kernel")]
    public async Task A_receiver_gets_the_figures_of_a_daemon_that_stops_with_routes_and_no_paths()
    {
        var (address, posts) = (TestDaemon.FreeEndPoint(), new ConcurrentQueue<(string Head, ByteString Body)>());
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(address));
        await using var receiver = builder.Build();
        receiver.Run(async http => posts.Enqueue(($"{http.Request.Path} {http.Request.ContentType}", await ByteString.FromStreamAsync(http.Request.Body))));
        await receiver.StartAsync();
        await using (var daemon = await TestDaemon.StartAsync(options => Set(options, $"http://{address}") with { Hostname = "sender" }))
        {
            await daemon.Api.GetAsync("v1.41/services/chosen-by-client");
            await daemon.Api.GetAsync("chosen-by-client");
        }

        // opentelemetry/proto/metrics/v1: resource_metrics 1 > resource 1 > attributes 1 > value 2 > string 1; scope_metrics 2 > metrics 2 > name 1, histogram 9 > points 1 > attributes 9.
        var (head, body) = posts.Last();
        Assert.That(head, Is.EqualTo("/v1/metrics application/x-protobuf"));
        Assert.That(Texts(body, 1, 1, 1, 2, 1), Does.Contain("swarmnet").And.Contain("sender"));
        Assert.That(Texts(body, 1, 2, 2, 1), Does.Contain("swarm_node_manager").And.Contain("swarmnet.api.request.duration"));
        Assert.That(Texts(body, 1, 2, 2, 9, 1, 9, 2, 1), Does.Contain("/services/{id}").And.Contain("_OTHER").And.None.Contains("chosen"));
    }

    [Test]
    public void A_receiver_that_is_not_there_is_logged_once()
    {
        var log = new LogText();
        using (var export = ToNobody(log))
        {
            Assert.That((export.Current.ForceFlush(), export.Current.ForceFlush()), Is.EqualTo((false, false)));
        }

        Assert.That($"{log}".Split('\n'), Has.One.Contains("does not take the metrics"));
    }

    [Test]
    public void An_overflow_renews_the_provider_and_the_next_one_does_not()
    {
        using var meter = new Meter("SwarmNet.Test");
        using var export = ToNobody(new LogText());
        meter.CreateObservableGauge("many", () => Enumerable.Range(0, 2001).Select(n => new Measurement<int>(1, new KeyValuePair<string, object?>("n", n))));
        var first = export.Current;
        first.ForceFlush();
        Assert.That(() => export.Current, Is.Not.SameAs(first).After(60_000, 20));
        Assert.That(export.TryRenew(), Is.False);
    }

    private static RenewedProvider ToNobody(LogText log) =>
        MetricsExport.StartOtlp(new Uri($"http://{TestDaemon.FreeEndPoint()}"), "id", "1.0", "node1", log);

    private static DaemonOptions Set(DaemonOptions options, string text) => DaemonSetting.All.Single(setting => setting.Key == "metrics-otlp-endpoint").Set(options, text);

    private static List<string> Texts(ByteString message, params int[] fields)
    {
        List<string> texts = [];
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) == fields[0])
            {
                texts.AddRange(fields.Length == 1 ? [input.ReadString()] : Texts(input.ReadBytes(), fields[1..]));
            }
            else
            {
                input.SkipLastField();
            }
        }

        return texts;
    }
}
