using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Files;
using SwarmNet.Protocol;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>A database, its migration, and two services that would roll back. All of them use one secret.</summary>
[TestFixture(true)]
[TestFixture(false)]
internal sealed class StackRotationTests(bool usesJob)
{
    private SimStack _stack = null!;

    private string Serving => string.Join(' ', _stack.Serving("db", "web", "worker"));

    private bool IsInDoubt => OutdatedSecrets.IsInDoubt(_stack.Swarm.View, new(_stack.Swarm.View.Secrets.FindByName("key")!));

    [SetUp]
    public async Task StartAsync()
    {
        _stack = new SimStack(1, usesJob) { HasDatabase = true };
        _stack.Shape = spec => spec.Update.FailureAction = UpdateConfig.Types.FailureAction.Rollback;
        await _stack.DeployAsync("v1");
    }

    [TearDown]
    public async Task StopAsync() => await _stack.DisposeAsync();

    [Test]
    public async Task It_is_one_record_and_follows_the_dependencies_under_any_leader()
    {
        var isStuck = true;
        _stack.Swarm.Nodes.ForEach(node => node.TryEnter = (task, state) =>
            state != TaskState.Complete && !(isStuck && task.ServiceAnnotations.Name == "db" && state == TaskState.Running));
        await _stack.RotateAsync("new", seconds: 20);
        _stack.Swarm.Elect();
        _stack.Pass(5);
        Assert.That((string.Join(' ', _stack.Serving("web", "worker")), _stack.Runs.Count), Is.EqualTo(("v1", 1)));

        isStuck = false;
        _stack.Swarm.Nodes.ForEach(node => node.Wake());
        _stack.Pass(40);
        Assert.That((Serving, _stack.Runs.Count), Is.EqualTo(("v1 new", usesJob ? 1 : 2)));
        Assert.That(_stack.State.Latest, Has.Property("Number").EqualTo(2).And.Property("Outcome").EqualTo(Outcome.Succeeded));
        Assert.That(_stack.VersionsIn(_stack.Find("migrate")!.Spec.Task), Is.EqualTo(["v1", "new"]));
    }

    [Test]
    public async Task The_rollback_of_a_service_does_not_undo_it()
    {
        await _stack.RotateAsync("new");
        await Assert.ThatAsync(RollBackWebAsync, Throws.TypeOf<ControlException>().With.Message.Contains("--old-secrets shop"));
    }

    [Test]
    public async Task The_rollback_of_a_service_keeps_the_secret_of_a_successful_deployment()
    {
        await _stack.DeployAsync("v2", seconds: 40);
        var before = _stack.Find("web")!;
        var warnings = ServiceRollback.Warnings(before, await RollBackWebAsync());
        _stack.Pass(20);
        Assert.That(_stack.Serving("web"), Is.EqualTo(["v1", "v2"]));
        Assert.That(warnings.Single(), Does.StartWith("the secret key keeps its newer version"));
    }

    [TestCase(true, "v1", true)]
    [TestCase(true, "new", false)]
    [TestCase(true, "third", false)]
    [TestCase(false, "v1", true)]
    [TestCase(false, "third", false)]
    public async Task A_file_with_a_value_that_was_replaced_is_outdated(bool rotates, string content, bool isOutdated)
    {
        await (rotates ? _stack.RotateAsync("new") : _stack.DeployAsync("new", seconds: 40));
        Assert.That(IsOutdated(content), Is.EqualTo(isOutdated));
    }

    [Test]
    public async Task A_file_stays_outdated_after_its_version_is_removed()
    {
        await _stack.RotateAsync("new");
        await _stack.RotateAsync("newer");
        await _stack.UpdateAsync("migrate", _ => { });
        await _stack.Control.RemoveSecretAsync(_stack.Swarm.View.Secrets.FindByName("key.v1")!.Id, default);
        Assert.That((IsOutdated("v1"), IsOutdated("new")), Is.EqualTo((true, true)));
    }

