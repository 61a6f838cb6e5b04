using System.Globalization;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>
/// A writer through all managers, a request loop through each host's published port to the service <c>web</c>, and the service <c>db</c>,
/// whose one task appends its name to a file in a volume.
/// </summary>
internal sealed class Workload(LabHarness lab) : IAsyncDisposable
{
    public const int WebTasks = 3;

    /// <summary>The host of <c>db</c>. Its state is on a small file system.</summary>
    public const string DbHost = "node3";

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public static string[] Hosts { get; } = ["node1", "node2", DbHost];

    /// <summary>Seconds on the clock of the request log.</summary>
    public static double Now => double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);

    public FaultClient Writer { get; } = new(Hosts.Select(lab.Socket)) { PauseMs = 250 };

    public string SmallDisk => Path.Combine(lab.Folder, DbHost, "state");

    private string FailureLog => Path.Combine(lab.Folder, "failed-requests");

    public static string UrlOf(string host) => $"http://10.77.0.1{host[^1]}:8080/";

    public async Task StartAsync(int seed)
    {
        // Mounted outside the host, so that it survives a power-off.
        (await lab.LabAsync(60, "stop", "--power-off", DbHost)).Ok();
        (await CommandResult.RunAsync("mount", ["-t", "tmpfs", "-o", "size=128m,mode=700", "tmpfs", SmallDisk])).Ok();
        await lab.StartAsync(DbHost);
        await lab.InitAsync(Hosts.Length, managers: Hosts.Length);
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "back")).Ok();
        string[] common = ["--network", "back", "--restart-condition", "any", "--restart-delay", "0s", "--stop-grace-period", "1s"];
        await lab.ServeAsync("node1", "web", $"{WebTasks}/{WebTasks}", [
            .. common, "--replicas", $"{WebTasks}", "-p", "8080:80", "--update-failure-action", "continue",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www"]);
        await lab.ServeAsync("node1", "db", "1/1", [
            .. common, "--constraint", $"node.hostname=={DbHost}", "--mount", "src=data,dst=/data",
            "--container-label", "swarmnet.fence-after=15s", "--update-failure-action", "continue",
            "busybox", "sh", "-c", "while :; do echo $HOSTNAME >>/data/log; sleep 0.3; done"]);

        await File.WriteAllTextAsync(FailureLog, "");
        _running = Task.WhenAll(Hosts.Select(RequestAsync).Append(Writer.RunAsync("w", seed, _stop.Token)));
    }

    /// <summary>Seconds from the first to the last request that began after <paramref name="since"/> and failed at another host.</summary>
    public double FailedSeconds(double since, string victim)
    {
        var starts = File.ReadLines(FailureLog).Select(line => line.Split(' ')).Where(words => words[0] != victim)
            .Select(words => double.Parse(words[1], CultureInfo.InvariantCulture)).Where(start => start >= since).ToList();
        return starts.Count == 0 ? 0 : starts.Max() - starts.Min();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        File.Delete(FailureLog);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        Writer.Dispose();
        await CommandResult.RunAsync("umount", ["--lazy", SmallDisk]);
    }

    private Task RequestAsync(string host) => lab.OnAsync(
        "outside", 24 * 3600, "sh", "-c",
        $"while [ -e {FailureLog} ]; do read t _ </proc/uptime; busybox timeout 1 busybox wget -q -O /dev/null {UrlOf(host)} 2>/dev/null "
        + $"|| {{ [ -e {FailureLog} ] && echo {host} $t >>{FailureLog}; }}; sleep 0.25; done");
}
