namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>A public card for management and a private one for the data path, each with its own routing table.</summary>
[Category("Long")]
[Parallelizable]
public sealed class TwoCardsLayoutTests() : LayoutChecks("two-cards")
{
    [Test]
    public Task The_mesh_answers_on_the_card_without_the_default_route() => AssertPrivateCardAnswersAsync(ProbedSwarm.PublishedPort);

    [Test]
    public async Task Host_mode_and_container_ports_answer_on_that_card_too()
    {
        var probe = $"type=bind,src={Path.Combine(Lab.Folder, "probe")},dst=/bin/probe,readonly";
        string[] server = ["--stop-signal", "KILL", "--mount", probe, "busybox", "probe", "serve", $"{ProbedSwarm.Port}"];
        await Lab.ServeAsync("node1", "pinned", "1/1", [
            "--constraint", "node.hostname==node1", "-p", $"mode=host,published=8081,target={ProbedSwarm.Port}",
            "-p", $"mode=host,published=8081,target={ProbedSwarm.Port},protocol=udp", .. server]);
        string[] ports = ["-p", $"8082:{ProbedSwarm.Port}", "-p", $"8082:{ProbedSwarm.Port}/udp"];
        (await Lab.SwarmAsync("node1", ["run", "-d", .. ports, .. server])).Ok();
        foreach (var port in (int[])[8081, 8082])
        {
            await LabHarness.UntilAsync(
                async () => (await Swarm.AskFromHostAsync("outside", [$"tcp/{Hosts[0].AdvertiseAddr}/{port}/64"]))[0].Server is not null,
                $"port {port} answers on the public card");
            await AssertPrivateCardAnswersAsync(port);
            AssertAnswered(await Swarm.AskFromHostAsync("node1", [$"tcp/10.78.1.10/{port}/64"]), "from node1 itself");
        }
    }

    private async Task AssertPrivateCardAnswersAsync(int port)
    {
        // The probe's sockets are unbound, so this route makes node2 ask from its private card.
        string[] route = ["10.78.1.10", "via", "10.78.2.1", "dev", "eth1", "src", "10.78.2.10"];
        (await Swarm.InNetworkAsync("node2", ["ip", "route", "add", .. route])).Ok();
        try
        {
            var requests = ProbedSwarm.Requests("10.78.1.10", port).SelectMany(request => Enumerable.Repeat(request, 6));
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
