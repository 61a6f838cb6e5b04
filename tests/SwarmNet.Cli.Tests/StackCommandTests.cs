using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class StackCommandTests
{
    private const string Label = "%22label%22%3A%7B%22com.docker.stack.namespace%3Dshop%22%3Atrue%7D%7D";
    private const string InShop = "?filters=%7B" + Label;
    private const string Removed = "Removing service shop_web\nRemoving secret shop_token\nRemoving network shop_back\n";
    private const string GoesOn = "The swarm goes on with the stack: see `swarm stack ps --no-trunc shop`.";

    [Test]
    public void Stacks_are_listed_and_completed_by_the_labels_of_services()
    {
        var services = "two shop two".Split(' ').Select(name => $$"""{ "Spec": { "Labels": { "com.docker.stack.namespace": "{{name}}" } } }""");
        using var engine = new CannedEngine().On("GET /services" + InShop.Replace("%3Dshop", "", StringComparison.Ordinal), $"[{string.Join(',', services)}]");
        Assert.That(new Cli().Run(engine, "stack", "ls").Out, Is.EqualTo("NAME      SERVICES\nshop      1\ntwo       2\n"));
        Assert.That(new Cli().Run(engine, "__complete", "--", "stack", "rm", "s").Out, Is.EqualTo("shop\n"));
    }

    [TestCase("ps", 1, "nothing")]
    [TestCase("services", 0, "Nothing")]
    [TestCase("down", 0, "Nothing")]
    public void An_unknown_stack_is_answered_as_Docker_does(string command, int exitCode, string word)
    {
        using var engine = new CannedEngine().On($"GET /services{InShop}&status=true", "[]");
        Array.ForEach(["services", "tasks", "secrets", "configs", "networks"], kind => engine.On($"GET /{kind}{InShop}", "[]"));
        Assert.That(new Cli().Run(engine, "stack", command, "shop"), Is.EqualTo(new Cli.Result(exitCode, "", $"{word} found in stack: shop\n")));
    }

    [Test]
    public void Networks_are_removed_when_the_tasks_are_gone()
    {
        using var engine = Shop("ready").On("GET /tasks" + InShop, "[]");
        Assert.That(new Cli().Run(engine, "stack", "rm", "shop"), Is.EqualTo(new Cli.Result(0, Removed, "")));
        Assert.That(engine.Requests.TakeLast(5).Select(request => request.Path.Split('?')[0]), Is.EqualTo(new[] { "/tasks", "/nodes", "/tasks", "/networks", "/networks/w" }));
    }

    [TestCase("down", 0, "Tasks of stack shop on nodes that are down are stopped when those return: n1\n")]
    [TestCase("ready", 1, "Tasks have not stopped in time on: n1\nfailed to remove some resources from stack: shop\n")]
    public void Tasks_that_stay_do_not_hang_the_removal(string node, int exitCode, string error)
    {
        using var engine = Shop(node);
        Assert.That(new Cli(time: new HastyTime()).Run(engine, "stack", "rm", "shop"), Is.EqualTo(new Cli.Result(exitCode, Removed, error)));
    }

    [TestCase("service x", "service other")]
    [TestCase("task x", "container c on node n1")]
    public void A_network_is_asked_for_again_while_its_own_tasks_have_it_and_a_stranger_is_named(string user, string named)
    {
        using var engine = Shop("ready").On("DELETE /networks/w", "network w is in use by task own", 400).On("DELETE /networks/w", "network w is in use by " + user, 400)
            .On("GET /services/x?insertDefaults=false", """{"Spec":{"Name":"other"}}""")
            .On("GET /tasks/x", """{"NodeID":"n1","Spec":{"NetworkAttachmentSpec":{"ContainerID":"c"}}}""");
        Assert.That(new Cli(time: new HastyTime()).Run(engine, "stack", "rm", "-d", "shop").Error, Does.StartWith($"Failed to remove network shop_back: it is in use by {named}\n"));
    }

    [Test]
    public void A_wait_outlasts_an_election_and_writes_what_changes() =>
        Assert.That(Wait(StackJudgeTests.Task("a", "running"), election: true), Is.EqualTo(new Cli.Result(0, "a: 1/1 verifying\na: 1/1 running\n", "")));

    [Test]
    public void A_failure_is_told_with_its_log() => Assert.That(
        Wait(StackJudgeTests.Task("a", "failed", "shutdown", "boom")),
        Is.EqualTo(new Cli.Result(1, "a: 0/1 failed for good\n", "stack shop did not converge:\n  a: 0/1 failed for good\n    a.1: task a0 failed\n      | no db\n      -> fix it\n" + GoesOn)));

    [TestCase(false, 1, "stack shop did not converge before the timeout:\n  a: 0/1 preparing\n")]
    [TestCase(true, 130, "Interrupted. ")]
    public void A_wait_that_is_cut_short_says_that_the_swarm_goes_on(bool interrupts, int exitCode, string error) =>
        Assert.That(Wait(StackJudgeTests.Task("a", "preparing"), interrupts: interrupts), Is.EqualTo(new Cli.Result(exitCode, "a: 0/1 preparing\n", error + GoesOn)));

    [Test]
    public void After_a_completed_rollback_the_swarm_is_not_said_to_go_on() => Assert.That(
        Wait(StackJudgeTests.Task("a", "running"), update: "rollback_completed").Error,
        Does.Contain("rolled back").And.EndWith("\nSee `swarm stack ps --no-trunc shop`."));

    [TestCase(403, 0, "warning: your role may not plan a deployment")]
    [TestCase(500, 1, "Error response from daemon")]
    public void An_export_needs_no_right_to_plan(int status, int exitCode, string error)
    {
        const string Services = """
            [{"ID":"s","Spec":{"Name":"shop_web","Labels":{"com.docker.stack.namespace":"shop"},"Mode":{"Replicated":{"Replicas":1}},
              "TaskTemplate":{"ContainerSpec":{"Image":"nginx"}}}}]
            """;
        using var engine = new CannedEngine
        {
            Answers = request => request.Path == "/swarm/plan" ? (status, """{"message":"no"}""")
                : request.Path.StartsWith("/services", StringComparison.Ordinal) ? (200, Services)
                : request.Method == "GET" ? (200, "[]") : null,
        };

        var result = new Cli("swarm").Run(engine, "stack", "export", "shop");

        Assert.That(result.Error, Does.StartWith(error));
        Assert.That((result.ExitCode, result.Out.Contains("image: nginx", StringComparison.Ordinal)), Is.EqualTo((exitCode, true)));
    }

    // What has no answer is 404, as for an object that somebody else has just removed.
    private static CannedEngine Shop(string nodeState) => new CannedEngine()
        .On("GET /services" + InShop, """[{"ID":"s","Spec":{"Name":"shop_web"}}]""").On("DELETE /services/s", "")
        .On("GET /secrets" + InShop, """[{"ID":"k","Spec":{"Name":"shop_token"}}]""").On("GET /configs" + InShop, "[]")
        .On("GET /networks" + InShop, """[{"Id":"w","Name":"shop_back"}]""").On("GET /tasks" + InShop, $"[{StackJudgeTests.Task("s", "running", "remove")}]")
        .On("GET /nodes", $$"""[{ "ID": "n1", "Status": { "State": "{{nodeState}}" } }]""");

    private static Cli.Result Wait(string task, bool election = false, bool interrupts = false, string update = "")
    {
        using var engine = new CannedEngine().On("GET /tasks?filters=%7B%22_up-to-date%22%3A%7B%22true%22%3Atrue%7D%2C" + Label, $"[{task}]")
            .On("GET /swarmnet/why/a?type=service", task.Contains("boom", StringComparison.Ordinal) ? """{"Reasons":[{"Subject":"a.1","Text":"task a0 failed","Cure":"fix it","LogOf":"a0"}]}""" : "{}")
            .On("GET /tasks/a0", task).On("GET /tasks/a0/logs?stderr=1&stdout=1&tail=10", [2, 0, 0, 0, 0, 0, 0, 6, .. "no db\n"u8]);
        if (election)
        {
            engine.On($"GET /services{InShop}&status=true", "no leader", 503);
        }

        engine.On($"GET /services{InShop}&status=true", $"[{StackJudgeTests.Service("a", update: update)}]");
        using var output = new StringWriter();
        using var context = new CliContext
        {
            Out = output,
            Error = output,
            OpenInput = () => Stream.Null,
            OpenOutput = _ => Stream.Null,
            Environment = name => name == "SWARM_HOST" ? engine.Host : null,
            Time = new HastyTime(),
            CatchInterrupt = source => new CancellationToken(interrupts).Register(source.Cancel),
        };
        context.ApplyGlobalFlags(HostCli.Root.DeclareFlags());
        try
        {
            return new(StackProgress.Wait(context, "shop", ["a"], ["a"], quiet: false, TimeSpan.FromSeconds(25)), output.ToString(), "");
        }
        catch (CliException error)
        {
            return new(error.ExitCode, output.ToString(), error.Message);
        }
    }

    /// <summary>Nine seconds pass between two looks at it.</summary>
    internal sealed class HastyTime : TimeProvider
    {
        private long _seconds;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => _seconds += 9;
    }
}
