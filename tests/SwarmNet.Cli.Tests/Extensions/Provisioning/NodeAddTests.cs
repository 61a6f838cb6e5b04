namespace SwarmNet.Cli.Tests.Extensions.Provisioning;

/// <summary>What is refused before any login. The Cluster tests add real hosts.</summary>
internal sealed class NodeAddTests
{
    [TestCase("node2.invalid")]
    [TestCase("tcp://node2.invalid")]
    [TestCase("ssh://root:password@node2.invalid")]
    [TestCase("ssh://node2.invalid/run/swarm.sock")]
    [TestCase("ssh://node2.invalid?x=1")]
    [TestCase("ssh://")]
    public void Another_form_of_host_is_refused(string host)
    {
        var result = new Cli("swarm").Run(null, "node", "add", host);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.StartWith("the host must have the form ssh://[USER@]HOST[:PORT]"));
    }

    [Test]
    public void Only_a_manager_adds_nodes()
    {
        using var engine = new CannedEngine().On("GET /swarm", """{"message":"This node is not a swarm manager."}""", 503);
        Assert.That(
            new Cli("swarm").Run(engine, "node", "add", "ssh://node2.invalid"),
            Is.EqualTo(new Cli.Result(1, "", "Error response from daemon: This node is not a swarm manager.\n")));
    }
}
