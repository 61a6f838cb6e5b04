using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli.Tests;

/// <summary>A task is written <c>ID NODE DESIRED STATE [ERROR]</c>, the looks at a slot are divided by <c>|</c>. The first is before the drain.</summary>
[TestFixture]
internal sealed class DrainProgressTests
{
    private const string Before = "old a running running|";

    [TestCase(
        "old a running running,new b running preparing|old a shutdown running,new b running running|old a shutdown shutdown,new b running running",
        "still here; the new task starts on b|stopping; the new task runs on b|stopped; the new task runs on b")]
    [TestCase("new b ready ready|new b running running", "stopped; the new task starts on b|stopped; the new task runs on b")]
    [TestCase("old a shutdown shutdown,new - running pending full", "stopped; the new task is pending: full")]
    [TestCase("old a shutdown shutdown,new b shutdown failed boom,next b ready ready", "stopped; the new task has ended on b: boom")]
    [TestCase("new b running starting|next b ready ready", "stopped; the new task starts on b|stopped; the new task has ended and is restarted")]
    [TestCase(
        "lost c shutdown failed killed,new b ready ready|lost c shutdown failed killed,new b running running",
        "stopped; the new task starts on b|stopped; the new task runs on b")]
    [TestCase(
        "old a shutdown shutdown,new b running starting|old a shutdown shutdown,moved c running starting|moved c running running",
        "stopped; the new task starts on b|stopped; the new task starts on c|stopped; the new task runs on c")]
    [TestCase("old a running failed|old a shutdown failed", "stopped|stopped; not replaced")]
    public void A_drain_is_waited_for_until_each_new_task_runs_or_says_why_not(string looks, string lines)
    {
        using var engine = Engine(Before + looks);
        Assert.That(Drain(engine), Is.EqualTo(new Cli.Result(0, "a\n", string.Concat(lines.Split('|').Select(line => $"web.1: {line}\n")))));
    }

    [Test]
    public void A_node_that_is_down_is_not_waited_for()
    {
        using var engine = Engine(Before + "old a shutdown running,new b running running", state: "down");
        Assert.That(Drain(engine).Error, Is.EqualTo("web.1: its node is down; the new task runs on b\n"));
    }

    [Test]
    public void A_replica_that_was_scaled_away_on_a_dead_host_is_not_waited_for()
    {
        using var engine = Engine(Before + "old a remove running", state: "down");
        Assert.That(Drain(engine).Error, Is.EqualTo("web.1: its node is down; not replaced\n"));
    }

    [Test]
    public void A_global_task_has_no_successor()
    {
        using var engine = Engine(Before + "old a shutdown shutdown,other b running starting", slot: 0);
        Assert.That(Drain(engine).Error, Is.EqualTo("web.a: stopped\n"));
    }

    [Test]
    public void A_drain_that_is_undone_fails_and_detach_does_not_look()
    {
        using var engine = Engine(Before + "old a running running", availability: "active");
        Assert.That(Drain(engine, "--detach"), Is.EqualTo(new Cli.Result(0, "a\n", "")));
        Assert.That(Drain(engine), Is.EqualTo(new Cli.Result(1, "a\n", "the drain has not ended: the availability of a was changed to active\n")));
    }

    private static Cli.Result Drain(CannedEngine engine, params string[] more) => new Cli().Run(engine, ["node", "update", "--availability", "drain", .. more, "a"]);

    private static CannedEngine Engine(string looks, string state = "ready", string availability = "drain", int slot = 1)
    {
        var engine = new CannedEngine()
            .On("GET /nodes/a", $$$"""{"ID":"a","Version":{"Index":1},"Spec":{"Availability":"{{{availability}}}"},"Status":{"State":"{{{state}}}"}}""")
            .On("POST /nodes/a/update?version=1", "")
            .On("GET /services/s1?insertDefaults=false", """{"Spec":{"Name":"web"}}""");
        foreach (var (index, look) in looks.Split('|').Index())
        {
            var tasks = look.Split(',').Select(task => task.Split(' ')).Select(task => (Node: task[1], Json: $$$"""
                {"ID":"{{{task[0]}}}","Version":{"Index":{{{index}}}},"ServiceID":"s1","Slot":{{{slot}}},"NodeID":"{{{task[1].Trim('-')}}}",
                "CreatedAt":"{{{(task[0] == "lost" ? 2025 : 2026)}}}-01-01T00:00:00Z",
                "DesiredState":"{{{task[2]}}}","Status":{"State":"{{{task[3]}}}","Err":"{{{task.ElementAtOrDefault(4)}}}"}}
                """)).ToList();
            engine.On("GET " + new Filters().Add("node", "a").AppendTo("/tasks"), $"[{string.Join(',', tasks.Where(task => task.Node == "a").Select(task => task.Json))}]");
            if (index > 0)
            {
                engine.On("GET " + new Filters().Add("service", "s1").AppendTo("/tasks"), $"[{string.Join(',', tasks.Select(task => task.Json))}]");
            }
        }

        return engine;
    }
}
