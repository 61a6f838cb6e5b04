using SwarmNet.EngineApi;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Protocol;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>A stack that runs version "v1", whose migration is a job or an ordinary service.</summary>
[TestFixture(true)]
[TestFixture(false)]
internal sealed class DeploymentTests(bool usesJob)
{
    private SimStack _stack = null!;

    private string Serving => string.Join(' ', _stack.Serving("web", "worker"));

    private string History => string.Join(", ", _stack.State.Records.Select(record => $"{record.Number} {record.Outcome}"));

    [SetUp]
    public async Task StartAsync()
    {
        _stack = new SimStack(1, usesJob);
        await _stack.DeployAsync("v1");
    }

    [TearDown]
    public async Task StopAsync() => await _stack.DisposeAsync();

    [Test]
    public async Task A_second_one_waits_for_the_migration_under_any_leader_unless_it_overtakes()
    {
        await _stack.DeployAsync("v2", seconds: 2);
        _stack.Swarm.Elect();
        await Assert.ThatAsync(() => _stack.DeployAsync("v3"), IsRefused("waiting for the migration migrate of deployment 2 by ci"));

        var result = await _stack.DeployAsync("v3", turn: _stack.Turn(TurnWait.Nothing));
        Assert.That(result.Notes, Has.Member("Stopping the running migration migrate"));
        Assert.That((Serving, History), Is.EqualTo(("v3", "1 Succeeded, 2 Superseded, 3 Succeeded")));
        await Assert.ThatAsync(() => _stack.RollBackAsync(new(2)), IsRefused("its jobs have not completed"));
    }

    [Test]
    public void The_dashboard_counts_a_migration_that_is_no_job_as_completed() =>
        Assert.That(Migrations.CompletedSlots(_stack.Swarm.View, _stack.Find("migrate")!), Is.EqualTo(usesJob ? 0 : 1));

    [Test]
    public async Task The_same_version_resumes_a_paused_update_only_once_its_tasks_run()
    {
        await _stack.DeployAsync("v2-crashing");
        await _stack.DeployAsync("v2-crashing", seconds: 0);
        Assert.That(_stack.Find("web")!.UpdateStatus.State, Is.EqualTo(UpdateStatus.Types.UpdateState.UpdatePaused));

        _stack.Swarm.Nodes.ForEach(node => node.Fails = _ => false);
        _stack.Pass(120);
        await _stack.DeployAsync("v2-crashing");
        Assert.That((Serving, _stack.Latest!.Outcome), Is.EqualTo(("v2-crashing", Outcome.Succeeded)));
        Assert.That(_stack.Find("web")!.PreviousSpec.Task.Container.Image, Is.EqualTo("v1"));
    }

    [Test]
    public async Task A_success_is_stored_before_a_client_sees_it_so_the_next_update_cannot_supersede_it()
    {
        _stack.MigrationTime = TimeSpan.Zero;
        await _stack.DeployAsync("v2", seconds: 3);
        for (var step = 0; step < 3000 && DeploymentRoutes.List(_stack.State, _stack.Swarm.Now)[^1].Outcome == "running"; step++)
        {
            _stack.Swarm.Advance(TimeSpan.FromMilliseconds(10));
        }

        await _stack.UpdateAsync("web", spec => spec.Task.Container.Env.Add("A=1"));
        _stack.Pass(20);
        Assert.That(History, Is.EqualTo("1 Succeeded, 2 Succeeded"));

        await _stack.DeployAsync("v3", seconds: 0);
        _stack.Swarm.RemoveService(_stack.Find("worker")!.Id);
        var listed = DeploymentRoutes.List(_stack.State, _stack.Swarm.Now)[^1];
        Assert.That(listed.Outcome, Is.EqualTo(_stack.State.Latest!.Outcome.ToString().ToLowerInvariant()));
    }

    [Test]
    public async Task The_record_has_each_services_fault()
    {
        await _stack.DeployAsync("v2-unmigratable");
        var listed = DeploymentRoutes.List(_stack.State, _stack.Swarm.Now)[^1];
        Assert.That(listed.Services.Select(member => member.Fault), Is.EqualTo(["FailedForGood", "RolledBack", "RolledBack"]));
        Assert.That((listed.Services[0].Message, listed.Concluding), Is.EqualTo(("task: non-zero exit (1)", (bool?)false)));
    }

