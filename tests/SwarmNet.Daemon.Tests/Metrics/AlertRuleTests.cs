using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace SwarmNet.Daemon.Tests;

/// <summary>The shipped alert rules, run by Prometheus's own <c>promtool</c>.</summary>
public sealed partial class AlertRuleTests
{
    // A series is healthy for five minutes. The leader changes after seven, so every alert must keep its timer across a failover.
    private static readonly (string Series, string Healthy, string Broken, string Alert)[] s_faults =
    [
        ("swarmnet_node_down{swarm_node_name='n3'}", "_", "1", "SwarmNodeDown"),
        ("swarmnet_nodes_unfit{condition='DiskFull'}", "0", "1", "SwarmNodeUnfit"),
        ("swarmnet_nodes_problems{kind='port'}", "0", "2", "SwarmNodeProblem"),
        ("swarmnet_managers{state='unreachable'}", "0", "1", "SwarmManagerUnreachable"),
        ("swarmnet_service_tasks_running{swarm_service_name='web'}", "3", "2", "SwarmServiceLacksTasks"),
        ("swarmnet_service_tasks_failed_total{swarm_service_name='web'}", "0", "4+2", "SwarmServiceKeepsFailing"),
        ("swarmnet_service_tasks_oom_kills_total{swarm_service_name='web'}", "0", "1", "SwarmServiceOutOfMemory"),
        ("swarmnet_port_connections_refused_total{server_port='80'}", "7", "7+1", "SwarmPortRefusesClients"),
        ("swarmnet_port_table_used_ratio{table='conntrack'}", "0.79", "0.81", "SwarmPortTableAlmostFull"),
        ("swarmnet_floating_address_held{address='192.0.2.10'}", "1", "0", "SwarmFloatingAddressNotHeld"),
        ("swarmnet_floating_address_problems{address='192.0.2.10'}", "0", "1", "SwarmFloatingAddressProblem"),
        ("swarmnet_service_job_failed{swarm_service_name='backup'}", "0", "1", "SwarmJobFailed"),
        ("swarmnet_service_tasks_waiting_for_volume{swarm_service_name='db'}", "0", "1", "SwarmTaskWaitsForVolume"),
        ("swarmnet_volume_lost_seconds{volume='data',kept_on='node2',since='2026'}", "0", "49", "SwarmVolumeLostWrites"),
        ("swarmnet_volume_standby_overdue{swarm_service_name='db',volume='data'}", "0", "1", "SwarmStandbyCopyOverdue"),
        ("swarmnet_stack_backup_age_seconds{stack='shop'}", "100000", "110000", "SwarmStackBackupOverdue"),
        ("swarmnet_certificate_remaining_seconds{kind='node'}", "1600000", "1200000", "SwarmCertificateNotRenewed"),
        ("swarmnet_certificate_remaining_seconds{kind='root'}", "8000000", "7000000", "SwarmRootCertificateExpires"),
        ("swarmnet_disk_used_ratio{}", "0.89", "0.91", "SwarmDiskAlmostFull"),
        ("swarmnet_raft_disk_full{}", "0", "1", "SwarmRaftDiskFull"),
    ];

    private static readonly string[] s_constants =
    [
        "swarmnet_service_tasks_desired{swarm_service_name='web'} 3", "swarmnet_certificate_lifetime_seconds{kind='node'} 7776000",
        "swarmnet_certificate_lifetime_seconds{kind='root'} 630720000", "swarmnet_managers{state='reachable'} 3",
    ];

    private static readonly string s_rules = Path.Combine(ListedMetric.Repository, "packaging/prometheus-rules.yml");

    [Test]
    public void The_rules_use_only_listed_metrics_and_each_has_a_case()
    {
        var rules = File.ReadAllText(s_rules);
        Assert.That(
            Metric().Matches(rules).Select(match => match.Value).Distinct(),
            Is.SubsetOf(ListedMetric.All.SelectMany(metric => metric.Labels.Append(metric.Name))));
        Assert.That(
            Alert().Matches(rules).Select(match => match.Groups[1].Value),
            Is.EquivalentTo(s_faults.Select(fault => fault.Alert).Concat(["SwarmHasNoLeader", "SwarmIsNotScraped"])));
    }

