namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class ReachCommandTests
{
    [Test]
    public void A_list_shows_what_there_is_and_fails_for_a_missing_node()
    {
        using var engine = new CannedEngine().On("GET /swarmnet/cluster/containers?all=1", """
            {"Items":[{"Node":"n10","Names":["/a"],"Created":9000000000000000},{"Node":"n2","Names":["/b"]}],"Missing":[{"Node":"n3","Reason":"its disk is full"}]}
            """);

        Assert.That(new Cli().Run(engine, "ps", "-a", "--cluster", "--format", "{{.Node}} {{.Names}}"), Is.EqualTo(new Cli.Result(1, "n2 b\nn10 a\n", "node n3: its disk is full\n")));
    }

    [TestCase("starting", "a")]
    [TestCase("running", "b")]
    public void Service_exec_takes_an_unhealthy_task_if_there_is_no_healthy_one(string second, string chosen)
    {
        using var engine = new CannedEngine().On("GET /tasks?filters=%7B%22service%22%3A%7B%22web%22%3Atrue%7D%7D", $$"""
            [{"ID":"a","Slot":1,"DesiredState":"running","Status":{"State":"starting"} },
             {"ID":"b","Slot":2,"DesiredState":"running","Status":{"State":"{{second}}"} }]
            """);

        new Cli().Run(engine, "service", "exec", "web", "true");
        Assert.That(engine.Requests.Select(request => request.Path), Has.Some.StartsWith($"/containers/{chosen}/"));
    }

    [TestCase("prune -f", "wants --cluster")]
    [TestCase("prune --cluster", "prune has been cancelled")]
    [TestCase("service exec web --", "a command after it")]
    [TestCase("service exec web -it sh", "options stand before the service")]
    [TestCase("service exec --slot 2 web sh", "service web has no running task there")]
    public void Nothing_is_done_by_mistake(string command, string refusal)
    {
        using var engine = new CannedEngine().On("GET /tasks?filters=%7B%22service%22%3A%7B%22web%22%3Atrue%7D%7D", """
            [{"ID":"a","Slot":1,"DesiredState":"running","Status":{"State":"running"}},{"ID":"b","Slot":2,"DesiredState":"shutdown","Status":{"State":"running"}}]
            """);

        Assert.That(new Cli().Run(engine, command.Split(' ')).Error, Does.Contain(refusal));
        Assert.That(engine.Requests.Select(request => request.Method), Has.None.EqualTo("POST"));
    }
}
