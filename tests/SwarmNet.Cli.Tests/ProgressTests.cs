using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests;

/// <summary>The lines that show how a service converges, on a terminal and elsewhere.</summary>
[TestFixture]
internal sealed class ProgressTests
{
    private const string TasksPath = "GET /tasks?filters=%7B%22_up-to-date%22%3A%7B%22true%22%3Atrue%7D%2C%22service%22%3A%7B%22sid%22%3Atrue%7D%7D";

    [Test]
    public void A_replicated_service_off_a_terminal()
    {
        using var engine = Engine("""{"Replicated":{"Replicas":2}}""");
        engine.On(TasksPath, "[]").On(TasksPath, $"[{Task(1, "pending")},{Task(2, "running")}]").On(TasksPath, $"[{Task(1, "running")},{Task(2, "running")}]");

        var result = new Cli(time: new SteppingTime()).Run(engine, "service", "scale", "web=2");

        Assert.That(result.Out, Is.EqualTo("""
            web scaled to 2
            overall progress: 0 out of 2 tasks
            1/2:  
            2/2:  
            overall progress: 1 out of 2 tasks
            overall progress: 2 out of 2 tasks
            verify: Waiting 1 seconds to verify that tasks are stable...
            verify: Service web converged

            """.Replace("\r", "", StringComparison.Ordinal)));
    }

    [Test]
    public void A_replicated_service_on_a_terminal()
    {
        using var engine = Engine("""{"Replicated":{"Replicas":1}}""");
        engine.On(TasksPath, $"[{Task(1, "pending")}]").On(TasksPath, $"[{Task(1, "running")}]");

        var result = new Cli(time: new SteppingTime(), terminal: true).Run(engine, "service", "scale", "web=1");

        const string Up1 = "\e[1A\e[2K\r", Up2 = "\e[2A\e[2K\r";
        var pending = $"1/1: pending   [{new string('=', 16)}>{new string(' ', 34)}] \r\e[1B";
        var running = $"1/1: running   [{new string('=', 50)}>] \r\e[1B";
        Assert.That(result.Out, Is.EqualTo(
            "web scaled to 1\n"
            + $"\n{Up1}overall progress: 0 out of 1 tasks \r\e[1B"
            + $"\n{Up1}1/1:   \r\e[1B"
            + $"{Up1}{pending}{Up2}overall progress: 0 out of 1 tasks \r\e[2B"
            + $"{Up1}{running}{Up2}overall progress: 1 out of 1 tasks \r\e[2B"
            + $"\n{Up1}verify: Waiting 1 seconds to verify that tasks are stable... \r\e[1B"
            + $"{Up1}verify: Service web converged \r\e[1B"));
    }

    [Test]
    public void A_failed_task_shows_its_error_and_a_paused_update_ends_with_it()
    {
        using var engine = Engine("""{"Replicated":{"Replicas":1}}""", then: """{"State":"paused","Message":"update paused due to failure of task t1"}""");
        engine.On(TasksPath, $"[{Task(1, "failed", "starting container failed: no such file")}]");

        var result = new Cli(time: new SteppingTime()).Run(engine, "service", "scale", "web=1");

        Assert.That(result.Out, Does.Contain("1/1: starting container failed: no such file\n"));
        Assert.That(result.Error, Is.EqualTo("web: service update paused: update paused due to failure of task t1\n"));
        Assert.That(result.ExitCode, Is.EqualTo(1));
    }

    [Test]
    public void A_crash_loop_is_shown_and_explained_and_only_docker_waits_it_out([Values] bool isDocker)
    {
        using var engine = Engine("""{"Replicated":{"Replicas":1}}""").On(
            "GET /swarmnet/why/web?type=service",
            """{"Reasons":[{"Subject":"web.1","Text":"exit 3","Lines":["no db"],"Cure":"fix it"}]}""");
        for (var n = 1; n <= 5; n++)
        {
            engine.On(TasksPath, $$"""
                [{"ID":"t{{n}}","Slot":1,"NodeID":"n1","DesiredState":"ready","Status":{"State":"ready"} },
                 {"ID":"t{{n - 1}}","Slot":1,"NodeID":"n1","DesiredState":"shutdown","Status":{"State":"failed","Err":"exit 3"} }]
                """);
        }

        engine.On(TasksPath, $"[{Task(1, "running")}]");
        var result = new Cli("swarm", new SteppingTime()) { IsDocker = isDocker }.Run(engine, "service", "update", "--force", "web");

        Assert.That(result.Out, Does.Contain("1/1: ended once: exit 3\n").And.Contain("1/1: ended 3 times: exit 3\n"));
        Assert.That(result.ExitCode, Is.EqualTo(isDocker ? 0 : 1));
        Assert.That(result.Error, isDocker ? Is.Empty : Does.StartWith(
            "service web did not converge: ended 3 times: exit 3\n  web.1: exit 3\n    | no db\n    -> fix it\n"));
    }

    [TestCase("running", "running", false)]
    [TestCase("shutdown", "running", false)]
    [TestCase("shutdown", "shutdown", false)]
    [TestCase("shutdown", "failed", true)]
    public void A_task_that_gives_way_to_its_successor_has_not_crashed(string desired, string state, bool isCrash)
    {
        var slot = new SlotTracker();
        slot.Observe([Replica(1, "running", "running")]);
        slot.Observe([Replica(1, desired, state), Replica(2, "ready", "preparing")]);

        Assert.That((slot.Current?.ID, slot.Ends), Is.EqualTo(("t2", isCrash ? 1 : 0)));

        static TaskResponse Replica(int n, string desired, string state) => Json.Parse(
            $$"""{"ID":"t{{n}}","CreatedAt":"2026-01-0{{n}}T00:00:00Z","DesiredState":"{{desired}}","Status":{"State":"{{state}}"} }""")
            .Read<TaskResponse>();
    }