    [Test]
    public void Each_alert_fires_in_a_lab()
    {
        var lab = File.ReadAllText(Path.Combine(ListedMetric.Repository, "tests/SwarmNet.Cluster.Tests/Alerts/AlertTests.cs"));
        var alerts = Alert().Matches(File.ReadAllText(s_rules)).Select(match => match.Groups[1].Value);
        Assert.That(alerts.Where(alert => !lab.Contains($"FiresAsync(\"{alert}\"", StringComparison.Ordinal)), Is.Empty);
    }

    [Test]
    [Category("Peers")]
    public async Task Each_fault_fires_its_own_alert_and_no_other()
    {
        (string, string) leaders = ("1x6 0x30", "0x6 1x30");
        object[] tests =
        [
            Case("", "", leaders),
            .. s_faults.Select(fault => Case(fault.Alert, fault.Alert, leaders)),
            Case("", "SwarmHasNoLeader", ("1x4 0x30", "0x35")),
            Case("", "SwarmIsNotScraped", ("1x4 stale", "0x4 stale")),

            // Tasks that fail together, as in a reboot, do not keep failing.
            Harmless("swarmnet_service_tasks_failed_total{swarm_service_name='web'}", "0x4 9x30"),

            // A port refuses clients for a minute while its task moves.
            Harmless("swarmnet_port_connections_refused_total{server_port='80'}", "0x4 5 9 12x30"),

            // A manager that is cut off still exports what it last knew.
            Case("SwarmNodeDown", "", ("1x35", "0x35"), isOnlyFollower: true),
        ];
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new { rule_files = new[] { s_rules }, tests }));
            using var promtool = Process.Start(new ProcessStartInfo(
                "bash",
                [
                    "-ec",
                    "exec 2>&1; scripts/unpack-packages.sh prometheus prometheus; "
                        + $"artifacts/unpacked/prometheus/run promtool test rules {file}",
                ])
            {
                WorkingDirectory = ListedMetric.Repository,
                RedirectStandardOutput = true,
            })!;
            var output = await promtool.StandardOutput.ReadToEndAsync();
            await promtool.WaitForExitAsync();
            Assert.That(promtool.ExitCode, Is.Zero, output);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static object Case(string broken, string alert, (string First, string Second) leaders, bool isOnlyFollower = false)
    {
        List<object> input = [Series("swarm_manager_leader{}", "a", leaders.First), Series("swarm_manager_leader{}", "b", leaders.Second)];
        foreach (var instance in (string[])["a", "b"])
        {
            input.AddRange(s_constants.Select(line => line.Split(' ')).Select(parts => Series(parts[0], instance, $"{parts[1]}x35")));
            input.AddRange(s_faults.Select(fault => Series(
                fault.Series,
                instance,
                $"{fault.Healthy}x4 {(fault.Alert == broken && (!isOnlyFollower || instance == "b") ? fault.Broken : fault.Healthy)}x30")));
        }

        const string Firing = "group by (alertname) (ALERTS{alertstate='firing'})";
        object[] expected = alert.Length == 0 ? [] : [new { labels = $"{{alertname=\"{alert}\"}}", value = 1 }];
        return new
        {
            name = $"{broken} fires {alert}",
            interval = "1m",
            input_series = input,
            promql_expr_test = new object[]
            {
                new { expr = Firing, eval_time = "3m", exp_samples = Array.Empty<object>() },
                new { expr = Firing, eval_time = alert.Contains("Disk") || alert.Contains("Port") ? "16m" : "11m", exp_samples = expected },
            },
        };
    }

    private static object Harmless(string series, string values) => new
    {
        name = $"{series} fires nothing",
        interval = "30s",
        input_series = new[] { Series("swarm_manager_leader{}", "a", "1x40"), Series(series, "a", values) },
        promql_expr_test = new[]
        {
            new { expr = "max_over_time(ALERTS{alertstate='firing'}[1h])", eval_time = "17m", exp_samples = Array.Empty<object>() },
        },
    };

    private static object Series(string series, string instance, string values) =>
        new { series = series.Replace("{", $"{{job='swarm',instance='{instance}',host='{instance}',").Replace('\'', '"'), values };

    [GeneratedRegex(@"\bswarm(net)?_\w+")]
    private static partial Regex Metric();

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex Alert();
}