    [Test]
    public async Task A_file_stays_outdated_after_a_deployment_has_changed_the_value_again()
    {
        await _stack.RotateAsync("new");
        await _stack.DeployAsync("newer", seconds: 40);
        Assert.That((IsOutdated("v1"), IsOutdated("new"), IsInDoubt), Is.EqualTo((true, true, false)));
    }

    [Test]
    public async Task A_file_stays_outdated_when_the_services_are_created_again([Values] bool isRestore)
    {
        await _stack.RotateAsync("new");
        var order = await _stack.PlanAsync("new");
        var restoredFrom = isRestore ? Timestamp.FromDateTimeOffset(_stack.Swarm.Now) : null;
        order = order with { Recreated = [.. order.Services.Select(one => one.Name)], RestoredFrom = restoredFrom };
        await _stack.SendAsync(order, _stack.Turn());
        _stack.Pass(40);
        Assert.That(IsOutdated("v1"));
    }

    [Test]
    public async Task A_failed_deployment_retires_neither_its_own_value_nor_the_one_before()
    {
        await _stack.DeployAsync("v2-bad-web", seconds: 60);
        Assert.That(IsOutdated("v1"), Is.False);
        await _stack.DeployAsync("v1", seconds: 40);
        Assert.That(IsOutdated("v2-bad-web"), Is.False);
        await _stack.DeployAsync("v3", seconds: 40);
        Assert.That(IsOutdated("v1"));
    }

    [Test]
    public async Task A_value_to_which_the_user_has_returned_is_current_again()
    {
        await _stack.DeployAsync("v2", seconds: 40);
        await _stack.RotateAsync("v1");
        await _stack.DeployAsync("v3-bad-web", seconds: 60);
        Assert.That((IsOutdated("v1"), IsOutdated("v2")), Is.EqualTo((false, true)));
        Assert.That(IsInDoubt, "the failed value must not stand in for the outdated one");
    }

    [Test]
    public async Task A_rollback_does_not_wait_for_its_failed_migration()
    {
        await _stack.DeployAsync("v2", seconds: 40);
        _stack.Migrates = _ => false;
        await _stack.RotateAsync("new");
        if (!usesJob)
        {
            await Assert.ThatAsync(
                () => _stack.RollBackAsync(new(1)), Throws.TypeOf<ApiException>().With.Message.Contains("migration migrate has failed"));
        }

        await _stack.RollBackAsync(new(1) { RestoresSecrets = !usesJob });
        _stack.Pass(40);
        Assert.That((Serving, _stack.Latest!.Outcome), Is.EqualTo((usesJob ? "v1 new" : "v1", Outcome.Succeeded)));
    }

    [Test]
    public async Task A_rotation_that_was_undone_stays_undone()
    {
        await _stack.RotateAsync("typo");
        await _stack.RollBackAsync(new(0) { RestoresSecrets = true });
        _stack.Pass(40);
        Assert.That((Serving, IsOutdated("v1"), IsInDoubt), Is.EqualTo(("v1", false, true)));
    }

    [Test]
    public async Task It_runs_no_migration_of_a_release_that_was_rolled_back([Values("v2", "v2-unmigratable")] string version)
    {
        await _stack.DeployAsync(version, seconds: 40);
        await _stack.RollBackAsync(new(0));
        _stack.Pass(40);
        var runs = _stack.Runs.Count;
        await _stack.RotateAsync("new");
        Assert.That((Serving, _stack.Runs.Count, _stack.State.Latest!.Outcome), Is.EqualTo(("v1 new", runs, Outcome.Succeeded)));
    }

