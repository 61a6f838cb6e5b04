using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Manager.Tests.Orchestrators;

[TestFixture]
public sealed class UpdateTests
{
    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNode("n1");
        _cluster.AddNode("n2");
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void Creating_and_scaling_show_no_update_status()
    {
        var id = Running(3, new UpdateConfig());
        _cluster.UpdateService(id, spec => spec.Replicated.Replicas = 5);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That(_cluster.Running(id).Count(), Is.EqualTo(5));
        Assert.That(Status(id), Is.Null);
        Assert.That(_cluster.View.TasksOfService(id).Count, Is.EqualTo(5), "nothing was replaced");
    }

    [TestCase(1UL, 5)]
    [TestCase(2UL, 5)]
    [TestCase(1UL, 1)]
    [TestCase(2UL, 0)]
    public void Stop_first_replaces_so_many_slots_at_a_time_however_little_history_is_kept(ulong parallelism, long history)
    {
        _cluster.KeepHistory(history);
        var id = Running(4, new UpdateConfig { Parallelism = parallelism });
        var fewest = int.MaxValue;
        SetImage(id, "busybox:2");
        _cluster.AdvanceUntil(
            () =>
            {
                fewest = Math.Min(fewest, _cluster.Running(id).Count());
                return Status(id)?.State == State.UpdateCompleted;
            },
            TimeSpan.FromMinutes(1),
            "the update is complete");

        Assert.That(fewest, Is.EqualTo(4 - (int)parallelism));
        Assert.That(_cluster.Running(id).Select(task => task.Spec.Container.Image), Is.EqualTo(Enumerable.Repeat("busybox:2", 4)));
        Assert.That(Status(id)!.Message, Is.EqualTo("update completed"));
        Assert.That(Status(id)!.CompletedAt.ToDateTimeOffset() - Status(id)!.StartedAt.ToDateTimeOffset(), Is.GreaterThan(TimeSpan.FromSeconds(5)), "it watches on");
    }

    [Test]
    public void All_at_once_when_parallelism_is_zero()
    {
        var id = Running(4, new UpdateConfig { Parallelism = 0 });
        SetImage(id, "busybox:2");
        _cluster.AdvanceUntil(() => !_cluster.Running(id).Any(), TimeSpan.FromSeconds(1), "all have been stopped");
        _cluster.AdvanceUntil(() => _cluster.Running(id).Count() == 4, TimeSpan.FromSeconds(2), "all run again");
    }

    [Test]
    public void The_delay_comes_between_slots()
    {
        var id = Running(2, new UpdateConfig { Parallelism = 1, Delay = TimeSpan.FromSeconds(20).ToDuration() });
        SetImage(id, "busybox:2");
        _cluster.Advance(TimeSpan.FromSeconds(15));
        Assert.That(_cluster.Running(id).Count(task => task.Spec.Container.Image == "busybox:2"), Is.EqualTo(1));
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.That(_cluster.Running(id).Count(task => task.Spec.Container.Image == "busybox:2"), Is.EqualTo(2));
    }

    [Test]
    public void Start_first_never_runs_fewer_than_wanted()
    {
        var id = Running(3, new UpdateConfig { Parallelism = 1, Order = UpdateConfig.Types.UpdateOrder.StartFirst });
        SetImage(id, "busybox:2");
        var fewest = int.MaxValue;
        _cluster.AdvanceUntil(
            () =>
            {
                var running = _cluster.View.TasksOfService(id).Count(task => task.Status.State == TaskState.Running);
                fewest = Math.Min(fewest, running);
                return Status(id)?.State == State.UpdateCompleted;
            },
            TimeSpan.FromMinutes(1),
            "the update is complete");
        Assert.That(fewest, Is.EqualTo(3));
        Assert.That(_cluster.Running(id).Count(task => task.Spec.Container.Image == "busybox:2"), Is.EqualTo(3));
    }

