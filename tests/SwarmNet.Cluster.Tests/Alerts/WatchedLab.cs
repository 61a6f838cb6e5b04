using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests.Alerts;

/// <summary>A swarm, and a real Prometheus outside of it that has the shipped rules and scrapes every host.</summary>
internal sealed partial class WatchedLab : IAsyncDisposable
{
    /// <summary>Each <c>for</c> and each range of the rules is so many times shorter. Their thresholds are the shipped ones.</summary>
    public const int Speedup = 10;

    private const string Address = "10.77.0.1:9090";
    private const int AlertSeconds = 240;

    private Process? _prometheus;

    private WatchedLab(LabHarness lab) => Lab = lab;

    public LabHarness Lab { get; }

    private string Outside => $"--net={Lab.Folder}/switch.netns";

    /// <param name="nodes">Number of hosts.</param>
    /// <param name="purpose">A part of the lab's name.</param>
    /// <param name="managers">How many of the hosts are managers.</param>
    /// <param name="diskSize">The size of each host's state disk, such as <c>200m</c>; null for the machine's disk.</param>
    public static async Task<WatchedLab> UpAsync(int nodes, string purpose, int managers = 1, string? diskSize = null)
    {
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/unpack-packages.sh", ["prometheus", "prometheus"], 600)).Ok();
        var watched = new WatchedLab(await LabHarness.UpAsync(nodes, purpose, engine: "own"));
        try
        {
            await watched.StartAsync(nodes, managers, diskSize);
            return watched;
        }
        catch
        {
            await watched.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the alert fires, with these labels if any are given.</summary>
    public Task FiresAsync(string alert, string labels = "") => LabHarness.UntilAsync(
        async () => (await QueryAsync($"ALERTS{{alertstate='firing',alertname='{alert}',{labels}}}")).Count > 0,
        $"{alert} fires", AlertSeconds, everyMs: 1000, state: StateAsync);

    /// <summary>Waits until no alert fires or is about to.</summary>
    public Task CalmsAsync() => LabHarness.UntilAsync(
        async () => (await QueryAsync("ALERTS")).Count == 0, "no alert is left", AlertSeconds, everyMs: 1000, state: StateAsync);

    /// <summary>The alerts that have fired at any time, each followed by its service if it has one.</summary>
    public async Task<List<string>> FiredAsync() =>
    [
        .. (await QueryAsync("max_over_time(ALERTS{alertstate='firing'}[1d])")).Select(series => series!["metric"]!)
            .Select(labels => $"{labels["alertname"]} {labels["swarm_service_name"]}".TrimEnd()),
    ];

    /// <summary>The value of each series of a query.</summary>
    public async Task<List<double>> ValuesAsync(string query) =>
        [.. (await QueryAsync(query)).Select(series => double.Parse((string)series!["value"]![1]!, CultureInfo.InvariantCulture))];

    /// <summary>Waits until a query has exactly these values.</summary>
    public Task ReadsAsync(string query, params double[] values) => LabHarness.UntilAsync(
        async () => (await ValuesAsync(query)).SequenceEqual(values), $"{query} is {string.Join(", ", values)}", everyMs: 1000,
        state: async () => (await QueryAsync(query)).ToJsonString());

    /// <summary>A client outside that asks twice a second until <paramref name="stop"/>. Returns how many requests were answered.</summary>
    public async Task<int> VisitAsync(string[] curlArguments, CancellationToken stop)
    {
        var answered = 0;
        while (!stop.IsCancellationRequested)
        {
            answered += (await CurlAsync(["-m", "3", .. curlArguments])).ExitCode == 0 ? 1 : 0;
            await Task.Delay(500, CancellationToken.None);
        }

        return answered;
    }

    public async ValueTask DisposeAsync()
    {
        if (_prometheus is not null)
        {
            _prometheus.Kill();
            await _prometheus.WaitForExitAsync();
            _prometheus.Dispose();
        }

        await Lab.DisposeAsync();
    }

    private async Task StartAsync(int nodes, int managers, string? diskSize)
    {
        var numbers = Enumerable.Range(1, nodes).ToList();
        foreach (var node in numbers.Select(number => $"node{number}"))
        {
            await File.WriteAllTextAsync($"{Lab.Folder}/{node}/etc/daemon.json", """{"metrics-addr": ":9323"}""");
            (await Lab.LabAsync(60, "stop", node)).Ok();
            if (diskSize is not null)
            {
                (await Lab.OnAsync(node, "mount", "-t", "tmpfs", "-o", $"size={diskSize}", "disk", $"{Lab.Folder}/{node}/state")).Ok();
            }

            await Lab.StartAsync(node);
        }

        await Lab.InitAsync(nodes, managers: managers);
        var folder = Directory.CreateDirectory($"{Lab.SharedFolder}/prometheus").FullName;
        var rules = await File.ReadAllTextAsync($"{LabHarness.Repository}/packaging/prometheus-rules.yml");
        await File.WriteAllTextAsync($"{folder}/rules.yml", Duration().Replace(rules, Shorten));
        await File.WriteAllTextAsync($"{folder}/prometheus.yml", $$"""
            global: {scrape_interval: 2s, evaluation_interval: 1s}
            rule_files: [rules.yml]
            scrape_configs:
              - job_name: swarm
                static_configs: [{targets: [{{string.Join(", ", numbers.Select(number => $"'10.77.0.1{number}:9323'"))}}]}]
            """);

        // Prometheus starts to scrape some seconds after it starts to evaluate, which the shortened SwarmIsNotScraped just allows.
        _prometheus = Process.Start("nsenter", [
            Outside, $"{LabHarness.Repository}/artifacts/unpacked/prometheus/run", "prometheus", $"--config.file={folder}/prometheus.yml",
            $"--storage.tsdb.path={folder}/data", $"--web.listen-address={Address}", "--log.level=error"]);
        await LabHarness.UntilAsync(async () => (await CurlAsync($"http://{Address}/-/ready")).ExitCode == 0, "Prometheus is ready");
        await ReadsAsync("count(swarm_manager_leader)", nodes);
        await CalmsAsync();
        Assert.That(await FiredAsync(), Is.Empty, "alerts without a cause");

        static string Shorten(Match minutes) => $"{int.Parse(minutes.Value[..^1], CultureInfo.InvariantCulture) * 60 / Speedup}s";
    }

    private async Task<string> StateAsync() =>
        $"{(await QueryAsync("ALERTS")).ToJsonString()}\n{(await Lab.SwarmAsync("node1", "why")).Output}";

    private async Task<JsonArray> QueryAsync(string query) => JsonNode.Parse(
        (await CurlAsync("--data-urlencode", $"query={query}", $"http://{Address}/api/v1/query")).Ok().Text)!["data"]!["result"]!.AsArray();

    private Task<CommandResult> CurlAsync(params string[] arguments) =>
        CommandResult.RunAsync("nsenter", [Outside, "curl", "-sSf", "--noproxy", "*", .. arguments]);

    [GeneratedRegex(@"(?<=for: |\[)\d+m\b")]
    private static partial Regex Duration();
}
