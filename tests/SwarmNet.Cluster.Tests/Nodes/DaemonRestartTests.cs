namespace SwarmNet.Cluster.Tests;

/// <summary>A daemon is killed and started again while requests run: containers and kernel go on, and nobody takes back what is still true.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[Category("Long")]
public sealed class DaemonRestartTests
{
    private static readonly string[] _nodes = ["node1", "node2", "node3"];

    [Test]
    public async Task No_request_fails_through_the_mesh_a_virtual_address_or_a_name_while_daemons_are_killed_and_started()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "restart");
        (await lab.OnAsync("node1", "swarm", "network", "create", "-d", "overlay", "demo")).Ok();
        (await lab.OnAsync(
            "node1", "swarm", "service", "create", "--name", "web", "--network", "demo", "--replicas", "3", "-p", "8080:80", "--hostname", "web-{{.Task.Slot}}", "--no-resolve-image",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www")).Ok();

        // A question that is lost is not asked again, and one for a name that is forgotten fails.
        (await lab.OnAsync(
            "node1", "swarm", "service", "create", "--name", "client", "--mode", "global", "--dns-option", "attempts:1", "--network", "demo", "--no-resolve-image",
            "busybox", "sh", "-c", "while :; do timeout 3 wget -q -O /dev/null http://web/ http://web-2.demo/ && echo ok || echo failed $(date); sleep 0.1; done")).Ok();
        foreach (var node in _nodes)
        {
            await lab.AnswerersAsync($"http://10.77.0.1{node[^1]}:8080/", 3);
        }

        // With pauses: a daemon that gets no processor for some eight seconds is dead to the others, and rightly so.
        var stop = Path.Combine(lab.Folder, "stop");
        var requests = _nodes.Select(node => lab.OnAsync(
            "outside", 180, "sh", "-c",
            $"while ! [ -e {stop} ]; do curl -sS -m 3 -o /dev/null http://10.77.0.1{node[^1]}:8080/ 2>&1 && echo ok || echo {node} failed $(date +%T.%N); sleep 0.1; done")).ToList();
        foreach (var node in new[] { "node2", "node1", "node3" })
        {
            (await lab.LabAsync(30, "stop", "--kill", node)).Ok();
            (await lab.LabAsync(30, "start", node)).Ok();
            TestContext.Out.WriteLine($"{DateTime.UtcNow:T} {node} is started again");
            await LabHarness.UntilAsync(() => Task.FromResult(Log(lab, node).Contains("all is known again", StringComparison.Ordinal)), $"{node} has resumed", 40);
        }

        await File.WriteAllTextAsync(stop, "");
        var mesh = (await Task.WhenAll(requests)).SelectMany(r => r.Ok().Lines).ToList();
        var inside = new List<string>();
        foreach (var node in _nodes)
        {
            var container = (await lab.OnAsync(node, "swarm", "ps", "-q", "--filter", "name=^client")).Ok().Text;
            // The first ones came before the service was known there.
            inside.AddRange((await lab.OnAsync(node, "swarm", "logs", container)).Ok().Lines.SkipWhile(l => l != "ok"));
        }

        foreach (var task in (await lab.OnAsync("node1", "swarm", "ps", "-q", "--filter", "name=^client")).Ok().Lines)
        {
            var process = (await lab.OnAsync("node1", "swarm", "inspect", "--format", "{{.State.Pid}}", task)).Ok().Text;
            Assert.That((await lab.OnAsync("node1", "nsenter", "-n", "-t", process, "conntrack", "-C")).Ok().Text, Is.EqualTo("0"), "a task without published ports tracks nothing");
        }

        // Last, since a daemon that stays away is soon dead to the others.
        var client = (await lab.OnAsync("node2", "swarm", "ps", "-q", "--filter", "name=^client")).Ok().Text;
        var pid = (await lab.OnAsync("node2", "swarm", "inspect", "--format", "{{.State.Pid}}", client)).Ok().Text;
        (await lab.LabAsync(30, "stop", "--kill", "node2")).Ok();
        var answers = await lab.OnAsync("node2", "nsenter", "-n", "-t", pid, "dig", "+short", "+tries=1", "@127.0.0.11", "_8080._tcp.web", "SRV", "tasks.web", "A", "+tcp");
        Assert.That(answers.Ok().Lines.ToList(), Has.Count.EqualTo(4).And.Member("0 1 80 web.demo."), "without a daemon");

        TestContext.Out.WriteLine($"{mesh.Count} requests from outside, {inside.Count} to the virtual address");
        Assert.Multiple(() =>
        {
            Assert.That(mesh, Has.Count.GreaterThan(30).And.All.EqualTo("ok"), "through the mesh");
            Assert.That(inside, Has.Count.GreaterThan(30).And.All.EqualTo("ok"), "through the virtual address");
        });
    }

    [Test]
    public async Task A_daemon_that_is_killed_while_it_saves_a_change_serves_its_backends_without_any_other_daemon()
    {
        const string Url = "http://10.77.0.12:8080/";
        await using var lab = await LabHarness.SwarmAsync(3, "journal");
        (await lab.OnAsync(
            "node1", "swarm", "service", "create", "--name", "web", "-p", "8080:80", "--constraint", "node.hostname==node3",
            "--hostname", "web-{{.Task.Slot}}", "--no-resolve-image",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www")).Ok();
        for (var replicas = 2; replicas <= 4; replicas++)
        {
            (await lab.OnAsync("node1", "swarm", "service", "scale", $"web={replicas}")).Ok();
            await lab.AnswerersAsync(Url, replicas);
        }

        foreach (var node in _nodes)
        {
            (await lab.LabAsync(30, "stop", "--kill", node)).Ok();
        }

        // The last change of the network and of the ports is only half written.
        var run = Path.Combine(lab.Folder, "node2", "run");
        string[] journals = [Path.Combine(run, "ports.json.journal"), .. Directory.GetFiles(Path.Combine(run, "networks"), "*.journal")];
        Assert.That(journals, Has.Length.EqualTo(2));
        foreach (var path in journals)
        {
            await using var journal = File.OpenWrite(path);
            journal.SetLength(journal.Length - 10);
        }

        // Its first pass writes what it has restored as one file.
        (await lab.LabAsync(30, "start", "node2")).Ok();
        await LabHarness.UntilAsync(() => Task.FromResult(!journals.Any(File.Exists)), "node2 has applied what it saved");
        var answers = await lab.OnAsync("outside", "sh", "-ec", $"for i in $(seq 40); do curl -sS -m 3 {Url}; done");
        Assert.That(answers.Ok().Lines, Is.SupersetOf(["web-1", "web-2", "web-3"]));

        // Gossip makes up for the lost change.
        (await lab.LabAsync(30, "start", "node1")).Ok();
        (await lab.LabAsync(30, "start", "node3")).Ok();
        await lab.AnswerersAsync(Url, 4);
    }

    [Test]
    public async Task A_worker_that_restarts_without_a_leader_stays_in_the_network()
    {
        await using var lab = await WorkersAsync("leaderless");

        // The stored keys must follow the node's new private key.
        (await lab.SwarmAsync("node1", "ca", "--rotate", "--quiet")).Ok();
        await lab.KillAsync("node1");

        // The second start goes on from what the first has kept. Without gossip, the others give the node up after 30 s.
        foreach (var seconds in (int[])[5, 45])
        {
            await lab.KillAsync("node2");
            await lab.StartAsync("node2");
            await AssertConnectedAsync(lab, seconds);
        }

        // Gossip carries news again: the end of a task reaches the other worker.
        (await lab.SwarmAsync("node2", "kill", await ContainerAsync(lab, "node2"))).Ok();
        string[] lookup = ["exec", await ContainerAsync(lab, "node3"), "nslookup", "-type=a", "tasks.web."];
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node3", lookup)).Ok().Text.Split("Name:").Length == 2, "node3 knows one task");

        await lab.StartAsync("node1");
        await lab.AnswerersAsync("http://10.77.0.11:8080/", 2);
    }

    [Test]
    public async Task A_daemon_that_starts_without_room_keeps_its_files_and_recovers()
    {
        await using var lab = await WorkersAsync("no-room", "node2/run/networks");
        var (networks, worker) = ($"{lab.Folder}/node2/run/networks", $"{lab.Folder}/node1/state/worker");
        var files = (await lab.OnAsync("node2", "ls", networks)).Ok().Lines;
        for (var start = 0; start < 2; start++)
        {
            await lab.KillAsync("node2");
            await lab.OnAsync("node2", "sh", "-c", $"cat /dev/zero >>{networks}/filler");
            await lab.StartAsync("node2");
            await AssertConnectedAsync(lab, 3);
        }

        Assert.That((await lab.OnAsync("node2", "ls", networks)).Ok().Lines, Is.EquivalentTo(files.Append("filler")));
        await LabHarness.UntilAsync(IsReportedAsync, "the node reports it");
        (await lab.OnAsync("node2", "rm", $"{networks}/filler")).Ok();
        await LabHarness.UntilAsync(async () => !await IsReportedAsync(), "the state is saved", everyMs: 1000);

        // This node cannot start its part in the swarm at all, for it has no inode for its task database.
        await lab.KillAsync("node1");
        (await lab.OnAsync("node1", "mount", "-t", "tmpfs", "-o", "nr_inodes=1,mode=700", "full", worker)).Ok();
        await lab.StartAsync("node1");
        var state = await lab.SwarmAsync("node1", "info", "-f", "{{.Swarm.LocalNodeState}} {{.Swarm.Error}}");
        Assert.That(state.Text, Does.StartWith("error").And.Contain("Make room"));
        (await lab.OnAsync("node1", "mount", "-o", "remount,nr_inodes=100", worker)).Ok();
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "more")).ExitCode == 0, "it leads");

        async Task<bool> IsReportedAsync() =>
            (await lab.SwarmAsync("node1", "why", "node2")).Output.Contains("cannot be saved", StringComparison.Ordinal);
    }

    /// <summary>A manager, and two workers with a task each. The tunnels have a port that is not the default.</summary>
    /// <param name="purpose">The lab's.</param>
    /// <param name="smallFolders">Below the lab's folder. Each gets a file system that can be filled.</param>
    private static async Task<LabHarness> WorkersAsync(string purpose, params string[] smallFolders)
    {
        var lab = await LabHarness.UpAsync(3, purpose, "own");
        try
        {
            foreach (var (node, path) in smallFolders.Select(folder => (folder.Split('/')[0], $"{lab.Folder}/{folder}")))
            {
                (await lab.LabAsync(60, "stop", node)).Ok();
                (await lab.OnAsync(node, "sh", "-ec", $"mkdir -p {path}; mount -t tmpfs -o size=48m,mode=700 small {path}")).Ok();
                await lab.StartAsync(node);
            }

            await lab.InitAsync(3, ["--data-path-port", "4790"]);
            (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "back")).Ok();
            await lab.ServeAsync(
                "node1", "web", "2/2", "--mode", "global", "--constraint", "node.role==worker", "--network", "back", "-p", "8080:80",
                "--hostname", "on-{{.Node.Hostname}}",
                "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www");
            await lab.AnswerersAsync("http://10.77.0.12:8080/", 2);
            await lab.AnswerersAsync("http://10.77.0.13:8080/", 2);
            return lab;
        }
        catch
        {
            await lab.DisposeAsync();
            throw;
        }
    }

    /// <summary>For so long, both workers' tasks answer each other and the outside through both workers.</summary>
    private static async Task AssertConnectedAsync(LabHarness lab, int seconds)
    {
        const string Requests = "for i in $(seq 23); do timeout 5 busybox wget -q -O - $0; done";
        string[] both = ["on-node2", "on-node3"];
        for (var end = Environment.TickCount64 + (seconds * 1000L); Environment.TickCount64 < end; await Task.Delay(1000))
        {
            foreach (var node in _nodes[1..])
            {
                var inside = await lab.SwarmAsync(node, "exec", await ContainerAsync(lab, node), "sh", "-ec", Requests, "http://web/");
                Assert.That(inside.Ok().Lines.Distinct(), Is.EquivalentTo(both), $"from the task of {node}");
                var outside = await lab.OnAsync("outside", "sh", "-ec", Requests, $"http://10.77.0.1{node[^1]}:8080/");
                Assert.That(outside.Ok().Lines.Distinct(), Is.EquivalentTo(both), $"through {node}");
            }
        }
    }

    private static async Task<string> ContainerAsync(LabHarness lab, string node) =>
        (await lab.SwarmAsync(node, "ps", "-q", "--filter", "name=^web")).Ok().Text;

    private static string Log(LabHarness lab, string node)
    {
        using var reader = new StreamReader(new FileStream(Path.Combine(lab.Folder, node, "daemon.log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }
}
