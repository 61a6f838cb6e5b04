using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace SwarmNet.Cluster.Tests.Alerts;

/// <summary>
/// Each shipped alert fires in a real Prometheus, from a real cause. <c>AlertRuleTests</c> fail for an alert that this file does not await.
/// </summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable(ParallelScope.All)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class AlertTests
{
    private const string Failed = "swarmnet_service_tasks_failed_total";
    private const string Kills = "swarmnet_service_tasks_oom_kills_total";

    private static readonly string[] s_managers = ["node1", "node2", "node3"];
    private static readonly string[] s_limit = ["--limit-memory", "16m", "--memory-swap", "0", "--stop-signal", "KILL"];

    private WatchedLab _watched = null!;

    private LabHarness Lab => _watched.Lab;

    [TearDown]
    public async Task TearDown() => await (_watched?.DisposeAsync() ?? default);

    [Test]
    public async Task A_service_keeps_crashing_and_another_loses_a_child_process()
    {
        _watched = await WatchedLab.UpAsync(2, "crash");

        // On a busy machine, the restart below must not make the node count as down.
        await RunAsync("update", "--task-history-limit", "0", "--dispatcher-heartbeat", "30s");
        await Lab.ServeAsync("node1", "web", "1/1", [.. s_limit, "--constraint", "node.hostname==node2", "busybox", "sleep", "1d"]);
        await _watched.ReadsAsync($"{Kills}{{{Of("web")}}}", 0);
        await _watched.ReadsAsync($"container_memory_limit_bytes{{{Of("web")}}}", 16 << 20);

        await Lab.InServiceAsync("web", "tail", "/dev/zero");
        await _watched.FiresAsync("SwarmServiceOutOfMemory", Of("web"));
        var why = await Lab.SwarmAsync("node1", "why", "web");
        Assert.That(why.Text, Does.Contain("1/1 running").And.Contain("its limit is 16 MiB").And.Contain("1 of its processes was killed"));
        var events = await Lab.SwarmAsync("node2", "events", "--since", "1h", "--until", "0s", "--format", "{{.Action}}");
        Assert.That(events.Ok().Lines.Where(action => action is "oom" or "die"), Is.EqualTo(["oom"]));

        // A restarted daemon does not count the kill again.
        (await Lab.LabAsync(60, "stop", "node2")).Ok();
        await Lab.StartAsync("node2");
        await Lab.InServiceAsync("web", "tail", "/dev/zero");
        await _watched.ReadsAsync($"{Kills}{{{Of("web")}}}", 2);

        await CreateAsync("hog", [.. s_limit, "--restart-delay", "1s", "busybox", "sh", "-c", "sleep 3; exec tail /dev/zero"]);
        await _watched.FiresAsync("SwarmServiceKeepsFailing", Of("hog"));
        await _watched.FiresAsync("SwarmServiceOutOfMemory", Of("hog"));
        Assert.That(await _watched.ValuesAsync($"{Failed}{{{Of("web")}}}"), Is.EqualTo([0]));
    }

    [Test]
    public async Task A_service_a_job_a_backup_and_a_floating_address_are_in_trouble()
    {
        _watched = await WatchedLab.UpAsync(1, "trouble");
        using var stop = new CancellationTokenSource();
        var client = _watched.VisitAsync(["http://10.77.0.11:8080/"], stop.Token);
        try
        {
            await Lab.ServeAsync(
                "node1", "web", "1/1", "--label", "com.docker.stack.namespace=shop", "-p", "8080:80", "--restart-condition", "none",
                "busybox", "httpd", "-f");
            await _watched.ReadsAsync($"count(swarmnet_port_connections_total{{{Of("web")}}})", 1);
            await RunAsync("kill", await RunAsync("ps", "-q"));
            await CreateAsync("report", "--mode", "replicated-job", "--restart-condition", "none", "busybox", "false");
            await Lab.SwarmAsync("node1", "update", "--floating-address", "10.77.0.50", "--floating-constraint", "node.labels.edge==true");

            // A single node has no place for a standby copy.
            await CreateAsync(
                "db", "--label", "swarmnet.volume-copy-every=5s", "--mount", "source=data,target=/data", "busybox", "sleep", "1d");

            // The call with which the client ends a backup, for one that began 31 hours ago.
            const string Record = "http://node/swarmnet/stacks/shop/record-backup";
            var swarm = await RunAsync("info", "--format", "{{.Swarm.Cluster.ID}}");
            var backup = $$"""{"Swarm": "{{swarm}}", "CreatedAt": {{DateTimeOffset.UtcNow.AddHours(-31).ToUnixTimeSeconds()}}}""";
            (await CommandResult.RunAsync("curl", ["-sSf", "--unix-socket", Lab.Socket("node1"), "--json", backup, Record])).Ok();

            await _watched.FiresAsync("SwarmServiceLacksTasks", Of("web"));
            await _watched.FiresAsync("SwarmPortRefusesClients", Of("web"));
            await _watched.FiresAsync("SwarmJobFailed", Of("report"));
            await _watched.FiresAsync("SwarmFloatingAddressNotHeld", "address='10.77.0.50'");
            await _watched.FiresAsync("SwarmFloatingAddressProblem", "address='10.77.0.50'");
            await _watched.FiresAsync("SwarmStandbyCopyOverdue", "volume='data'");
            await _watched.FiresAsync("SwarmStackBackupOverdue", "stack='shop'");
        }
        finally
        {
            await stop.CancelAsync();
            await client;
        }
    }

    [Test]
    public async Task The_hosts_die_one_by_one()
    {
        _watched = await WatchedLab.UpAsync(3, "deaths", managers: 3);
        var first = await Lab.LeaderAsync("node1");
        var others = s_managers.Except([first]).ToArray();
        await Lab.ServeAsync(
            "node1", "db", "1/1", "--label", "swarmnet.volume-copy-every=5s", "--constraint", $"node.hostname=={first}",
            "--stop-signal", "KILL", "--mount", "source=data,target=/data",
            "busybox", "sh", "-c", "while sleep 0.2; do date >>/data/log; done");
        await RunAsync("service", "update", "-d", "--constraint-rm", $"node.hostname=={first}", "db");
        await LabHarness.UntilAsync(
            async () => (await Lab.SwarmAsync("node1", "why", "db")).Text.Contains("has a standby copy on", StringComparison.Ordinal),
            "the volume has a standby copy", everyMs: 1000);

        // One failure under each leader counts once on each manager that lives through both.
        await CreateAsync("report", "--mode", "replicated-job", "--restart-condition", "none", "busybox", "false");
        await _watched.ReadsAsync($"{Failed}{{{Of("report")}}}", 1, 1, 1);
        (await Lab.LabAsync(60, "stop", "--power-off", first)).Ok();
        await _watched.FiresAsync("SwarmNodeDown", $"swarm_node_name='{first}'");
        await _watched.FiresAsync("SwarmManagerUnreachable");
        await _watched.FiresAsync("SwarmTaskWaitsForVolume", Of("db"));
        (await Lab.SwarmAsync(others[0], "service", "update", "-d", "--force", "report")).Ok();
        await _watched.ReadsAsync($"{Failed}{{{Of("report")}}}", 2, 2);
        await _watched.ReadsAsync($"min_over_time({Failed}{{{Of("report")}}}[1h])", 0, 0, 0);

        (await Lab.SwarmAsync(others[0], "volume", "failover", "data")).Ok();
        await _watched.FiresAsync("SwarmVolumeLostWrites", $"volume='data',kept_on='{first}'");
        Assert.That(await _watched.FiredAsync(), Has.None.AnyOf("SwarmHasNoLeader", "SwarmIsNotScraped"));

        (await Lab.LabAsync(60, "stop", "--power-off", others[0])).Ok();
        await _watched.FiresAsync("SwarmHasNoLeader");
        (await Lab.LabAsync(60, "stop", "--power-off", others[1])).Ok();
        await _watched.FiresAsync("SwarmIsNotScraped");
    }

    [Test]
    public async Task The_disks_of_a_worker_and_of_the_manager_fill_up()
    {
        _watched = await WatchedLab.UpAsync(2, "disks", diskSize: "200m");
        await Lab.OnAsync("node2", "sh", "-c", $"cat /dev/zero >{Lab.Folder}/node2/state/filler");
        await _watched.FiresAsync("SwarmNodeUnfit", "condition='DiskFull'");
        await _watched.FiresAsync("SwarmDiskAlmostFull", "instance='10.77.0.12:9323'");

        // The log has room until it needs its next file.
        await Lab.OnAsync("node1", "sh", "-c", $"cat /dev/zero >{Lab.Folder}/node1/state/filler");
        using var client = new FaultClient([Lab.Socket("node1")]);
        await LabHarness.UntilAsync(async () => (await client.WriteLargeAsync()).Count > 0, "a write is refused", everyMs: 0);
        await _watched.FiresAsync("SwarmRaftDiskFull", "instance='10.77.0.11:9323'");
    }

    [Test]
    public async Task The_connection_tracking_table_fills_up()
    {
        Assume.That(Environment.OSVersion.Version, Is.AtLeast(new Version(6, 11)));
        _watched = await WatchedLab.UpAsync(1, "table");
        await Lab.ServeAsync("node1", "web", "1/1", "-p", "8080:80", "--stop-signal", "KILL", "busybox", "httpd", "-f");
        using var host = Lab.NetworkOf("node1");
        FullTableTests.FillTracking(host);
        await _watched.FiresAsync("SwarmPortTableAlmostFull", "table='conntrack'");
        await _watched.FiresAsync("SwarmNodeProblem");
    }

    [Test]
    public async Task The_root_grows_old_and_a_node_finds_no_manager_to_renew_its_certificate()
    {
        _watched = await WatchedLab.UpAsync(2, "expiry");
        var (now, folder) = (DateTimeOffset.UtcNow, Lab.SharedFolder);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=swarm-ca", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var root = request.CreateSelfSigned(now.AddYears(-1), now.AddYears(2));
        await File.WriteAllTextAsync($"{folder}/root.pem", root.ExportCertificatePem());
        await File.WriteAllTextAsync($"{folder}/root.key", key.ExportECPrivateKeyPem());
        await RunAsync("ca", "--rotate", "--quiet", "--ca-cert", $"{folder}/root.pem", "--ca-key", $"{folder}/root.key");
        Assert.That(await _watched.FiredAsync(), Is.Empty);

        // The worker's files become what they would be 80 days before the root's end, and 10 days before that of its own certificate.
        (await Lab.LabAsync(60, "stop", "node2")).Ok();
        (await Lab.LabAsync(60, "stop", "node1")).Ok();
        var file = Directory.GetFiles($"{Lab.Folder}/node2/state/swarm", "swarm-node.crt", SearchOption.AllDirectories).Single();
        using var own = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(file));
        var copy = new CertificateRequest(own.SubjectName, own.PublicKey, HashAlgorithmName.SHA256);
        own.Extensions.ToList().ForEach(copy.CertificateExtensions.Add);
        using var aged = copy.Create(root, now.AddDays(-80), now.AddDays(10), own.SerialNumberBytes.Span);
        await File.WriteAllTextAsync(file, aged.ExportCertificatePem());
        using var agedRoot = request.CreateSelfSigned(now.AddYears(-3), now.AddDays(80));
        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(file)!, "swarm-root-ca.crt"), agedRoot.ExportCertificatePem());
        await Lab.StartAsync("node2");
        await _watched.FiresAsync("SwarmRootCertificateExpires");
        await _watched.FiresAsync("SwarmCertificateNotRenewed", "instance='10.77.0.12:9323'");
    }

    private static string Of(string service) => $"swarm_service_name='{service}'";

    private async Task<string> RunAsync(params string[] arguments) => (await Lab.SwarmAsync("node1", arguments)).Ok().Text;

    private Task CreateAsync(string name, params string[] arguments) =>
        RunAsync(["service", "create", "--detach", "--no-resolve-image", "--name", name, .. arguments]);
}