    [Test]
    public async Task A_change_that_replaces_no_task_succeeds_at_once()
    {
        _stack.Shape = spec => spec.Annotations.Labels["note"] = "new";
        await _stack.DeployAsync("v1", seconds: 0);
        _stack.Swarm.Advance(TimeSpan.FromMilliseconds(10));
        Assert.That(History, Is.EqualTo("1 Succeeded, 2 Succeeded"));
    }

    [Test]
    public async Task An_older_command_does_not_replace_a_newer_one()
    {
        var older = _stack.Turn();
        _stack.Pass(1);
        await _stack.DeployAsync("v3");
        await Assert.ThatAsync(() => _stack.DeployAsync("v2", turn: older), IsRefused("overtaken by deployment 2"));
    }

    [Test]
    public async Task A_fix_supersedes_a_stuck_rollout_at_once_and_waits_for_no_timer()
    {
        await _stack.DeployAsync("v2-unplaceable", seconds: 12);
        Assert.That(_stack.Latest!.Message, Does.StartWith("web: waiting for a node"));
        _stack.MigrationTime = TimeSpan.Zero;
        await _stack.DeployAsync("v3", seconds: 4, _stack.Turn(TurnWait.Rollout));
        Assert.That((Serving, _stack.Find("web")!.PreviousSpec.Task.Container.Image), Is.EqualTo(("v3", "v1")));
    }

    [Test]
    public async Task One_that_has_paused_services_does_not_wait_for_the_rollout_again()
    {
        _stack.MigrationTime = TimeSpan.Zero;
        await _stack.DeployAsync("v2", seconds: 4);
        var (order, turn) = (await _stack.PlanAsync("v3"), _stack.Turn(TurnWait.Rollout));
        await Assert.ThatAsync(() => _stack.SendAsync(order, turn), IsRefused("waiting for the rollout of deployment 2"));

        _stack.Swarm.Commit(one => new PauseSteps(SimStack.Name, "pause").Begin(one, new() { Purpose = "deployment" }));
        await _stack.SendAsync(order with { Pause = "pause" }, turn);
        Assert.That(History, Is.EqualTo("1 Succeeded, 2 Superseded, 3 Running"));
    }

    [Test]
    public async Task A_failed_migration_is_repeated_and_failures_do_not_push_out_the_way_back()
    {
        await _stack.DeployAsync("v1");
        for (var i = 0; i < 6; i++)
        {
            await _stack.DeployAsync("v2-unmigratable");
        }

        Assert.That(_stack.Runs.Count(run => !run.IsComplete), Is.EqualTo(6));
        Assert.That((Serving, History), Is.EqualTo(("v1", "1 Succeeded, 3 Failed, 4 Failed, 5 Failed, 6 Failed, 7 Failed")));
        Assert.That(_stack.Latest!.Message, Is.EqualTo("migrate: task: non-zero exit (1)"));
    }

    [Test]
    public async Task A_rollback_restores_pruned_services_and_old_secrets_keeps_the_scale_and_runs_no_migration()
    {
        await _stack.DeployAsync("v2");
        await _stack.DeployAsync("v3", hasWorker: false);
        await _stack.UpdateAsync("web", spec => spec.Replicated.Replicas = 3);
        await _stack.UpdateAsync("migrate", spec => spec.Task.Container.Image = "unmigratable");
        _stack.Pass(90);

        await _stack.RollBackAsync(new(1) { RestoresSecrets = true });
        _stack.Pass(20);
        Assert.That((Serving, _stack.Latest!.Outcome, _stack.Runs.Count), Is.EqualTo(("v1", Outcome.Succeeded, 4)));
        Assert.That(_stack.Swarm.View.Services.All.Sum(service => _stack.Swarm.Running(service.Id).Count()), Is.EqualTo(4));
    }