    [Test]
    public void A_failing_update_pauses_with_the_tasks_id_and_any_update_lifts_it()
    {
        var id = Running(3, new UpdateConfig { Parallelism = 1 });
        FailImage("busybox:bad", TaskState.Preparing);
        SetImage(id, "busybox:bad");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdatePaused, TimeSpan.FromSeconds(20), "the update is paused");
        var failed = _cluster.View.TasksOfService(id).Where(task => task.Spec.Container.Image == "busybox:bad").OrderBy(task => task.Id).First();
        Assert.That(Status(id)!.Message, Is.EqualTo($"update paused due to failure or early termination of task {failed.Id}"));

        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.That(_cluster.Running(id).Count(), Is.EqualTo(2), "the others are left alone");
        SetImage(id, "busybox:3");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateCompleted, TimeSpan.FromMinutes(1), "the next update completes");
        Assert.That(_cluster.Running(id).Count(), Is.EqualTo(3));
    }

    [Test]
    public void A_failing_update_rolls_back_when_told_to()
    {
        var id = Running(3, new UpdateConfig { Parallelism = 1, FailureAction = UpdateConfig.Types.FailureAction.Rollback });
        FailImage("busybox:bad");
        SetImage(id, "busybox:bad");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateRollbackStarted, TimeSpan.FromSeconds(20), "the rollback has begun");
        Assert.That(Status(id)!.Message, Does.Match("^update rolled back due to failure or early termination of task t[0-9]+$"));
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateRollbackCompleted, TimeSpan.FromMinutes(1), "the rollback is complete");

        Assert.That(Status(id)!.Message, Is.EqualTo("rollback completed"));
        Assert.That(_cluster.Running(id).Select(task => task.Spec.Container.Image), Is.EqualTo(Enumerable.Repeat("busybox", 3)));
        Assert.That(_cluster.View.Services.Get(id)!.PreviousSpec, Is.Null);
    }

    [Test]
    public void A_failing_update_does_not_roll_back_to_what_the_swarm_allows_no_more()
    {
        var id = Running(1, new UpdateConfig { FailureAction = UpdateConfig.Types.FailureAction.Rollback });
        FailImage("busybox:bad");
        _cluster.UpdateService(id, spec => spec.Task.Container.Labels[HostAccess.PrivilegedLabel] = "true");
        _cluster.UpdateService(id, spec => spec.Task.Container = new ContainerSpec { Image = "busybox:bad" });
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdatePaused, TimeSpan.FromSeconds(20), "the update is paused");
        Assert.That(Status(id)!.Message, Does.Contain("not rolled back").And.Contain("--allow-privileged"));
    }

    [Test]
    public void A_rollback_has_settings_of_its_own()
    {
        var id = Running(3, new UpdateConfig { FailureAction = UpdateConfig.Types.FailureAction.Rollback, Parallelism = 0 });
        _cluster.UpdateService(id, spec => spec.Rollback = new UpdateConfig
        {
            Parallelism = 1,
            Order = UpdateConfig.Types.UpdateOrder.StartFirst,
            Delay = Duration.FromTimeSpan(TimeSpan.FromSeconds(20)),
            Monitor = Duration.FromTimeSpan(TimeSpan.FromSeconds(60)),
        });

        // One of the three fails; the others run until they are replaced.
        var failures = 0;
        _cluster.Nodes.ForEach(node => node.Fails = task => task.Spec.Container.Image == "busybox:bad" && task.Status.State == TaskState.Running && failures++ == 0);
        SetImage(id, "busybox:bad");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateRollbackStarted, TimeSpan.FromSeconds(20), "the rollback has begun");
        var start = _cluster.View.Services.Get(id)!.Meta.UpdatedAt.ToDateTimeOffset();
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateRollbackCompleted, TimeSpan.FromMinutes(5), "the rollback is complete");

        Assert.That(Status(id)!.CompletedAt.ToDateTimeOffset() - start, Is.GreaterThanOrEqualTo(TimeSpan.FromSeconds(20 + 60)), "the delay, and the time to watch");
    }

    [Test]
    public void A_failing_update_goes_on_when_told_to()
    {
        var id = Running(3, new UpdateConfig { Parallelism = 1, FailureAction = UpdateConfig.Types.FailureAction.Continue });
        FailImage("busybox:bad");
        SetImage(id, "busybox:bad");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateCompleted, TimeSpan.FromMinutes(1), "the update is complete");
        Assert.That(_cluster.Running(id).Any(task => task.Spec.Container.Image == "busybox"), Is.False);
    }

    [TestCase(0)]
    [TestCase(5)]
    public void Failures_are_added_up_however_little_history_is_kept(long history)
    {
        _cluster.KeepHistory(history);
        var id = Running(10, new UpdateConfig { Parallelism = 1, MaxFailureRatio = 0.25f, Delay = TimeSpan.FromSeconds(2).ToDuration() });
        HashSet<ulong> failed = [];
        _cluster.Nodes.ForEach(node => node.Fails = task =>
            task.Spec.Container.Image == "busybox:2" && task.Status.State == TaskState.Running && _cluster.Now - task.StateTime() > TimeSpan.FromSeconds(1)
            && failed.Add(task.Slot));
        SetImage(id, "busybox:2");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdatePaused, TimeSpan.FromMinutes(1), "the update is paused");
        Assert.That(failed, Has.Count.EqualTo(3));
    }

    [Test]
    public void A_failed_slot_counts_once_when_the_new_task_starts_first()
    {
        // One of four is more than a fifth.
        var id = Running(4, new UpdateConfig { Parallelism = 1, Order = UpdateConfig.Types.UpdateOrder.StartFirst, MaxFailureRatio = 0.2f });
        FailImage("busybox:bad", TaskState.Preparing);
        SetImage(id, "busybox:bad");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdatePaused, TimeSpan.FromMinutes(1), "the update is paused");
        Assert.That(_cluster.View.TasksOfService(id).Where(task => task.Spec.Container.Image == "busybox:bad").Select(task => task.Slot).Distinct().Count(), Is.EqualTo(1));
    }

    [Test]
    public void Of_three_hundred_slots_that_stop_first_none_has_an_old_and_a_new_task_at_a_time()
    {
        var id = Running(300, new UpdateConfig { Parallelism = 0 });

        // Some take longer to stop than others to start.
        _cluster.Nodes.ForEach(node => node.Speed = 0.2);
        SetImage(id, "busybox:2");
        _cluster.AdvanceUntil(
            () =>
            {
                var running = _cluster.View.TasksOfService(id).Where(task => task.Status.State == TaskState.Running).Select(task => task.Slot).ToList();
                Assert.That(running, Is.Unique);
                return Status(id)?.State == State.UpdateCompleted;
            },
            TimeSpan.FromMinutes(1),
            "the update is complete");
        Assert.That(_cluster.Running(id).Count(task => task.Spec.Container.Image == "busybox:2"), Is.EqualTo(300));
    }

    [Test]
    public void All_of_a_hundred_and_fifty_tasks_of_a_job_that_fail_together_are_repeated()
    {
        var hasFailed = false;
        _cluster.Nodes.ForEach(node => node.Fails = task => !hasFailed && task.Status.State == TaskState.Running);
        var id = _cluster.AddService(Specs.Job("job", concurrent: 150, total: 150));
        _cluster.AdvanceUntil(() => _cluster.View.TasksOfService(id).Count(task => task.Status.State == TaskState.Failed) == 150, TimeSpan.FromMinutes(1), "all have failed");
        hasFailed = true;
        _cluster.AdvanceUntil(() => _cluster.View.TasksOfService(id).Count(task => task.Status.State == TaskState.Complete) == 150, TimeSpan.FromMinutes(1), "all are complete");
    }

    [Test]
    public void A_tolerated_share_of_failures_does_not_stop_it()
    {
        var id = Running(4, new UpdateConfig { Parallelism = 1, MaxFailureRatio = 0.3f });
        var failures = 0;
        _cluster.Nodes.ForEach(node => node.Fails = task =>
            task.Spec.Container.Image == "busybox:2" && task.Status.State == TaskState.Running && failures++ == 0);
        SetImage(id, "busybox:2");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateCompleted, TimeSpan.FromMinutes(1), "the update is complete");
        Assert.That(failures, Is.Positive);
    }

    [Test]
    public void A_new_leader_finishes_the_update()
    {
        var id = Running(4, new UpdateConfig { Parallelism = 1 });
        SetImage(id, "busybox:2");
        _cluster.Advance(TimeSpan.FromMilliseconds(700));
        Assert.That(Status(id)!.State, Is.EqualTo(State.UpdateUpdating));
        _cluster.Elect();
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateCompleted, TimeSpan.FromMinutes(1), "the update is complete");
        Assert.That(_cluster.Running(id).Count(task => task.Spec.Container.Image == "busybox:2"), Is.EqualTo(4));
    }

    [Test]
    public void New_pull_credentials_or_labels_of_the_service_replace_nothing()
    {
        var id = Running(2, new UpdateConfig());
        _cluster.UpdateService(id, spec =>
        {
            spec.Annotations.Labels["a"] = "b";
            spec.Task.Container.PullOptions = new ContainerSpec.Types.PullOptions { RegistryAuth = "secret" };
            spec.Task.Placement = new Placement { Constraints = { "node.role==worker" } };
        });
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.That(_cluster.View.TasksOfService(id).Count, Is.EqualTo(2));
    }

    private static IEnumerable<TestCaseData> OtherWords()
    {
        yield return Words("placement", task => task.Placement = new Placement());
        yield return Words("limits of 0", task => task.Resources = new ResourceRequirements { Limits = new Resources() });
        yield return Words("no reservations", task => task.Resources = new ResourceRequirements { Reservations = new Resources() });
        yield return Words("restart policy", task => task.Restart = new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnAny });
        yield return Words("restart window", task => task.Restart = new RestartPolicy
        {
            Condition = RestartPolicy.Types.Condition.RestartOnAny,
            Delay = TimeSpan.FromSeconds(5).ToDuration(),
            Window = new Duration(),
        });
        yield return Words("log driver", task => task.LogDriver = new Driver());
        yield return Words("grace period", task => task.Container.StopGracePeriod = TimeSpan.FromSeconds(10).ToDuration());
        yield return Words("DNS", task => task.Container.DnsConfig = new ContainerSpec.Types.DNSConfig());
        yield return Words("health check", task => task.Container.Healthcheck = new HealthConfig());
        yield return Words("privileges", task => task.Container.Privileges = new Privileges
        {
            CredentialSpec = new(),
            SelinuxContext = new(),
            Seccomp = new(),
            Apparmor = new(),
        });
        yield return Words("mount options", task =>
        {
            var mount = task.Container.Mounts.Single();
            (mount.BindOptions, mount.TmpfsOptions) = (new Mount.Types.BindOptions(), new Mount.Types.TmpfsOptions());
            mount.VolumeOptions = new Mount.Types.VolumeOptions { DriverConfig = new Driver() };
        });

        static TestCaseData Words(string name, Action<TaskSpec> say) => new TestCaseData(say).SetArgDisplayNames(name);
    }

    [TestCaseSource(nameof(OtherWords))]
    public void An_update_that_says_the_same_in_other_words_replaces_nothing(Action<TaskSpec> say)
    {
        var spec = Specs.Replicated("web", 2);
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Target = "/data" });
        var id = _cluster.AddService(spec);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        var tasks = _cluster.Running(id).Select(task => task.Id).ToList();
        _cluster.UpdateService(id, spec => say(spec.Task));
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.That(_cluster.Running(id).Select(task => task.Id), Is.EqualTo(tasks));
        Assert.That(Status(id), Is.Null);

        // And back again.
        _cluster.UpdateService(id, spec => spec.Task = _cluster.View.Tasks.Get(tasks[0])!.Spec.Clone());
        _cluster.UpdateService(id, spec => spec.Endpoint = null);
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.That(_cluster.Running(id).Select(task => task.Id), Is.EqualTo(tasks));
    }

    [TestCase(0)]
    [TestCase(11)]
    public void Another_grace_period_is_another_specification(int seconds)
    {
        var id = Running(2, new UpdateConfig());
        _cluster.UpdateService(id, spec => spec.Task.Container.StopGracePeriod = TimeSpan.FromSeconds(seconds).ToDuration());
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateCompleted, TimeSpan.FromMinutes(1), "the update is complete");
        Assert.That(_cluster.Running(id).All(task => task.Spec.Container.StopGracePeriod.Seconds == seconds), Is.True);
    }

    [Test]
    public void A_forced_update_replaces_everything()
    {
        var id = Running(2, new UpdateConfig());
        _cluster.UpdateService(id, spec => spec.Task.ForceUpdate++);
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateCompleted, TimeSpan.FromMinutes(1), "the update is complete");
        Assert.That(_cluster.Running(id).All(task => task.Spec.ForceUpdate == 1), Is.True);
    }

    [Test]
    public void Global_services_are_updated_node_by_node()
    {
        var id = _cluster.AddService(Specs.Global("agent"));
        _cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.That(_cluster.Running(id).Select(task => task.NodeId), Is.EquivalentTo(new[] { "n1", "n2" }));

        _cluster.AddNode("n3");
        _cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.That(_cluster.Running(id).Count(), Is.EqualTo(3));

        SetImage(id, "busybox:2");
        _cluster.AdvanceUntil(() => Status(id)?.State == State.UpdateCompleted, TimeSpan.FromMinutes(1), "the update is complete");
        Assert.That(_cluster.Running(id).Count(task => task.Spec.Container.Image == "busybox:2"), Is.EqualTo(3));

        _cluster.UpdateNode("n2", node => node.Spec.Availability = NodeAvailability.Drain);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That(_cluster.Running(id).Select(task => task.NodeId), Is.EquivalentTo(new[] { "n1", "n3" }));
        _cluster.UpdateNode("n2", node => node.Spec.Availability = NodeAvailability.Active);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That(_cluster.Running(id).Count(), Is.EqualTo(3));
    }

    [Test]
    public void A_job_runs_so_many_times_so_many_at_once_and_failures_are_repeated()
    {
        var failures = 0;
        _cluster.Nodes.ForEach(node => node.Fails = task => task.Status.State == TaskState.Running && failures++ == 1);
        var id = _cluster.AddService(Specs.Job("job", concurrent: 2, total: 5));
        var most = 0;
        _cluster.AdvanceUntil(
            () =>
            {
                most = Math.Max(most, _cluster.View.TasksOfService(id).Count(task => !task.IsFinished() && task.DesiredState == TaskState.Complete));
                return _cluster.View.TasksOfService(id).Count(task => task.Status.State == TaskState.Complete) == 5;
            },
            TimeSpan.FromMinutes(2),
            "five completions");
        Assert.That(most, Is.EqualTo(2));
        _cluster.Advance(TimeSpan.FromMinutes(1));
        var complete = _cluster.View.TasksOfService(id).Where(task => task.Status.State == TaskState.Complete).ToList();
        Assert.That(complete.Select(task => task.Slot).Order(), Is.EqualTo(new ulong[] { 0, 1, 2, 3, 4 }));
        Assert.That(_cluster.View.TasksOfService(id).Count(task => task.Status.State == TaskState.Failed), Is.EqualTo(1));
    }

    private string Running(ulong replicas, UpdateConfig update)
    {
        var spec = Specs.Replicated("web", replicas);
        spec.Update = update;
        var id = _cluster.AddService(spec);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That(_cluster.Running(id).Count(), Is.EqualTo((int)replicas));
        return id;
    }

    private UpdateStatus? Status(string id) => _cluster.View.Services.Get(id)!.UpdateStatus;

    private void SetImage(string id, string image) => _cluster.UpdateService(id, spec => spec.Task.Container.Image = image);

    private void FailImage(string image, TaskState at = TaskState.Running) => _cluster.Nodes.ForEach(node => node.Fails = task =>
        task.Spec.Container.Image == image && task.Status.State == at);
}
