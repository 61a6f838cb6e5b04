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

        // Gossip, which needs a manager's keys, makes up for the lost change.
        (await lab.LabAsync(30, "start", "node1")).Ok();
        (await lab.LabAsync(30, "start", "node3")).Ok();
        await lab.AnswerersAsync(Url, 4);
    }

    private static string Log(LabHarness lab, string node)
    {
        using var reader = new StreamReader(new FileStream(Path.Combine(lab.Folder, node, "daemon.log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }
}
