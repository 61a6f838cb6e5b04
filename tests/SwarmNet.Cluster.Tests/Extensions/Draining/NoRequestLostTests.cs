namespace SwarmNet.Cluster.Tests.Extensions.Draining;

/// <summary>Clients that never try again, and a server that is killed outright: whatever it has not answered by then is lost.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class NoRequestLostTests
{
    private const string Serve = """
        mkdir -p /www/cgi-bin; echo answered >/www/quick
        printf '#!/bin/sh\nsleep 1.2; echo Content-Type: text/plain; echo; echo answered\n' >/www/cgi-bin/slow; chmod +x /www/cgi-bin/slow
        exec httpd -f -p 80 -h /www
        """;

    // sh -c Load URL FILE: a line for each request, each on a connection of its own, until the file is there.
    private const string Load = """
        ask() { while [ ! -e "$1" ]; do echo "$2 $(busybox wget -q -O - "$0/$2" 2>&1)"; busybox sleep 0.05; done; }
        for path in quick cgi-bin/slow cgi-bin/slow cgi-bin/slow cgi-bin/slow; do ask "$1" $path & busybox sleep 0.25; done
        wait
        """;

    private LabHarness _lab = null!;

    [Test]
    public async Task Not_by_an_update_a_scale_down_a_drain_or_a_host_that_is_shut_down()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(3, "lossless");
        await SwarmAsync("network", "create", "-d", "overlay", "demo");
        await Task.WhenAll(
            lab.ServeAsync("node1", "client", "1/1", "--network", "demo", "--constraint", "node.hostname==node1", "--stop-signal", "KILL", "busybox", "sleep", "10000"),
            lab.ServeAsync(
                "node1", "web", "4/4", "--replicas", "4", "--network", "demo", "-p", "8080:80", "--stop-signal", "KILL", "--drain-time", "1m", "--pre-stop", "echo last words; exit 3",
                "--health-cmd", "wget -q -O - 127.0.0.1/quick", "--health-start-period", "2m", "--health-start-interval", "200ms", "--health-interval", "2s",
                "--update-parallelism", "2", "--update-monitor", "1ms", "busybox", "sh", "-c", Serve));
        var client = (await SwarmAsync("ps", "-q", "--filter", "name=^client")).Text;
        await LabHarness.UntilAsync(async () => (await lab.OnAsync("outside", "curl", "-fsm5", "10.77.0.12:8080/quick")).ExitCode == 0, "the mesh answers");

        // The node that is drained stays a way into the mesh.
        var end = Path.Combine(lab.Folder, "end-of-load");
        Task<CommandResult>[] loads =
        [
            lab.OnAsync("outside", 900, "sh", "-c", Load, "http://10.77.0.12:8080", end),
            lab.SwarmAsync("node1", 900, "exec", client, "sh", "-c", Load, "http://web", "/end-of-load"),
        ];

        var first = await RunningAsync();
        await SwarmAsync("service", "update", "--detach", "--force", "web");
        await UntilAsync(tasks => tasks.Length == 4 && !tasks.Intersect(first).Any(), "all tasks are replaced");

        await SwarmAsync("service", "scale", "--detach", "web=3");
        await UntilAsync(tasks => tasks.Length == 3, "one task is gone");
        Assert.That((await RunningAsync()).Select(task => task.Split(' ')[0]), Is.EquivalentTo(new[] { "node1", "node2", "node3" }));

        await SwarmAsync("node", "update", "--availability", "drain", "node2");
        await UntilAsync(tasks => tasks.Length == 3 && !tasks.Any(task => task.StartsWith("node2", StringComparison.Ordinal)), "node2 is empty");

        (await lab.OnAsync("outside", LabHarness.Binary, "daemon", "--shutdown", "--exec-root", Path.GetDirectoryName(lab.Socket("node3"))!)).Ok();
        await UntilAsync(tasks => tasks.Count(task => task.StartsWith("node1", StringComparison.Ordinal)) == 3 && tasks.Length == 3, "node1 has all tasks");
        await LabHarness.UntilAsync(
            async () => (await SwarmAsync("node", "inspect", "--format", "{{.Status.State}}: {{.Status.Message}}", "node3")).Text == "down: the host was shut down", "node3 is down");

        await File.WriteAllTextAsync(end, "");
        await SwarmAsync("exec", client, "touch", "/end-of-load");
        foreach (var load in await Task.WhenAll(loads))
        {
            var answers = load.Ok().Lines.CountBy(line => line).ToDictionary();
            TestContext.Out.WriteLine(string.Join(", ", answers));
            Assert.That(answers.Keys, Is.EquivalentTo(new[] { "quick answered", "cgi-bin/slow answered" }));
        }

        Assert.That((await SwarmAsync("service", "ps", "--no-trunc", "--format", "{{.Error}}", "web")).Text, Does.Contain("pre_stop: non-zero exit (3): last words"));
    }

    [Test]
    public async Task Not_when_the_only_task_is_replaced_on_another_node()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(3, "handover");
        await SwarmAsync("network", "create", "-d", "overlay", "demo");
        string[] sleeper = ["--network", "demo", "--stop-signal", "KILL", "busybox", "sleep", "10000"];
        await lab.ServeAsync("node1", "client", "3/3", ["--mode", "global", .. sleeper]);
        await lab.ServeAsync(
            "node1", "web", "1/1",
            ["--constraint", "node.hostname==node1", "--update-order", "start-first", "--update-monitor", "1ms", .. sleeper]);
        var client = (await SwarmAsync("ps", "-q", "--filter", "name=^client")).Text;
        const string Lookups = """
            while [ ! -e /end ]; do nslookup -type=a web. | grep -q ^Name: && echo found || echo missing; sleep 0.02; done
            """;
        var lookups = lab.SwarmAsync("node1", 900, "exec", client, "sh", "-c", Lookups);

        for (var round = 0; round < 6; round++)
        {
            var (from, to) = ($"node{(round % 3) + 1}", $"node{((round + 1) % 3) + 1}");
            await SwarmAsync(
                "service", "update", "-d", "--constraint-rm", $"node.hostname=={from}", "--constraint-add", $"node.hostname=={to}", "web");
            await UntilAsync(tasks => tasks is [var only] && only.StartsWith(to, StringComparison.Ordinal), $"web is on {to}");
        }

        await SwarmAsync("exec", client, "touch", "/end");
        Assert.That((await lookups).Ok().Lines.Distinct(), Is.EqualTo(new[] { "found" }));
    }

    private async Task<CommandResult> SwarmAsync(params string[] arguments) => (await _lab.SwarmAsync("node1", arguments)).Ok();

    /// <summary>Node and id of each task that runs, whether it should or not.</summary>
    private async Task<string[]> RunningAsync() =>
    [
        .. (await SwarmAsync("service", "ps", "--format", "{{.Node}} {{.ID}} {{.CurrentState}}", "web")).Lines
            .Select(line => line.Split(' ')).Where(words => words[2] == "Running").Select(words => $"{words[0]} {words[1]}"),
    ];

    private Task UntilAsync(Func<string[], bool> condition, string what) => LabHarness.UntilAsync(async () => condition(await RunningAsync()), what);
}