    [Test]
    public async Task A_service_without_replicas_gets_the_new_version_when_it_is_scaled_up()
    {
        await _stack.UpdateAsync("web", spec => spec.Replicated.Replicas = 0);
        await _stack.RotateAsync("new");
        await _stack.UpdateAsync("web", spec => spec.Replicated.Replicas = 2);
        _stack.Pass(10);
        Assert.That((Serving, _stack.State.Latest!.Outcome), Is.EqualTo(("v1 new", Outcome.Succeeded)));
    }

    [Test]
    public async Task A_failure_returns_nothing_and_a_repeat_completes_it()
    {
        await _stack.RotateAsync("bad-web");
        Assert.That(_stack.VersionsIn(_stack.Find("web")!.Spec.Task), Is.EqualTo(["v1", "bad-web"]));
        Assert.That(_stack.Trouble!.Text, Does.StartWith("the rotation of the secret key to version 2 has stopped: db has version 2; ")
            .And.EndWith("web fails with version 2; worker has version 2"));
        await Assert.ThatAsync(() => _stack.RollBackAsync(new(0)), Throws.TypeOf<ApiException>().With.Message.Contains("is unfinished"));

        _stack.Swarm.Nodes.ForEach(node => node.Fails = _ => false);
        await _stack.RotateAsync("bad-web");
        Assert.That((Serving, _stack.Latest!.Outcome, _stack.Trouble), Is.EqualTo(("v1 bad-web", Outcome.Succeeded, (object?)null)));
    }

    [Test]
    public async Task The_dependants_of_a_failed_migration_wait_for_its_repeat()
    {
        _stack.Migrates = _ => false;
        await _stack.RotateAsync("new");
        if (!usesJob)
        {
            Assert.That(_stack.Trouble!.Text, Does.EndWith("migrate fails with version 2; web has version 1; worker has version 1"));
        }

        _stack.Migrates = null;
        await _stack.RotateAsync("new");
        Assert.That((Serving, _stack.Latest!.Outcome), Is.EqualTo(("v1 new", Outcome.Succeeded)));
    }

    [Test]
    public async Task A_rollback_passes_over_it_and_keeps_its_value_unless_told_otherwise()
    {
        await _stack.DeployAsync("v2", seconds: 40);
        foreach (var value in (string[])["a", "b", "c", "d", "new"])
        {
            await _stack.RotateAsync(value);
        }

        Assert.That((await _stack.RollBackAsync(new(0))).RollbackTo, Is.EqualTo(1));
        _stack.Pass(30);
        Assert.That(Serving, Is.EqualTo("v1 new"));

        await _stack.RollBackAsync(new(6) { RestoresSecrets = true });
        _stack.Pass(30);
        Assert.That(Serving, Is.EqualTo("v2 d"));
    }

    [Test]
    public async Task It_hides_no_mixed_release()
    {
        _stack.Shape = spec => spec.Task.Container.Mounts.AddRange(
            spec.Annotations.Name == "db" ? [new Mount { Type = Mount.Types.MountType.Volume, Source = "data", Target = "/data" }] : []);
        await _stack.DeployAsync("v2", seconds: 40);
        var shape = _stack.Shape;
        _stack.Shape = spec =>
        {
            shape(spec);
            spec.Update.FailureAction = UpdateConfig.Types.FailureAction.Rollback;
        };
        await _stack.DeployAsync("v3-bad-web", seconds: 60);
        await _stack.RotateAsync("new");
        Assert.That(_stack.Trouble!.Text, Does.Contain("db runs deployment 3").And.Contain("web runs deployment 2"));
    }

    private bool IsOutdated(string content)
    {
        var current = new StoredFile(_stack.Swarm.View.Secrets.FindByName("key")!);
        return OutdatedSecrets.IsOutdated(_stack.Swarm.View, current, current.With(data: ByteString.CopyFromUtf8(content)));
    }

    private Task<Service> RollBackWebAsync()
    {
        var web = _stack.Find("web")!;
        return _stack.Control.UpdateServiceAsync(web.Id, web.Meta.Version.Index, new(), RollbackMode.Previous, default);
    }
}
