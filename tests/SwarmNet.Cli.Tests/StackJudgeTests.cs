using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests;

/// <summary>Each test tells what the swarm lists in each second, and checks when and how the deploy ends.</summary>
[TestFixture]
internal sealed class StackJudgeTests
{
    private const string Overdue = "has not passed its first health check, 3 minutes after its retries ran out";
    private const string One = """{"Replicated":{"Replicas":1}}""";

    [TestCase(false, "0: Done 1/1 running")]
    [TestCase(true, "5: Done 1/1 running")]
    public void Only_what_has_changed_is_watched_for_a_while(bool changed, string end) =>
        Assert.That(End(_ => [Service("a"), Task("a", "running")], changed), Is.EqualTo(end));

    [TestCase("""{"Replicated":{"Replicas":0}}""", "0: Done 0/0 no tasks wanted")]
    [TestCase("""{"Global":{}}""", "0: Done 0/0 no node matches")]
    [TestCase(One, "60: Failed 0/1 waiting for tasks of the new specification")]
    public void A_service_without_tasks_ends_too(string mode, string end) => Assert.That(End(_ => [Service("a", mode)]), Is.EqualTo(end));

    [TestCase("complete", "shutdown", "", "0: Done 1/1 complete")]
    [TestCase("failed", "shutdown", "boom", "3: Failed 0/1 failed for good: boom")]
    [TestCase("pending", "running", "no suitable node", "15: Failed 0/1 no suitable node")]
    [TestCase("pending", "running", "waiting for service x to start", "60: Failed 0/1 waiting for service x to start")]
    [TestCase("pending", "running", "waiting for service x to start, but it does not exist", "3: Failed 0/1 waiting for service x to start, but it does not exist")]
    [TestCase("pending", "running", "waiting for the stop of task x of db, which writes /srv", "never")]
    [TestCase("pending", "running", "waiting for task x of db", "15: Failed 0/1 waiting for task x of db")]
    [TestCase("starting", "running", Overdue, $"0: Failed 0/1 {Overdue}")]
    [TestCase("preparing", "running", "", "never")]
    public void A_task_that_stays_as_it_is(string state, string desired, string error, string end) =>
        Assert.That(End(_ => [Service("a"), Task("a", state, desired, error)]), Is.EqualTo(end));

    [TestCase("paused", false, "0: Failed why")]
    [TestCase("rollback_completed", true, "0: Failed update rolled back")]
    [TestCase("rollback_completed", false, "0: Done 1/1 running")]
    [TestCase("updating", true, "never")]
    public void Running_tasks_do_not_hide_how_the_update_stands(string update, bool changed, string end) =>
        Assert.That(End(_ => [Service("a", update: update), Task("a", "running")], changed), Is.EqualTo(end));

    [Test]
    public void An_update_that_was_paused_for_a_task_that_did_its_work_is_done() =>
        Assert.That(End(_ => [Service("a", update: "paused"), Task("a", "complete", "shutdown")]), Is.EqualTo("0: Done 1/1 complete"));

    [Test]
    public void Tasks_that_ended_under_the_same_specification_long_ago_do_not_fail_a_slow_update() => Assert.That(
        End(t => t < 90 ? [Service("a", update: "updating"), Task("a", "shutdown", "shutdown")] : [Service("a"), Task("a", "running", number: 1)]),
        Is.EqualTo("95: Done 1/1 running"));

    [Test]
    public void A_job_has_to_complete() => Assert.That(
        End(t => [Service("a", """{"ReplicatedJob":{"TotalCompletions":1}}"""), Task("a", t < 100 ? "running" : "complete", "complete")]), Is.EqualTo("100: Done 1/1 complete"));

    [Test]
    public void A_job_that_has_completed_with_an_earlier_secret_is_done() => Assert.That(
        End(_ => ["""{ "ServiceStatus": { "CompletedTasks": 1 }, """ + Service("a", """{"ReplicatedJob":{"TotalCompletions":1}}""")[1..]]),
        Is.EqualTo("0: Done 1/1 complete"));

    [TestCase("failed", "35: Failed 0/1 ended 7 times: boom")]
    [TestCase("rejected", "15: Failed 0/1 rejected 3 times: boom")]
    public void A_slot_that_keeps_failing_ends_the_wait_for_those_that_depend_on_it(string state, string end) => Assert.That(
        End(t => [Service("a"), .. Failing("a", t, state), Service("b"), Task("b", "pending", error: "waiting for service a to be healthy")]),
        Is.EqualTo(end + "; Failed 0/1 waiting for service a to be healthy"));

    [Test]
    public void A_glimpse_of_a_crashing_task_that_runs_is_no_progress() => Assert.That(
        End(t => [Service("a"), .. t == 29 ? [Task("a", "running", number: 6)] : Failing("a", t, "failed")]), Does.StartWith("35: Failed"));

    [Test]
    public void Crashes_are_borne_while_the_database_starts() => Assert.That(
        End(t => [Service("db"), Task("db", t < 200 ? "starting" : "running"), Service("a"), .. t < 220 ? Failing("a", t, "failed") : [Task("a", "running", number: 99)]]),
        Is.EqualTo("225: Done 1/1 running; Done 1/1 running"));

