namespace SwarmNet.Cluster.Tests;

/// <summary>An init, a join or a restore that fails, before the node's first session or after it.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class FailedEntryTests
{
    private const string Network = "ip -o link | cut -d: -f2; nft list tables; ip rule; ss -Hlntu | awk '{ print $1, $5 }'";

    [Test]
    public async Task It_leaves_nothing_behind_and_the_next_attempt_serves_ports()
    {
        await using var lab = await LabHarness.UpAsync(2, "entry", engine: "own");
        (await lab.SwarmAsync("node1", "init", "--wireguard", "--advertise-addr", "10.77.0.11")).Ok();
        var token = (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text;
        var backup = Path.Combine(lab.Folder, "backup");
        (await lab.SwarmAsync("node1", "backup", backup)).Ok();
        var state = Path.Combine(lab.Folder, "node2", "state");
        var before = (await lab.OnAsync("node2", "sh", "-c", Network)).Ok().Lines;
        string[][] commands =
        [
            ["init", "--wireguard", "--advertise-addr", "10.77.0.12"],
            ["join", "--token", token, "10.77.0.11:2377"],
            ["restore", "--force", "--advertise-addr", "10.77.0.12", backup],
        ];

        foreach (var command in commands)
        {
            // The task database is opened before the first session, and the membership is saved after it.
            await File.WriteAllTextAsync(Path.Combine(state, "worker"), "not a folder");
            await ExpectFailureAsync(command, "worker");
            File.Delete(Path.Combine(state, "worker"));
            Directory.CreateDirectory(Path.Combine(state, "swarm", "membership.json.tmp"));
            await ExpectFailureAsync(command, "membership.json");
        }

        await lab.JoinAsync("node2", token, "10.77.0.11:2377", "worker");
        await lab.ImportAsync("node1");
        await lab.ServeAsync(
            "node1", "web", "1/1", "-p", "8080:80", "--constraint", "node.role==manager", "busybox",
            "sh", "-c", "echo served >/var/www/index.html; exec httpd -f -h /var/www");
        await lab.PageAsync("http://10.77.0.12:8080", "served");

        async Task ExpectFailureAsync(string[] command, string cause)
        {
            var result = await lab.SwarmAsync("node2", command);
            var after = (await lab.OnAsync("node2", "sh", "-c", Network)).Ok().Lines;
            Assert.That(result.ExitCode, Is.EqualTo(1), command[0]);
            Assert.That(result.Error, Does.Contain(cause), command[0]);
            Assert.That(after, Is.EquivalentTo(before), $"{command[0]}: {result.Error}");
            Assert.That(Path.Combine(state, "swarm"), Does.Not.Exist, command[0]);
        }
    }
}
