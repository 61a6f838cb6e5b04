using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests.Extensions.DeadNodes;

[TestFixture]
internal sealed class DeadNodeFlagTests
{
    [Test]
    public void The_flag_is_a_label_of_the_swarm()
    {
        using var engine = new CannedEngine().On("GET /swarm", """{"Version":{"Index":7},"Spec":{}}""");
        new Cli("swarm").Run(engine, "update", "--remove-dead-nodes", "7d");
        Assert.That((string?)JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!["Labels"]!["swarmnet.remove-dead-nodes"], Is.EqualTo("7d"));
    }
}
