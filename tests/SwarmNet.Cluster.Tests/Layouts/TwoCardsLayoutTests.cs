namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>A public card for management and a private one for the data path, each with its own routing table.</summary>
[Category("Long")]
[Parallelizable]
public sealed class TwoCardsLayoutTests() : LayoutChecks("two-cards")
{
    [Test]
    public async Task The_mesh_answers_on_the_card_without_the_default_route()
    {
        // The probe's sockets are unbound, so this route makes node2 ask from its private card.
        string[] route = ["10.78.1.10", "via", "10.78.2.1", "dev", "eth1", "src", "10.78.2.10"];
        (await Swarm.InNetworkAsync("node2", ["ip", "route", "add", .. route])).Ok();
        try
        {
            var requests = ProbedSwarm.Requests("10.78.1.10", ProbedSwarm.PublishedPort).SelectMany(request => Enumerable.Repeat(request, 6));
            var replies = await Swarm.AskFromHostAsync("node2", requests);
            AssertAnswered(replies, "from the private card of node2");
            Assert.That(replies.Select(reply => reply.Client), Is.All.EqualTo("10.78.2.10"));
        }
        finally
        {
            (await Swarm.InNetworkAsync("node2", ["ip", "route", "delete", .. route])).Ok();
        }
    }
}
