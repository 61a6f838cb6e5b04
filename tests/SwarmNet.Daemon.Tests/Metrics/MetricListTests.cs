using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace SwarmNet.Daemon.Tests;

/// <summary>What is made of the list of metrics is current. <c>SWARMNET_REWRITE=1</c> makes it so.</summary>
public sealed partial class MetricListTests
{
    private const string Marker = "<!-- From here on made of packaging/metrics.txt. -->\n";

    private static readonly JsonSerializerOptions _json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly object _source = new { type = "prometheus", uid = "${source}" };

    /// <summary>Also those that no lab brings about.</summary>
    [Test]
    public void The_list_has_the_instruments_of_the_sources()
    {
        var instruments = Directory.EnumerateFiles(PathOf("src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => Instrument().Matches(File.ReadAllText(file))).Select(match => match.Groups[1].Value.Replace('.', '_'));
        Assert.That(ListedMetric.All.Where(m => m.Name.Split('_')[0] is "swarmnet" or "container").Select(m => Suffixes().Replace(m.Name, "")), Is.EquivalentTo(instruments));
    }

    [Test]
    public void The_tables_are_current() => AssertCurrent("docs/reference/metrics.md", File.ReadAllText(PathOf("docs/reference/metrics.md")).Split(Marker)[0] + Marker + string.Concat(
        ListedMetric.All.GroupBy(m => m.Section).Select(section => $"\n### {section.Key}\n\n| metric | type | labels | what |\n| --- | --- | --- | --- |\n"
            + string.Concat(section.Select(m => $"| `{m.Name}` | {m.Type} | {string.Join(", ", m.Labels.Select(label => $"`{label}`"))} | {m.Meaning} |\n")))));

    [Test]
    public void The_dashboard_is_current()
    {
        var (panels, y) = (new List<object>(), 0);
        foreach (var section in ListedMetric.All.GroupBy(m => m.Section))
        {
            panels.Add(new { id = panels.Count + 1, type = "row", title = section.Key, collapsed = false, gridPos = new { x = 0, y = y++, w = 24, h = 1 } });
            foreach (var row in section.Chunk(3))
            {
                var (first, w) = (panels.Count + 1, 24 / row.Length);
                panels.AddRange(row.Select((metric, i) => Graph(first + i, metric, new { x = i * w, y, w, h = 8 })));
                y += 8;
            }
        }

        object[] variables =
        [
            new { name = "source", type = "datasource", query = "prometheus" },
            new { name = "job", type = "query", datasource = _source, query = "label_values(swarm_node_manager, job)", refresh = 2 },
            Choice("instance", "swarm_node_manager", "instance"),
            Choice("service", "swarmnet_service_tasks_desired", "swarm_service_name"),
        ];
        AssertCurrent("packaging/grafana-dashboard.json", $$"""
            {
              "uid": "swarmnet", "title": "SwarmNet", "schemaVersion": 39, "refresh": "30s", "time": {"from": "now-1h", "to": "now"},
              "templating": {"list": [
                {{Lines(variables)}}
              ]},
              "panels": [
                {{Lines(panels)}}
              ]
            }

            """);

        static string Lines(IEnumerable<object> items) => string.Join(",\n    ", items.Select(item => JsonSerializer.Serialize(item, _json)));

        static object Choice(string name, string metric, string label) =>
            new { name, type = "query", datasource = _source, query = $"label_values({metric}{{job=\"$job\"}}, {label})", refresh = 2, multi = true, includeAll = true, allValue = ".*" };
    }

    private static object Graph(int id, ListedMetric metric, object gridPos)
    {
        string[] labels = metric.By.Length > 0 ? metric.By : ["instance"];
        var by = string.Join(", ", labels);
        var chosen = $"{{job=\"$job\", instance=~\"$instance\"{(metric.Labels.Contains("swarm_service_name") ? ", swarm_service_name=~\"$service\"" : "")}}}";
        var isBytes = metric.Name.Contains("_bytes", StringComparison.Ordinal);

        // What several nodes say of the same thing is not added up.
        var isOfSwarm = metric.Section.EndsWith("on each manager", StringComparison.Ordinal);
        var join = isOfSwarm || metric.Section == "Gossip" ? "max" : "sum";
        var (expr, unit, suffix) = metric.Type switch
        {
            "counter" => (
                $"{(isOfSwarm ? "max" : "sum")} by ({by}) (rate({metric.Name}{chosen}[$__rate_interval]))",
                isBytes ? "Bps" : "short",
                ", per second"),
            "histogram" => ($"histogram_quantile(0.95, sum by (le, {by}) (rate({metric.Name}_bucket{chosen}[$__rate_interval])))", "s", ", 95th percentile"),
            _ => ($"{join} by ({by}) ({metric.Name}{chosen})", isBytes ? "bytes" : "short", ""),
        };
        var targets = new[] { new { refId = "A", expr, legendFormat = string.Join(' ', labels.Select(label => "{{" + label + "}}")) } };
        return new { id, type = "timeseries", title = metric.Meaning + suffix, gridPos, datasource = _source, fieldConfig = new { defaults = new { unit, min = 0 } }, targets };
    }

    private static string PathOf(string file) => Path.Combine(ListedMetric.Repository, file);

    private static void AssertCurrent(string file, string text)
    {
        if (Environment.GetEnvironmentVariable("SWARMNET_REWRITE") == "1")
        {
            File.WriteAllText(PathOf(file), text);
        }

        Assert.That(File.ReadAllText(PathOf(file)), Is.EqualTo(text), "run this test with SWARMNET_REWRITE=1");
    }

    [GeneratedRegex("""(?:Counter|Gauge|Histogram)(?:<\w+>)?\(\s*"((?:swarmnet|container)\.[a-z_.]+)""")]
    private static partial Regex Instrument();

    [GeneratedRegex("(_bytes|_seconds)?(_total)?$")]
    private static partial Regex Suffixes();
}
