using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Tests;

/// <summary>Which steps a deployment and a rollback repeat, and when they give up.</summary>
[TestFixture]
internal sealed class DeploymentStepTests
{
    private const string Stack = "/swarmnet/stacks/shop";
    private const string Deploy = "stack deploy -d --resolve-image never -c - shop";
    private const string Rollback = "stack rollback -d shop";
    private const string Outdated = """{"message":"it has changed","code":"PlanOutdated"}""";
    private const string WithoutCode = """{"message":"it has changed"}""";
    private const string Done = """{"Number":3,"RollbackTo":1,"Steps":[{"Name":"shop_a","Action":"create"}]}""";

    [Test]
    public void An_outdated_plan_is_made_again()
    {
        using var engine = Engine().On($"POST {Stack}/deployments", Outdated, 409).On($"POST {Stack}/deployments", Done);
        var result = Run(engine, Deploy);
        Assert.That((result.ExitCode, result.Out), Is.EqualTo((0, "Creating service shop_a\n")), result.Error);
        Assert.That(Posts(engine), Is.EqualTo(["turn", "plan", "turn", "deployments", "plan", "turn", "deployments"]));
    }

    [Test]
    public void Another_conflict_is_not_repeated()
    {
        using var engine = Engine().On($"POST {Stack}/deployments", WithoutCode, 409);
        Assert.That(Run(engine, Deploy).Error, Does.Contain("failed to deploy the services: Error response from daemon: it has changed"));
        Assert.That(Posts(engine), Is.EqualTo(["turn", "plan", "turn", "deployments"]));
    }

    [Test]
    public void A_plan_is_made_again_after_a_wait_for_another_deployment()
    {
        using var engine = Engine(turns: ["{}", """{"Obstacle":"deployment 2"}""", "{}"]).On($"POST {Stack}/deployments", Done);
        Assert.That(Run(engine, Deploy).ExitCode, Is.Zero);
        Assert.That(Posts(engine), Is.EqualTo(["turn", "plan", "turn", "turn", "plan", "turn", "deployments"]));
    }

    [Test]
    public void A_rollback_waits_for_its_turn_before_it_is_planned_again()
    {
        using var engine = Engine().On($"POST {Stack}/rollback", Outdated, 409).On($"POST {Stack}/rollback", Done);
        Assert.That(Run(engine, Rollback), Is.EqualTo(new Cli.Result(0, "Returning shop to deployment 1\nCreating service shop_a\n", "")));
        Assert.That(Posts(engine), Is.EqualTo(["turn", "plan-rollback", "rollback", "turn", "plan-rollback", "rollback"]));
    }

    [Test]
    public void A_dry_run_of_a_rollback_shows_the_steps_and_sends_nothing()
    {
        const string Preview = """
            {"RollbackTo":1,"Notes":["Keeping it"],"Steps":[{"Name":"shop_a","Action":"update","Image":"app:1","Fields":["Image","Env"]}]}
            """;
        using var engine = new CannedEngine().On($"GET {Stack}/deployments", """[{"Number":2}]""").On($"POST {Stack}/turn", "{}")
            .On($"POST {Stack}/plan-rollback", Preview);
        Assert.That(Run(engine, "stack rollback --dry-run shop"), Is.EqualTo(new Cli.Result(
            0, "Would return shop to deployment 1\nService shop_a would change Image (to app:1), Env\n", "Keeping it\n")));
        Assert.That(Posts(engine), Is.EqualTo(["turn", "plan-rollback"]));
    }

