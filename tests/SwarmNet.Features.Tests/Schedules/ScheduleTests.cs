using SwarmNet.EngineApi.Access;
using SwarmNet.Features.Schedules;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Tests.Schedules;

/// <summary>The clock begins at 12:00:00 UTC, and the jobs are due at every full hour.</summary>
[TestFixture]
internal sealed class ScheduleTests
{
    private SimCluster _cluster = null!;
    private DateTimeOffset _noon;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNodes(2);
        _noon = _cluster.Now;
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void A_job_runs_when_it_is_due_and_not_when_it_is_created_or_updated()
    {
        var job = Hourly(Specs.Job("job", 2, 3));
        Assert.That(job.Stored.UpdateStatus.State, Is.EqualTo(State.UpdateCompleted), "what ends the wait of Docker's client");
        job.Update(spec => spec.Task.Container.Image = "busybox:2");
        GoTo(hours: 1, seconds: -3);
        Assert.That((job.Tasks.Count, job.Counts), Is.EqualTo((0, new ServiceTaskCounts(0, 0, 0) { Standby = "scheduled" })));

        _cluster.Advance(TimeSpan.FromSeconds(3));
        Assert.That(Runs(job), Is.EqualTo("complete"));
        Assert.That(job.Stored.Runs.Past[0].StartedAt.ToDateTimeOffset(), Is.EqualTo(_noon.AddHours(1)));
        job.Update(spec => spec.ReplicatedJob.TotalCompletions = 5);
        job.RollBack();
        Assert.That(job.Tasks.Select(task => (task.Status.State, task.Spec.Container.Image)), Is.EqualTo(Enumerable.Repeat((TaskState.Complete, "busybox:2"), 3)));
        Assert.That(job.Why.Reasons.Single().Text, Is.EqualTo("runs by the schedule @hourly (UTC), next in 59 min"));
    }

    [Test]
    public void An_election_at_any_step_neither_repeats_nor_loses_a_run([Range(0, 12)] int tick)
    {
        var job = Hourly(Specs.Job("job", 1, 2));
        GoTo(hours: 1, seconds: -2.2);
        _cluster.Advance(tick * TimeSpan.FromMilliseconds(100));
        _cluster.Elect();
        _cluster.Advance(TimeSpan.FromSeconds(2));
        _cluster.Elect();
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That((Runs(job), job.Tasks.Count), Is.EqualTo(("complete", 2)));
    }

    [TestCase(1, 59, "complete")]
    [TestCase(1, 61, "missed")]
    [TestCase(5, 30, "missed×4 complete")]
    [TestCase(5, 1800, "missed×5")]
    [TestCase(24 * 1000, 1800, "missed×10000")]
    public void Runs_that_had_no_leader_are_told_and_not_made_up_for(int hours, int seconds, string runs)
    {
        var job = Hourly(Specs.Job("job", 1, 1));
        GoTo(hours, seconds, isElected: true);
        Assert.That(Runs(job), Is.EqualTo(runs));
        Assert.That(job.Stored.Runs.NextAt.ToDateTimeOffset(), Is.EqualTo(_noon.AddHours(hours + 1)));
        Assert.That(job.Why.IsHealthy, Is.EqualTo(runs.EndsWith("complete", StringComparison.Ordinal)));
        Assert.That(job.Why.Reasons.Any(reason => reason.Text.Contains(" missed, ", StringComparison.Ordinal)), Is.EqualTo(runs != "complete"));
    }

    [Test]
    public void An_interval_keeps_its_beat_through_a_jump_of_the_clock()
    {
        var job = Hourly(Specs.Job("job", 1, 1), (Schedule.Label, "@every 10s"));
        GoTo(hours: 0, seconds: 95);
        Assert.That((Runs(job), job.Stored.Runs.NextAt.ToDateTimeOffset()), Is.EqualTo(("missed×8 complete", _noon.AddSeconds(100))));
    }

    [TestCase(-10, 2, Description = "a leader whose clock is behind")]
    [TestCase(-3 * 86_400, 2 - 73, Description = "the clock had been wrong")]
    public void A_clock_that_goes_back_repeats_no_run(int seconds, int nextHours)
    {
        var job = Hourly(Specs.Job("job", 1, 1));
        GoTo(hours: 1);
        var service = job.Stored.Clone();
        new RunKeeper(_cluster.View, service, _noon.AddHours(1).AddSeconds(seconds - 1)).Advance();
        Assert.That((service.Runs.Running, service.Runs.NextAt.ToDateTimeOffset()), Is.EqualTo(((JobRun?)null, _noon.AddHours(nextHours))));
    }

