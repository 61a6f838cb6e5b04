using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Features.Metrics;

namespace SwarmNet.Daemon.Tests;

/// <summary>The port of <c>metrics-addr</c>. What it says of a swarm is tested on a lab.</summary>
public sealed class MetricsTests
{
    [TestCase("127.0.0.1:9323", "127.0.0.1:9323")]
    [TestCase("localhost:9323", "127.0.0.1:9323")]
    [TestCase(":9323", "0.0.0.0:9323")]
    [TestCase("[::]:9323", "[::]:9323")]
    [TestCase("", null)]
    public void The_address_is_written_as_for_Docker(string text, string? address) => Assert.That(Read(text)?.ToString(), Is.EqualTo(address));

    [Test]
    public void Anything_else_is_refused_with_an_example([Values("9323", "127.0.0.1", "tcp://127.0.0.1:9323", ":65536")] string text) =>
        Assert.That(() => Read(text), Throws.TypeOf<FormatException>().With.Message.Contains("such as 127.0.0.1:9323"));

    [Test]
    [Category("Kernel")]
    public async Task A_host_without_a_swarm_serves_its_own_figures_and_nothing_of_the_API()
    {
        var address = TestDaemon.FreeEndPoint();
        using var client = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        await using (await TestDaemon.StartAsync(options => options with { MetricsAddr = address }))
        {
            var lines = (await client.GetStringAsync("metrics")).Split('\n');
            Assert.That(lines, Is.SupersetOf(new[] { "swarm_node_manager{} 0", "engine_daemon_container_states_containers{state=\"running\"} 0" }));
            Assert.That(lines, Has.Some.StartsWith("dotnet_process_memory_working_set_bytes{} ").And.None.StartsWith("swarm_manager_nodes"));
            Assert.That((await client.GetAsync("info")).StatusCode, Is.EqualTo(HttpStatusCode.NotFound));
        }

        await Assert.ThatAsync(() => client.GetAsync("metrics"), Throws.TypeOf<HttpRequestException>());
    }

    [Test]
    public async Task A_port_that_is_taken_is_said_with_the_name_of_the_setting()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        await Assert.ThatAsync(
            () => MetricsServer.StartAsync((IPEndPoint)other.LocalEndpoint, CancellationToken.None),
            Throws.TypeOf<IOException>().With.Message.StartsWith($"metrics-addr {other.LocalEndpoint} cannot be listened on (Address already in use)"));
    }

    [Test]
    [CancelAfter(25_000)]
    public async Task Silent_clients_hold_a_bounded_number_of_connections(CancellationToken cancellationToken)
    {
        var address = TestDaemon.FreeEndPoint();
        await using var server = await MetricsServer.StartAsync(address, cancellationToken);
        var clients = Enumerable.Range(0, MetricsServer.MaxConnections + 1).Select(_ => new TcpClient($"{address.Address}", address.Port)).ToList();
        try
        {
            var closed = await Task.WhenAny(clients.Select(client => client.Client.ReceiveAsync(new byte[1], cancellationToken).AsTask()));
            Assert.That(await closed, Is.Zero);
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    /// <summary>Containers come and go for months: more of them than a metric may have series.</summary>
    [TestCase(DecompressionMethods.None, "text/plain")]
    [TestCase(DecompressionMethods.GZip, "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8")]
    [CancelAfter(60_000)]
    public async Task Series_that_have_ended_make_room_for_new_ones(DecompressionMethods compression, string format, CancellationToken cancellationToken)
    {
        var (address, collections) = (TestDaemon.FreeEndPoint(), 0);
        using var meter = new Meter("SwarmNet.Test");
        meter.CreateObservableGauge("churn.gauge", () => Series(++collections));
        meter.CreateObservableCounter("churn.counter", () => Series(collections));
        await using var server = await MetricsServer.StartAsync(address, cancellationToken);
        using var client = new HttpClient(new SocketsHttpHandler { AutomaticDecompression = compression }) { BaseAddress = new Uri($"http://{address}") };
        client.DefaultRequestHeaders.Add("Accept", format);
        while (collections < 6)
        {
            var lines = (await client.GetStringAsync("metrics", cancellationToken)).Split('\n');
            Assert.That(lines.Count(line => line.Split('{')[0] is "churn_gauge" or "churn_counter_total"), Is.EqualTo(1000), $"collection {collections}");
        }

        static IEnumerable<Measurement<int>> Series(int round) => Enumerable.Range(500 * round, 500).Select(n => new Measurement<int>(1, new KeyValuePair<string, object?>("n", n)));
    }

    private static IPEndPoint? Read(string text) => DaemonSetting.All.Single(setting => setting.Key == "metrics-addr").Set(new DaemonOptions(), text).MetricsAddr;
}
