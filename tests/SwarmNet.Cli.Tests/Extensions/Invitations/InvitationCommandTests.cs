namespace SwarmNet.Cli.Tests.Extensions.Invitations;

[TestFixture]
internal sealed class InvitationCommandTests
{
    [TestCase("join-token -q --label zone=a --label ssd --expires 1h --uses 3 worker", """{"Labels":{"zone":"a","ssd":""},"Lifetime":3600000000000,"Uses":3}""")]
    [TestCase("swarm join-token -q --uses 0 worker", """{"Uses":0}""")]
    [TestCase("join-token -q --expires 0 worker", """{"Lifetime":0}""")]
    public void Limits_make_a_further_token(string line, string body)
    {
        using var engine = Engine();
        Assert.That(new Cli("swarm").Run(engine, line.Split(' ')).Out, Is.EqualTo("SWMTKN-1-further\n"));
        Assert.That(engine.Requests.Single(request => request.Method == "POST").Body.Trim(), Is.EqualTo(body));
    }

    [Test]
    public void It_is_told_with_the_command_that_joins_and_the_one_that_revokes()
    {
        using var engine = Engine();
        Assert.That(new Cli("swarm").Run(engine, "join-token", "--uses", "1", "worker").Out, Is.EqualTo(
            "To add a worker to this swarm, run the following command:\n\n    swarm join --token SWMTKN-1-further 10.0.0.1:2377\n\n"
            + "This token is shown only once. 'swarm invitation rm 0123456789ab' revokes it.\n"));
    }

    [TestCase("join-token -q worker", "SWMTKN-1-own\n", "")]
    [TestCase("join-token --rotate --uses 1 worker", "", "rotate first")]
    [TestCase("join-token --uses 1 admin", "", "unknown role admin")]
    public void Without_limits_or_with_a_mistake_none_is_made(string line, string output, string error)
    {
        using var engine = Engine();
        var result = new Cli("swarm").Run(engine, line.Split(' '));
        Assert.That(result.Out, Is.EqualTo(output));
        Assert.That(result.Error, Does.Contain(error));
        Assert.That(engine.Requests.Where(request => request.Method == "POST"), Is.Empty);
    }

    [Test]
    public void The_list_has_counts_and_times()
    {
        using var engine = new CannedEngine().On("GET /swarmnet/invitations", """
            [{"ID":"a","Role":"worker","Labels":{"zone":"a"},"CreatedAt":"2020-01-01T00:00:00Z","ExpiresAt":"2200-01-01T00:00:00Z","Uses":3,"Used":1},
             {"ID":"b","Role":"manager","Labels":{},"CreatedAt":"2020-01-01T00:00:00Z","Used":7}]
            """);
        Assert.That(
            new Cli("swarm").Run(engine, "invitation", "ls").Out,
            Does.Match(@"\AID +ROLE +LABELS +USED +CREATED +EXPIRES\na +worker +zone=a +1/3 +\d+ years ago +in \d+ years\nb +manager +7 +\d+ years ago +never\n\z"));
    }

    [Test]
    public void A_token_is_revoked_without_being_sent()
    {
        using var engine = new CannedEngine().On("DELETE /swarmnet/invitations/5853e53f7bb0", "", 204).On("DELETE /swarmnet/invitations/0123456789ab", "", 204);
        Assert.That(new Cli("swarm").Run(engine, "invitation", "rm", "SWMTKN-1-further", "0123456789ab"), Is.EqualTo(new Cli.Result(0, "5853e53f7bb0\n0123456789ab\n", "")));
    }

    private static CannedEngine Engine() => new CannedEngine()
        .On("GET /swarm", """{"JoinTokens":{"Worker":"SWMTKN-1-own"}}""")
        .On("GET /info", """{"Swarm":{"NodeID":"n1","ControlAvailable":true}}""")
        .On("GET /nodes/n1", """{"ManagerStatus":{"Addr":"10.0.0.1:2377"}}""")
        .On("POST /swarmnet/invitations/worker", """{"ID":"0123456789ab","Token":"SWMTKN-1-further"}""", 201);
}