    [TestCase("skip", "running skipped×2", "complete skipped×2")]
    [TestCase("queue", "running waiting skipped", "complete complete skipped")]
    [TestCase("replace", "cancelled waiting skipped", "cancelled complete skipped")]
    public void A_run_that_is_due_while_another_runs(string overlap, string meanwhile, string atLast)
    {
        var job = Hourly(Specs.Job("job", 1, 1), (Schedule.OverlapLabel, overlap));
        _cluster.AfterStep = () => Assert.That(job.Tasks.Count(task => task.Status.State <= TaskState.Running), Is.LessThanOrEqualTo(1));
        SetSpeed(0);
        GoTo(hours: 1);
        GoTo(hours: 2, isElected: true);
        GoTo(hours: 3);
        Assert.That(Runs(job), Is.EqualTo(meanwhile));

        SetSpeed(1);
        _cluster.Advance(TimeSpan.FromSeconds(3));
        Assert.That(Runs(job), Is.EqualTo(atLast));
    }

    [Test]
    public void The_tasks_of_the_last_runs_stay_whatever_the_history_limit()
    {
        _cluster.KeepHistory(1);
        var job = Hourly(Specs.Job("job", 1, 1), (Schedule.KeepLabel, "3"));
        for (var hour = 1; hour <= 52; hour++)
        {
            GoTo(hour);
        }

        Assert.That(job.Tasks.Select(task => task.JobIteration.Index), Is.EquivalentTo(new[] { 50, 51, 52 }));
        Assert.That(job.Stored.Runs.Past, Has.Count.EqualTo(50));
        job.Update(spec => spec.Annotations.Labels[Schedule.KeepLabel] = "1");
        Assert.That(job.Tasks.Single().JobIteration.Index, Is.EqualTo(52));
    }

