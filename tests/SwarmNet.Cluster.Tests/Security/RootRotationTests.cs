using SwarmNet.Ca;

namespace SwarmNet.Cluster.Tests;

/// <summary>The stock client replaces the root of a swarm that is at work.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class RootRotationTests
{
    private static readonly string[] s_nodes = ["node1", "node2", "node3", "node4"];

    [Test]
    public async Task All_nodes_move_to_a_new_root_while_a_service_answers()
    {
        await using var lab = await LabHarness.SwarmAsync(4, "rotation", managers: 3);
        await lab.ServeAsync(
            "node1", "web", "1/1", "--constraint", "node.role==worker", "-p", "8080:80", "--stop-signal", "KILL",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www");
        await lab.AnswerersAsync("http://10.77.0.12:8080/", 1);
        var (root, token) = (await AskAsync("ca"), await AskAsync("join-token", "-q", "worker"));

        var stop = Path.Combine(lab.Folder, "stop");
        var requests = lab.OnAsync("outside", 240, "sh", "-c", $"while curl -sS -m 30 http://10.77.0.12:8080/ && ! [ -e {stop} ]; do sleep 0.1; done");
        var rotation = await lab.DockerAsync("node2", "swarm", "ca", "--rotate");
        await File.WriteAllTextAsync(stop, "");
        Assert.That((await requests).Error, Is.Empty);
        Assert.That((await requests).Lines.Distinct().Count(), Is.EqualTo(1), "one task has answered all the time");

        var next = await AskAsync("ca");
        Assert.That(rotation.Ok().Text, Does.Contain("rotated CA certificates").And.Contain(next));
        Assert.That(next, Is.Not.EqualTo(root));
        Assert.That(await AskAsync("join-token", "-q", "worker"), Is.Not.EqualTo(token));
        foreach (var node in s_nodes)
        {
            Assert.That(new CertificateStore(Path.Combine(lab.Folder, node, "state", "swarm")).Load().Root.Certificates.Single().ExportCertificatePem(), Is.EqualTo(next));
        }

        // Again, by our own client: from a root that was itself cross-signed, over connections made under it.
        Assert.That(await AskAsync("ca", "--rotate"), Does.EndWith("-----END CERTIFICATE-----").And.Not.Contain(next));

        async Task<string> AskAsync(params string[] command) => (await lab.SwarmAsync("node3", command)).Ok().Text;
    }
}