    [Test]
    public void A_command_returns_as_soon_as_the_leader_has_stored_the_success()
    {
        using var engine = Watched("running", "", Record("succeeded"));
        var result = Run(engine, "stack rollback shop");
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((0, "")));
        Assert.That(result.Out, Does.EndWith("shop_a: 1/1 running\n"));
        Assert.That(engine.Requests.Count(request => request.Path.StartsWith("/tasks", StringComparison.Ordinal)), Is.EqualTo(1));
    }

    [Test]
    public void The_client_waits_for_the_leader_however_bad_the_tasks_look()
    {
        using var engine = Watched("pending", "", [.. Enumerable.Repeat(Record("running"), 10), Record("succeeded")]);
        Assert.That(Run(engine, "stack rollback shop").ExitCode, Is.Zero);
    }

    [Test]
    public void The_client_prints_the_leaders_fault_however_good_the_tasks_look()
    {
        using var engine = Watched("running", "", Record("failed", """ "Fault":"Stalled","Message":"it is stuck", """));
        var result = Run(engine, "stack rollback shop");
        Assert.That((result.ExitCode, result.Error.Split('\n')[1]), Is.EqualTo((1, "  shop_a: it is stuck")));
    }

    [Test]
    public void A_success_from_before_the_command_does_not_hide_a_service_that_is_down()
    {
        using var engine = Watched("pending", """ "HadEnded":true, """, Record("succeeded"));
        Assert.That(Run(engine, "stack rollback shop").Error, Does.StartWith("stack shop did not converge:"));
    }

    [TestCase(Deploy, "deployments", "other commands keep changing the stack shop, so no service was changed: deploy again\n")]
    [TestCase(Rollback, "rollback", "Error response from daemon: it has changed\n")]
    public void A_command_gives_up_after_ten_attempts(string line, string route, string error)
    {
        using var engine = Engine().On($"POST {Stack}/{route}", Outdated, 409);
        var result = Run(engine, line);
        Assert.That((result.ExitCode, Posts(engine).Count(post => post == route)), Is.EqualTo((1, 10)));
        Assert.That(result.Error, Does.EndWith(error));
    }

    [Test]
    public void Services_that_are_too_large_for_a_record_are_sent_one_by_one()
    {
        using var engine = Engine().On($"POST {Stack}/deployments", """{"message":"too large"}""", 413)
            .On("POST /services/create", """{"ID":"s1"}""");
        var result = Run(engine, Deploy);
        Assert.That((result.ExitCode, result.Out), Is.EqualTo((0, "Creating service shop_a\n")), result.Error);
        Assert.That(Posts(engine), Is.EqualTo(["turn", "plan", "turn", "deployments", "create"]));
    }

    private static Cli.Result Run(CannedEngine engine, string line) =>
        new Cli("swarm", time: new StackCommandTests.HastyTime()) { Input = "services: {a: {image: 'app:1'}}"u8.ToArray() }
            .Run(engine, line.Split(' '));

    private static string Record(string outcome, string fault = "") =>
        $$"""[{"Number":3,"Outcome":"{{outcome}}","Concluding":false,"Services":[{ {{fault}} "Name":"shop_a"}]}]""";

    /// <summary>A rollback of one service, whose task stays in this state.</summary>
    private static CannedEngine Watched(string state, string answer, params string[] records)
    {
        const string Service = """
            [{"ID":"a","Spec":{"Name":"shop_a","Mode":{"Replicated":{"Replicas":1}}},"ServiceStatus":{"RunningTasks":1,"DesiredTasks":1}}]
            """;
        var tasks = new Filters().InStack("shop").Add("_up-to-date", "true").AppendTo("/tasks");
        var engine = new CannedEngine()
            .On($"POST {Stack}/turn", "{}").On($"POST {Stack}/plan-rollback", "{}").On($"POST {Stack}/confirm-rollback", "{}")
            .On($"POST {Stack}/rollback", $$"""{ {{answer}} "Number":3,"Steps":[{"Name":"shop_a","ID":"a","Action":"update"}]}""")
            .On($"GET {tasks}", $$"""[{"ID":"t","ServiceID":"a","Slot":1,"DesiredState":"running","Status":{"State":"{{state}}"} }]""")
            .On("GET " + new Filters().InStack("shop").AppendTo("/services", ("status", "true")), Service);
        Array.ForEach(records, record => engine.On($"GET {Stack}/deployments", record));
        return engine;
    }

    private static List<string> Posts(CannedEngine engine) =>
        [.. engine.Requests.Where(request => request.Method == "POST").Select(request => request.Path.Split('/')[^1])];

    private static CannedEngine Engine(string[]? turns = null)
    {
        var engine = new CannedEngine().On("GET /services", "[]").On("GET /networks", "[]")
            .On("POST /swarm/plan", """{"Steps":[{"Kind":"service","Name":"shop_a","Action":"create"}]}""")
            .On($"GET {Stack}/deployments", """[{"Number":2,"Services":[{"Name":"shop_a"}]}]""")
            .On($"POST {Stack}/plan-rollback", """{"RollbackTo":1,"Basis":2}""");
        Array.ForEach(turns ?? ["{}"], answer => engine.On($"POST {Stack}/turn", answer));
        return engine;
    }
}