    [Test]
    public void A_run_fails_when_its_restarts_are_used_up_and_the_next_has_its_own()
    {
        var spec = Specs.Job("job", 1, 1);
        spec.Task.Restart = new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnFailure, MaxAttempts = 2, Delay = new() };
        var job = Hourly(spec);
        _cluster.Nodes.ForEach(node => node.Fails = _ => true);
        GoTo(hours: 1);
        GoTo(hours: 2);
        Assert.That((Runs(job), job.Tasks.Count, job.Why.IsHealthy), Is.EqualTo(("failed failed", 6, false)));
        Assert.That(job.Why.Reasons.Select(reason => reason.Text), Has.One.EqualTo("run 2 failed: 0 of 1 tasks completed"));
    }

    [Test]
    public async Task A_forced_update_is_a_run_by_hand_and_nothing_to_roll_back()
    {
        var job = Hourly(Specs.Job("job", 1, 1));
        job.Update(spec => spec.Task.Container.Image = "busybox:2");
        Assert.That((await job.ForecastAsync(spec => spec.Task.Container.Image = "busybox:3")).Start, Is.Zero);
        Assert.That((await job.ForecastAsync(Force)).Start, Is.EqualTo(1));
        SetSpeed(0);
        job.Update(Force, OperateRules.Admit);
        Assert.That(job.Stored.UpdateStatus, Is.Null, "Docker's client waits for the run");
        Assert.That(() => job.Update(Force), Throws.InstanceOf<ControlException>().With.Message.Contains("run 1 is under way"));
        Assert.That(() => job.Update(spec => spec.Annotations.Labels[Schedule.Label] = "@daily", OperateRules.Admit), Throws.InstanceOf<ControlException>());

        job.RollBack();
        Assert.That((Runs(job), job.Stored.Spec.Task.Container.Image), Is.EqualTo(("running", "busybox")));
        SetSpeed(1);
        job.RollBack();
        Assert.That((Runs(job), job.Stored.Runs.Past[0].ByHand, job.Stored.Runs.NextAt.ToDateTimeOffset()), Is.EqualTo(("complete", true, _noon.AddHours(1))));
    }

    [Test]
    public void A_global_run_waits_for_nodes_after_an_election_and_takes_none_that_join_later()
    {
        var spec = Specs.Global("job");
        spec.GlobalJob = new GlobalJob();
        var job = Hourly(spec);
        _cluster.UpdateNode(_cluster.Nodes[0].Id, node => node.Status.State = NodeState.Unknown);
        GoTo(hours: 1);
        Assert.That(Runs(job), Is.EqualTo("running"));
        _cluster.UpdateNode(_cluster.Nodes[0].Id, node => node.Status.State = NodeState.Ready);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        _cluster.AddNode();
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That((Runs(job), job.Tasks.Count), Is.EqualTo(("complete", 2)));
    }

    [Test]
    public void A_job_does_not_run_by_losing_its_schedule()
    {
        var job = Hourly(Specs.Job("job", 1, 1));
        job.Update(spec => spec.Annotations.Labels.Clear());
        GoTo(hours: 1);
        Assert.That(job.Tasks, Is.Empty);
        job.Update(_ => { });
        Assert.That((job.Counts.Completed, job.Stored.Runs), Is.EqualTo((1, (JobRuns?)null)));
    }

    [Test]
    public void A_leader_that_lacks_the_time_zone_says_so()
    {
        var job = Hourly(Specs.Job("job", 1, 1));
        _cluster.UpdateService(job.Id, spec => spec.Annotations.Labels[Timetable.ZoneLabel] = "Europe/Atlantis");
        GoTo(hours: 1);
        Assert.That((job.Tasks.Count, job.Why.IsHealthy), Is.EqualTo((0, false)));
        Assert.That(job.Why.Reasons[0].Text, Does.Contain("install tzdata"));
    }

    [Test]
    public void The_labels_of_swarm_cronjob_make_a_job_of_a_service([Values] bool isGlobal)
    {
        var job = new SimService(_cluster, Cronjob(isGlobal ? Specs.Global("job") : Specs.Replicated("job", 0)));
        Assert.That(job.Tasks, Is.Empty);
        GoTo(hours: 1);
        Assert.That((Runs(job), job.Tasks.Count), Is.EqualTo(("complete", isGlobal ? 2 : 3)));

        // Without skip-running the next run takes the place of one that is under way.
        SetSpeed(0);
        job.Update(Force);
        Assert.That(job.Stored.UpdateStatus.State, Is.EqualTo(State.UpdateCompleted), "Docker's client would wait for tasks that keep running");
        GoTo(hours: 2);
        job.Update(spec => spec.Annotations.Labels[CronjobLabels.SkipRunning] = "true");
        SetSpeed(1);
        job.Update(spec => spec.Annotations.Labels[CronjobLabels.Enable] = "false");
        GoTo(hours: 3);
        Assert.That(Runs(job), Is.EqualTo("complete cancelled complete"));

        job.Update(spec =>
        {
            spec.Annotations.Labels.Clear();
            spec.Replicated?.Replicas = 2;
        });
        _cluster.Advance(TimeSpan.FromSeconds(3));
        Assert.That((job.Stored.JobStatus, job.Tasks.Count, _cluster.Running(job.Id).Count()), Is.EqualTo(((JobStatus?)null, 2, 2)));
    }

    [Test]
    public void With_skip_running_they_skip_and_with_replicas_it_also_runs_at_once()
    {
        var spec = Cronjob(Specs.Replicated("job", 1));
        spec.Annotations.Labels[CronjobLabels.SkipRunning] = "1";
        SetSpeed(0);
        var job = new SimService(_cluster, spec);
        GoTo(hours: 1);
        Assert.That(Runs(job), Is.EqualTo("running skipped"));
    }

    [Test]
    public void A_service_that_is_always_restarted_is_left_alone_and_told_so()
    {
        var spec = Cronjob(Specs.Replicated("web", 1));
        spec.Task.Restart = null;
        var web = new SimService(_cluster, spec);
        Assert.That((web.Stored.Runs, web.Counts.Running), Is.EqualTo(((JobRuns?)null, 1)));
        Assert.That(web.Why.Reasons.Single().Text, Does.Contain("is not followed"));
    }

    private static ServiceSpec Cronjob(ServiceSpec spec)
    {
        spec.Task.Restart = new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnNone };
        spec.Annotations.Labels.Add(new Dictionary<string, string> { [CronjobLabels.Enable] = "true", [CronjobLabels.Schedule] = "0 0 * * * *", [CronjobLabels.Replicas] = "3" });
        return spec;
    }

    private static void Force(ServiceSpec spec) => spec.Task.ForceUpdate++;

    private static string Runs(SimService job) =>
        string.Join(' ', ListedRun.Of(job.Stored).Where(listed => listed.State != "planned").Select(listed => listed.State + (listed.Run.More > 0 ? $"×{listed.Run.More + 1}" : "")));

    private SimService Hourly(ServiceSpec spec, params (string Name, string Value)[] labels)
    {
        spec.Annotations.Labels[Schedule.Label] = "@hourly";
        Array.ForEach(labels, label => spec.Annotations.Labels[label.Name] = label.Value);
        return new SimService(_cluster, spec);
    }

    private void SetSpeed(double speed) => _cluster.Nodes.ForEach(node => node.Speed = speed);

    /// <summary>The clock jumps to so long after noon; then two seconds pass.</summary>
    private void GoTo(int hours, double seconds = 0, bool isElected = false)
    {
        ((ManualTime)_cluster.Store.Time).Now = _noon.AddHours(hours).AddSeconds(seconds);
        if (isElected)
        {
            _cluster.Elect();
        }

        _cluster.Advance(TimeSpan.FromSeconds(2));
    }
}