    [TestCase("shutdown", "failed", 1)]
    [TestCase("shutdown", "shutdown", 0)]
    [TestCase("running", "pending", 0)]
    public void Only_a_failure_ends_the_wait_for_a_task_that_is_not_replaced(string desired, string state, int exitCode)
    {
        using var engine = Engine("""{"Replicated":{"Replicas":1}}""");
        var stuck = $$"""[{"ID":"t0","Slot":1,"NodeID":"n1","DesiredState":"{{desired}}","Status":{"State":"{{state}}","Err":"boom"} }]""";
        engine.On(TasksPath, stuck).On(TasksPath, stuck).On(TasksPath, stuck).On(TasksPath, $"[{Task(1, "running")}]");

        var result = new Cli(time: new SteppingTime()).Run(engine, "service", "update", "--force", "web");

        Assert.That(result.ExitCode, Is.EqualTo(exitCode));
        Assert.That(result.Error, exitCode == 0 ? Is.Empty : Does.StartWith("service web did not converge: failed for good: boom\n"));
    }

    [Test]
    public void An_update_that_was_rolled_back_fails_except_under_the_name_docker(
        [Values("update --force web", "scale web=1", "rollback web")] string command, [Values] bool isDocker)
    {
        using var engine =
            Engine("""{"Replicated":{"Replicas":1}}""", then: """{"State":"rollback_completed","Message":"rollback completed"}""")
            .On("POST /services/sid/update?rollback=previous&version=7", "{}").On(TasksPath, $"[{Task(1, "running")}]");

        var result = new Cli("swarm", new SteppingTime()) { IsDocker = isDocker }.Run(engine, ["service", .. command.Split(' ')]);

        Assert.That(result.ExitCode, Is.EqualTo(isDocker || command == "rollback web" ? 0 : 1));
        Assert.That(result.Error, result.ExitCode == 0 ? Is.Empty : Does.Contain("service web did not converge: update rolled back"));
        Assert.That(result.Error, Does.Not.Contain("goes on"));
    }

    [Test]
    public void A_task_that_has_ended_as_it_is_meant_to_ends_the_wait()
    {
        using var engine = Engine("""{"Replicated":{"Replicas":1}}""").On(TasksPath, $"[{Task(1, "complete")}]");
        Assert.That(
            new Cli("swarm", new SteppingTime()).Run(engine, "service", "scale", "web=1").Out, Does.EndWith("Service web converged\n"));
    }

    [Test]
    public void A_job_is_complete_when_all_its_tasks_are()
    {
        using var engine = Engine("""{"ReplicatedJob":{"MaxConcurrent":2,"TotalCompletions":2}}""");
        engine.On(TasksPath, $"[{Task(0, "running")},{Task(1, "complete")}]").On(TasksPath, $"[{Task(0, "complete")},{Task(1, "complete")}]");

        var result = new Cli(time: new SteppingTime()).Run(engine, "service", "scale", "web=2");

        Assert.That(result.Out, Is.EqualTo(
            "web scaled to 2\nactive tasks: 0 out of 2 tasks\n1/2:  \n2/2:  \nactive tasks: 1 out of 1 tasks\nactive tasks: 0 out of 0 tasks\njob complete\n"));
    }

    [Test]
    public void Detached_and_quiet_show_nothing()
    {
        using var engine = Engine("""{"Replicated":{"Replicas":1}}""");
        engine.On(TasksPath, $"[{Task(1, "running")}]");

        Assert.That(new Cli(time: new SteppingTime()).Run(engine, "service", "scale", "-d", "web=1").Out, Is.EqualTo("web scaled to 1\n"));
        Assert.That(new Cli(time: new SteppingTime()).Run(engine, "service", "update", "--quiet", "--force", "web").Out, Is.EqualTo("web\n"));
    }

    /// <summary>A service whose update is watched for one and a half seconds of a clock that goes one second at each look.</summary>
    private static CannedEngine Engine(string mode, string? then = null)
    {
        string Service(string status) =>
            $$"""
            {"ID":"sid","Version":{"Index":7},"Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox"} },"Mode":{{mode}},
             "UpdateConfig":{"Monitor":1500000000} },"JobStatus":{"JobIteration":{"Index":3} }{{status}}}
            """;
        var engine = new CannedEngine()
            .On("GET /services/web?insertDefaults=false", Service(""))
            .On("POST /services/sid/update?version=7", "{}")
            .On("POST /services/sid/update?registryAuthFrom=spec&version=7", "{}")
            .On("GET /nodes", """[{"ID":"n1","Status":{"State":"ready"}}]""");
        if (then is not null)
        {
            engine.On("GET /services/web?insertDefaults=false", Service("")).On("GET /services/web?insertDefaults=false", Service($",\"UpdateStatus\":{then}"));
        }

        return engine;
    }

    private sealed class SteppingTime : TimeProvider
    {
        private long _seconds;
        private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => ++_seconds;

        public override DateTimeOffset GetUtcNow() => _now += TimeSpan.FromSeconds(10);
    }

    private static string Task(int slot, string state, string error = "")
    {
        var desired = state is "complete" ? "complete" : "running";
        return $$"""
            {"ID":"t{{slot}}","Slot":{{slot}},"NodeID":"n1","DesiredState":"{{desired}}","Status":{"State":"{{state}}","Err":"{{error}}"},"JobIteration":{"Index":3} }
            """;
    }
}