    [Test]
    public async Task A_rollback_lifts_a_protection_only_when_told_to()
    {
        await _stack.DeployAsync("v2");
        await _stack.UpdateAsync("web", spec => spec.Annotations.Labels["swarmnet.egress-to"] = "none");
        await Assert.ThatAsync(() => _stack.RollBackAsync(new(0)), IsRefused("swarmnet.egress-to is removed from web"));
        Assert.That((await _stack.RollBackAsync(new(0, LiftsProtections: true))).Notes, Has.One.Contains("swarmnet.egress-to"));
    }

    [Test]
    public async Task A_rollback_names_a_secret_that_was_removed_by_hand()
    {
        await _stack.DeployAsync("v2");
        await _stack.DeployAsync("v3");
        await _stack.Control.RemoveSecretAsync(_stack.Swarm.View.Secrets.FindByName("key.v1")!.Id, default);
        await Assert.ThatAsync(
            () => _stack.RollBackAsync(new(1) { RestoresSecrets = true }),
            IsRefused("web used the secret key, which a command has removed"));

        await _stack.RollBackAsync(new(1));
        _stack.Pass(20);
        Assert.That(Serving, Is.EqualTo("v1 v3"));
    }

    [Test]
    public async Task A_rollback_keeps_a_secret_of_a_successful_deployment()
    {
        await _stack.DeployAsync("v2");
        var result = await _stack.RollBackAsync(new(0));
        _stack.Pass(20);
        Assert.That(Serving, Is.EqualTo("v1 v2"));
        Assert.That(result.Notes, Has.One.StartsWith("Keeping the newer version of the secret key"));
    }

    [Test]
    public async Task A_rollback_drops_the_secrets_of_failed_deployments_and_keeps_the_rotation_before_them([Values] bool isRotated)
    {
        if (isRotated)
        {
            await _stack.ReplaceSecretAsync("rotated");
            _stack.Pass(40);
        }

        await _stack.DeployAsync("v2-crashing");
        await _stack.DeployAsync("v3-crashing");
        await _stack.RollBackAsync(new(0));
        _stack.Pass(30);
        Assert.That(Serving, Is.EqualTo(isRotated ? "v1 rotated" : "v1"));
    }

    [Test]
    public async Task Nothing_is_stored_of_one_that_is_refused_outdated_too_large_or_too_new_for_a_manager()
    {
        var order = await _stack.PlanAsync("v2");
        order.Services[2].Spec!.Task.Networks.Add(new NetworkAttachmentConfig { Target = "gone" });
        await Assert.ThatAsync(() => _stack.SendAsync(order, _stack.Turn()), Throws.TypeOf<ControlException>());

        order = await _stack.PlanAsync("v2");
        await _stack.UpdateAsync("worker", spec => spec.Replicated.Replicas = 2);
        await Assert.ThatAsync(() => _stack.SendAsync(order, _stack.Turn()), IsRefused("worker has changed since"));

        _stack.Shape = spec => spec.Annotations.Labels["long"] = new string('x', DeploymentHistory.MaxRecordBytes / 2);
        await Assert.ThatAsync(() => _stack.DeployAsync("v2"), IsRefused("too large"));
        Assert.That((_stack.Find("migrate")!.Spec.Task.Container.Image, History), Is.EqualTo(("v1", "1 Succeeded")));
    }

    [Test]
    public async Task A_removed_stack_keeps_only_its_last_number_and_images()
    {
        await _stack.DeployAsync("v2");
        _stack.State.Services.ForEach(service => _stack.Swarm.RemoveService(service.Id));
        _stack.Pass(40);
        Assert.That(History, Is.EqualTo("2 Removed"));
        Assert.That(_stack.Latest!.Services[1].Spec.Task.Container, Is.EqualTo(new ContainerSpec { Image = "v2" }));
        Assert.That(_stack.Swarm.View.Secrets.FindByName("key.v1"), Is.Null);

        var (keeper, later) = (new DeploymentKeeper(), _stack.Swarm.Now + DeploymentKeeper.RemovedKeptFor);
        keeper.Reset(_stack.Swarm.View, later);
        _stack.Swarm.Commit(keeper.Plan(_stack.Swarm.View, later)!.Apply);
        Assert.That(History, Is.Empty);
    }

    private static NUnit.Framework.Constraints.Constraint IsRefused(string text) =>
        Throws.TypeOf<ApiException>().With.Message.Contains(text);
}
