namespace SwarmNet.Cli.Tests.Projects;

public sealed class TaskStopNoteTests
{
    private const string Container = """
        {"Id": "0123456789abcdef", "Name": "/shop_db.1.task", "State": {"Running": true},
            "Config": {"Labels": {"com.docker.stack.namespace": "shop", "com.docker.swarm.service.name": "shop_db"}}}
        """;

    [TestCase("0123456789ab", true)]
    [TestCase("shop_db.1", true)]
    [TestCase("shop_db.1.task", true)]
    [TestCase("db", false)]
    [TestCase("db.example", false)]
    [TestCase("postgres", false)]
    public void Only_a_stop_of_one_task_says_that_the_swarm_may_undo_it(string name, bool hasNote)
    {
        using var engine = new CannedEngine().On($"GET /containers/{name}/json", Container).On($"POST /containers/{name}/stop?", "", 204);

        var result = new Cli("swarm").Run(engine, "stop", name);

        Assert.That((result.ExitCode, result.Out), Is.EqualTo((0, name + "\n")), result.Error);
        Assert.That(result.Error, hasNote ? Does.Contain("`swarm service stop shop_db`") : Is.Empty);
    }
}
