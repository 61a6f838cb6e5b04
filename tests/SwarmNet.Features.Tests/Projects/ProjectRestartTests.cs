using SwarmNet.Features.Tests.Deployments;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Projects;

/// <summary>What the leader makes of a project's starts, partial deployments and one-off commands.</summary>
internal sealed class ProjectRestartTests
{
    private SimStack _stack = null!;

    [SetUp]
    public async Task SetUp()
    {
        _stack = new SimStack(1, usesJob: false);
        await UpAsync("v1");
        await UpAsync("v2");
    }

    [TearDown]
    public async Task TearDown() => await _stack.DisposeAsync();

    [Test]
    public async Task A_service_that_was_stopped_for_an_upgrade_does_not_run_beside_its_migration()
    {
        await StopAsync();
        await UpAsync("v3", seconds: 6);
        Assert.That(_stack.Serving("web"), Is.Empty);
        _stack.Pass(25);
        Assert.That(_stack.Serving("web"), Is.EqualTo(["v3"]));
        Assert.That(_stack.Latest!.Outcome, Is.EqualTo(Outcome.Succeeded));
    }

    [Test]
    public async Task The_restart_of_a_stopped_service_runs_no_earlier_version()
    {
        await StopAsync();
        await _stack.UpdateAsync("web", spec =>
        {
            spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
            spec.Task.ForceUpdate++;
        });
        _stack.Pass(4);
        Assert.That(_stack.Serving("web"), Is.EqualTo(["v2"]));
    }

    [Test]
    public async Task A_start_is_no_version_to_roll_back()
    {
        await StopAsync();
        await UpAsync("v2");
        Assert.That(_stack.Serving("web"), Is.EqualTo(["v2"]));
        Assert.That(_stack.Latest!.Number, Is.EqualTo(2));
    }

    [Test]
    public async Task The_dependencies_of_a_command_do_not_make_a_failed_version_a_success()
    {
        await UpAsync("v3-crashing", seconds: 60);
        var whole = await _stack.PlanAsync("v3-crashing");
        await _stack.SendAsync(new([whole.Services[0]], []) { Project = new() }, _stack.Turn());
        Assert.That((_stack.Latest!.Number, _stack.Latest.Outcome), Is.EqualTo((3, Outcome.Failed)));
    }

    [Test]
    public void One_off_commands_do_not_push_their_service_out_of_a_volumes_users()
    {
        var spec = SimProject.Service("db-run-1234", "data");
        spec.Annotations.Labels[KnownLabels.OneOffOf.Name] = "db";
        var task = new SwarmTask { ServiceId = "id", JobIteration = new(), Spec = spec.Task, ServiceAnnotations = spec.Annotations };
        Assert.That(VolumeUse.Of(task).Single().Slot, Is.EqualTo("db.0"));
    }

    [Test]
    public void A_drain_does_not_run_a_one_off_command_again()
    {
        var spec = SimProject.Service("db-run-1234");
        spec.Annotations.Labels[KnownLabels.OneOffOf.Name] = "db";
        spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 };
        spec.Task.Restart = new() { Condition = RestartPolicy.Types.Condition.RestartOnNone };
        _stack.Swarm.AddService(spec);
        _stack.Pass(5);
        var task = _stack.Swarm.View.TasksOfService(_stack.Find("db-run-1234")!.Id).Single();
        _stack.Swarm.UpdateNode(task.NodeId, node => node.Spec.Availability = NodeAvailability.Drain);
        _stack.Pass(60);
        Assert.That(_stack.Swarm.View.TasksOfService(task.ServiceId).Select(one => one.Id), Is.EqualTo([task.Id]));
    }

    [Test]
    public async Task Scaling_down_keeps_the_first_replicas_even_on_one_node()
    {
        _stack.Swarm.UpdateNode(_stack.Swarm.Nodes[1].Id, node => node.Spec.Availability = NodeAvailability.Pause);
        _stack.Swarm.AddService(SimProject.Service("db"));
        foreach (var replicas in new ulong[] { 2, 4, 2 })
        {
            await _stack.UpdateAsync("db", spec => spec.Replicated.Replicas = replicas);
            _stack.Pass(10);
            _stack.Swarm.UpdateNode(_stack.Swarm.Nodes[1].Id, node => node.Spec.Availability = NodeAvailability.Active);
        }

        Assert.That(_stack.Swarm.Running(_stack.Find("db")!.Id).Select(task => task.Slot), Is.EquivalentTo([1UL, 2UL]));
    }

    private async Task UpAsync(string version, int seconds = 25)
    {
        var order = await _stack.PlanAsync(version);
        await _stack.SendAsync(order with { Project = new() }, _stack.Turn());
        _stack.Pass(seconds);
    }

    private async Task StopAsync()
    {
        await _stack.UpdateAsync("web", spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true");
        _stack.Pass(10);
    }
}
