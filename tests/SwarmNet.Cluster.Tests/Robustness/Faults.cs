namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>Each fault strikes, lasts a while and is healed. Its result is a line for the report.</summary>
internal sealed class Faults(LabHarness lab, Workload workload, Random random)
{
    public Dictionary<string, Func<Task<string>>> ByName => new()
    {
        ["kill"] = () => StrikeAsync(lab.KillAsync, lab.StartAsync),
        ["pause"] = () => StrikeAsync(host => lab.SignalAsync(host, "STOP"), host => lab.SignalAsync(host, "CONT")),
        ["partition"] = () => StrikeAsync(lab.CutAsync, lab.MendAsync),
        ["one-way"] = () => StrikeAsync(host => DropAsync(host, ""), lab.MendAsync),
        ["one-port"] = () => StrikeAsync(
            host => DropAsync(host, $"meta l4proto {{ tcp, udp }} th dport {Pick<int>([2377, 4789, 7946])}"), lab.MendAsync),
        ["power-off"] = () => StrikeAsync(PowerOffAsync, lab.StartAsync),
        ["leader-power-off"] = LoseLeaderAsync,
        ["blackout"] = BlackOutAsync,
        ["pause-all"] = PauseAllAsync,
        ["full-disk"] = FillDiskAsync,
    };

    private static string Other(string host) => Workload.Hosts.First(other => other != host);

    private T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

    private async Task<string> StrikeAsync(Func<string, Task> strike, Func<string, Task> heal)
    {
        var (victim, seconds) = (Pick(Workload.Hosts), random.Next(1, 18));
        var change = Pick<string[]>([[], ["service", "update", "-d", "--force", "web"], ["service", "update", "-d", "--force", "db"]]);
        if (change.Length > 0)
        {
            (await lab.SwarmAsync(victim, change)).Ok();
        }

        await Task.Delay(random.Next(1500));
        var since = Workload.Now;
        await strike(victim);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        var failed = workload.FailedSeconds(since, victim);
        await heal(victim);
        return $"{victim} for {seconds} s during [{string.Join(' ', change)}]: requests at other hosts failed for {failed:F1} s";
    }

    private async Task<string> LoseLeaderAsync()
    {
        var leader = await lab.LeaderAsync(Workload.Hosts);
        var other = Array.IndexOf(Workload.Hosts, Other(leader));
        var lost = await WebTasksAsync(other, leader);
        var since = Workload.Now;
        await PowerOffAsync(leader);
        await LabHarness.UntilAsync(
            async () => (await workload.Writer.ReadAsync(other, $"/nodes/{leader}")).Contains("\"down\"", StringComparison.Ordinal),
            "it is down");
        var down = Workload.Now - since;
        await LabHarness.UntilAsync(async () => await WebTasksAsync(other, null) == Workload.WebTasks, "its tasks run elsewhere");
        var replaced = Workload.Now - since;
        var why = await lab.SwarmAsync(Other(leader), "why");
        Assert.That(why.ExitCode, Is.EqualTo(1));
        Assert.That(why.Output, Does.Contain(leader));
        await Task.Delay(TimeSpan.FromSeconds(5));
        var failed = workload.FailedSeconds(since, leader);
        await lab.StartAsync(leader);
        return $"{leader} was down after {down:F1} s, its {lost} tasks ran elsewhere after {replaced:F1} s, "
            + $"requests failed for {failed:F1} s";
    }

    private async Task<string> BlackOutAsync()
    {
        foreach (var step in new[] { PowerOffAsync, lab.StartAsync })
        {
            foreach (var host in Workload.Hosts)
            {
                await step(host);
            }
        }

        return "all hosts";
    }

    private async Task<string> PauseAllAsync()
    {
        var before = await OutagesAsync();
        await Task.WhenAll(Workload.Hosts.Select(host => lab.SignalAsync(host, "STOP")));
        await Task.Delay(TimeSpan.FromSeconds(20));
        await Task.WhenAll(Workload.Hosts.Select(host => lab.SignalAsync(host, "CONT")));
        await Task.Delay(TimeSpan.FromSeconds(3));
        Assert.That(await OutagesAsync(), Is.EqualTo(before), "no node was declared down");
        return "all daemons for 20 s";
    }

    private async Task<string> FillDiskAsync()
    {
        var (filler, manager) = (Path.Combine(workload.SmallDisk, "filler"), Other(Workload.DbHost));
        await CommandResult.RunAsync("sh", ["-c", $"cat /dev/zero >{filler}"]);
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync(manager, "service", "update", "-d", "--force", "db")).ExitCode == 0, "an update");
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync(manager, "why", Workload.DbHost)).Output.Contains("is full", StringComparison.Ordinal),
            "why tells of the full disk",
            everyMs: 1000);
        await Task.Delay(TimeSpan.FromSeconds(random.Next(1, 8)));
        File.Delete(filler);
        return $"{Workload.DbHost} during an update of db";
    }

    private async Task PowerOffAsync(string host) => (await lab.LabAsync(60, "stop", "--power-off", host)).Ok();

    /// <summary>Drops what comes in and matches. <see cref="LabHarness.MendAsync"/> undoes it.</summary>
    private async Task DropAsync(string host, string match) => (await lab.OnAsync(
        host, "nft",
        "add table inet fault; add chain inet fault in { type filter hook prerouting priority -500; policy accept; }; "
        + $"add rule inet fault in iifname eth0 {match} drop")).Ok();

    private async Task<int> WebTasksAsync(int manager, string? host)
    {
        var filter = $$"""{"service":["web"],"desired-state":["running"]{{(host is null ? "" : $",\"node\":[\"{host}\"]")}} }""";
        var tasks = await workload.Writer.ReadAsync(manager, $"/tasks?filters={Uri.EscapeDataString(filter)}");
        return tasks.AsSpan().Count("\"State\":\"running\"");
    }

    private async Task<int> OutagesAsync()
    {
        var logs = await Task.WhenAll(Workload.Hosts.Select(host => File.ReadAllTextAsync(Path.Combine(lab.Folder, host, "daemon.log"))));
        return logs.Sum(log => log.AsSpan().Count(" is down: "));
    }
}