    [Test]
    public void A_task_that_lives_no_longer_than_those_before_it_is_not_believed() => Assert.That(
        End(t => [Service("a"), Task("a", "running", number: t / 20), Service("db"), Task("db", t < 30 ? "starting" : "running")]), Does.StartWith("80: Failed 1/1 ended 4 times"));

    [Test]
    public void A_long_migration_is_waited_for() => Assert.That(
        End(t => [Service("a"), Task("a", t < 200 ? "running" : "complete"), Service("b"), t < 201 ? Task("b", "pending", error: "waiting for service a to complete") : Task("b", "running")]),
        Is.EqualTo("206: Done 1/1 complete; Done 1/1 running"));

    [TestCase("complete", "0: Done 1/1 complete")]
    [TestCase("failed", "3: Failed 0/1 failed, and is restarted only after its delay: boom")]
    [TestCase("", "60: Failed 0/1 waiting for its restart delay")]
    public void A_long_restart_delay_is_not_waited_out(string before, string end) => Assert.That(
        End(_ =>
        [
            Service("a"), .. before.Length > 0 ? [Task("a", before, "shutdown", "boom")] : (string[])[],
            Task("a", "ready", "ready", number: 1)
                .Replace("\"Condition\": \"on-failure\"", "\"Delay\": 86400000000000", StringComparison.Ordinal),
        ]),
        Is.EqualTo(end));

    [Test]
    public void A_held_update_is_waited_for_as_long_as_its_job_gets_on([Values] bool fails)
    {
        var held = Service("b", update: "updating").Replace("why", "waiting for service a to complete", StringComparison.Ordinal);
        Assert.That(
            End(t => fails ? [Service("a"), .. Failing("a", t, "failed"), held]
                : [Service("a"), Task("a", t < 200 ? "running" : "complete"), .. t < 201 ? [held]
                    : (string[])[Service("b"), Task("b", "running")]]),
            Is.EqualTo(fails ? "35: Failed 0/1 ended 7 times: boom; Failed update waiting for service a to complete"
                : "206: Done 1/1 complete; Done 1/1 running"));
    }

    [TestCase("failed", "boom", 45)]
    [TestCase("shutdown", "stopped because the network of b has ended", 25)]
    public void A_successor_need_not_outlive_the_time_before_the_deployment(string state, string error, int end) => Assert.That(
        End(
            t => t < 20 ? [Service("a"), Task("a", "running"), Service("b"), Task("b", "preparing")]
                : [Service("a"), Task("a", state, "shutdown", error), Task("a", "running", number: 1), Service("b"), Task("b", "running")],
            changed: false),
        Is.EqualTo($"{end}: Done 1/1 running; Done 1/1 running"));

    [Test]
    public void A_service_on_standby_is_not_waited_for() =>
        Assert.That(End(_ => ["""{ "ServiceStatus": { "Standby": "stopped" }, """ + Service("a")[1..], Task("a", "shutdown", "shutdown")]), Is.EqualTo("0: Done stopped"));

    [Test]
    public void A_service_that_vanishes_has_failed() => Assert.That(End(t => t < 2 ? [Service("a")] : []), Is.EqualTo("2: Failed was removed meanwhile"));

    internal static string Service(string name, string mode = One, string update = "") => $$"""
        { "ID": "{{name}}", "Spec": { "Name": "{{name}}", "Mode": {{mode}}, "TaskTemplate": { "RestartPolicy": { "Condition": "on-failure" } } },
          "UpdateStatus": { "State": "{{update}}", "Message": "why" } }
        """;

    internal static string Task(string service, string state, string desired = "running", string error = "", int number = 0) => $$"""
        { "ID": "{{service}}{{number}}", "ServiceID": "{{service}}", "Slot": 1, "NodeID": "n1", "DesiredState": "{{desired}}", "Spec": { "RestartPolicy": { "Condition": "on-failure" } },
          "Status": { "State": "{{state}}", "Err": "{{error}}", "Timestamp": "1969-01-01T00:00:00Z" } }
        """;

    private static string[] Failing(string service, int second, string state) =>
        [Task(service, state, "shutdown", "boom", second / 5), Task(service, "ready", "ready", number: (second / 5) + 1)];

    private static string End(Func<int, string[]> swarm, bool changed = true)
    {
        var ids = List<EngineService>(0, tasks: false).ConvertAll(service => service.ID);
        var judge = new StackJudge(ids, changed ? ids : []);
        for (var second = 0; second < 300; second++)
        {
            var verdicts = judge.Step(
                List<EngineService>(second, tasks: false), List<TaskResponse>(second, tasks: true), DateTimeOffset.UnixEpoch.AddSeconds(second));
            if (StackJudge.IsOver(verdicts))
            {
                return $"{second}: {string.Join("; ", verdicts.Select(verdict => $"{verdict.Standing} {verdict.Text}"))}";
            }
        }

        return "never";

        List<T> List<T>(int second, bool tasks) =>
            [.. swarm(second).Select(Json.Parse).Where(item => item.At("ServiceID").Exists == tasks).Select(item => item.Read<T>())];
    }
}
