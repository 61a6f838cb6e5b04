using System.Text;
using System.Text.RegularExpressions;
using SwarmNet.Ca;

namespace SwarmNet.Cluster.Tests;

/// <summary>The cases of <c>docs/reference/runbook.md</c> that no other test plays: what is seen, and the cure, command by command.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed partial class RunbookTests
{
    [Test]
    public async Task A_swarm_outlives_a_flapping_node_expired_certificates_and_new_addresses()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "runbook");
        await lab.ServeAsync(
            "node1", "web", "2/2", "--mode", "global", "-p", "8080:80", "--stop-signal", "KILL",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www");
        await FlappingNodeAsync(lab);
        await ExpiredCertificatesAsync(lab);
        await MovedAddressesAsync(lab);
    }

    private static async Task FlappingNodeAsync(LabHarness lab)
    {
        (await lab.SwarmAsync("node1", "update", "--dispatcher-heartbeat", "1s")).Ok();
        for (var i = 0; i < 3; i++)
        {
            await lab.KillAsync("node2");
            await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Down"]);
            await lab.StartAsync("node2");
            await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Ready"]);
        }

        Assert.That((await lab.SwarmAsync("node1", "why", "node2")).Text, Does.Contain("flaps: down ").And.Contain("swarm node update --availability drain node2"));
        (await lab.SwarmAsync("node1", "node", "update", "--availability", "drain", "node2")).Ok();
        (await lab.SwarmAsync("node1", "update", "--dispatcher-heartbeat", "15s")).Ok();
        await lab.ReplicasAsync("web", "1/1");
        await lab.AnswerersAsync("http://10.77.0.11:8080/", 1);
    }

    private static async Task ExpiredCertificatesAsync(LabHarness lab)
    {
        var backup = Path.Combine(lab.Folder, "backup");
        (await lab.SwarmAsync("node1", "backup", backup)).Ok();
        var rootKey = Encoding.ASCII.GetBytes(PrivateKey().Match(await File.ReadAllTextAsync(backup, Encoding.Latin1)).Value);
        foreach (var node in new[] { "node2", "node1" })
        {
            await lab.KillAsync(node);
            var files = new CertificateStore(Path.Combine(lab.Folder, node, "state", "swarm"));
            var (before, request) = (files.Load(), CertificateSigningRequest.Create());
            using var root = RootCa.Load(before.Root.Pem.Span, rootKey);
            var expired = root.Sign(request.Pem.Span, before.Identity, TimeSpan.FromDays(90), DateTimeOffset.UtcNow.AddDays(-121));
            files.Save(NodeCertificate.Create(expired, request.KeyPem.Span, before.Root, requireValidNow: false));
            await lab.StartAsync(node);
            Assert.That((await lab.SwarmAsync(node, "info")).Ok().Text, Does.Contain("Error: This node's certificate expired at "));
        }

        (await lab.SwarmAsync("node1", "init", "--force-new-cluster")).Ok();
        await JoinAgainAsync(lab, "10.77.0.11");
    }

    private static async Task MovedAddressesAsync(LabHarness lab)
    {
        foreach (var n in new[] { 1, 2 })
        {
            (await lab.OnAsync($"node{n}", "sh", "-c", $"ip address del 10.77.0.1{n}/24 dev eth0 && ip address add 10.77.0.20{n}/24 dev eth0")).Ok();
        }

        Assert.That(
            (await lab.SwarmAsync("node1", "info")).Ok().Text, Does.Contain("Error: This host no longer has the address 10.77.0.11,"));
        (await lab.SwarmAsync("node1", "init", "--force-new-cluster", "--advertise-addr", "10.77.0.201")).Ok();
        await JoinAgainAsync(lab, "10.77.0.201");
    }

    private static async Task JoinAgainAsync(LabHarness lab, string manager)
    {
        (await lab.SwarmAsync("node2", "leave")).Ok();
        (await lab.SwarmAsync("node1", "node", "rm", "--force", "node2")).Ok();
        await lab.JoinAsync("node2", (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text, $"{manager}:2377", "worker");
        await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Ready"]);
        await lab.AnswerersAsync($"http://{manager}:8080/", 2);
        Assert.That((await lab.SwarmAsync("node1", "info", "--format", "{{.Swarm.Error}}")).Ok().Text, Is.Empty);
    }

    [GeneratedRegex("-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]+-----END [A-Z ]*-----")]
    private static partial Regex PrivateKey();
}
