using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Projects;

/// <summary>Which tasks of a project go on with their predecessor's files.</summary>
public sealed class KeptLayerTests
{
    private SimCluster _cluster = null!;
    private string _id = null!;
    private SwarmTask _first = null!;

    private SwarmTask Running => _cluster.Running(_id).Single();

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNodes(3);
        var spec = Specs.Replicated("shop_web", 1);
        spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = "shop_web";
        spec.Annotations.Labels[StoreView.StackLabel] = "shop";
        spec.Publish(Specs.Port(80, 80, PublishMode.Host));

        // The scheduler would choose the first node if it did not know better.
        SetAvailability(_cluster.Nodes[0].Id, NodeAvailability.Pause);
        _id = _cluster.AddService(spec);
        Pass();
        SetAvailability(_cluster.Nodes[0].Id, NodeAvailability.Active);
        _first = Running;
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void The_files_last_through([Values("restart", "stop", "crash", "reboot")] string change, [Values] bool startsFirst)
    {
        var order = startsFirst ? UpdateConfig.Types.UpdateOrder.StartFirst : UpdateConfig.Types.UpdateOrder.StopFirst;
        _cluster.UpdateService(_id, spec => spec.Update = new() { Order = order });
        for (var round = 0; round < 2; round++)
        {
            var before = Running;
            Change(change);
            Assert.That(Running.Id, Is.Not.EqualTo(before.Id));
            Assert.That(Running.NodeId, Is.EqualTo(_first.NodeId));
            Assert.That(Running.KeptLayer, Is.EqualTo(new KeptLayer { FirstTaskId = _first.Id, NodeId = _first.NodeId }));
        }
    }

    [Test]
    public void The_files_are_fresh_after([Values("recreation", "new specification", "drain")] string change)
    {
        Change(change);
        var second = Running;
        Assert.That(second.Id, Is.Not.EqualTo(_first.Id));
        Assert.That(second.KeptLayer?.NodeId, Is.Not.EqualTo(second.NodeId));
        Change("restart");
        Assert.That(Running.KeptLayer.FirstTaskId, Is.EqualTo(second.Id));
    }

    [Test]
    public void The_task_with_the_files_stays_while_its_successor_waits()
    {
        _cluster.KeepHistory(0);
        _cluster.Commit(transaction =>
            transaction.Update(new SwarmTask(_first) { Status = { Container = new ContainerStatus { ContainerId = "c1" } } }));
        _cluster.Nodes.ForEach(node => node.TryEnter = (_, state) => state != TaskState.Running);
        Change("crash");
        var waiting = _cluster.View.TasksOfService(_id).Single(task => task.KeptLayer is not null);
        Assert.That(_cluster.View.TasksOfService(_id).Select(task => task.Id), Is.EquivalentTo([_first.Id, waiting.Id]));
    }

    private void Change(string change)
    {
        var node = _cluster.Nodes.Single(one => one.Id == Running.NodeId);
        switch (change)
        {
            case "restart" or "recreation":
                _cluster.UpdateService(_id, spec => spec.Task.ForceUpdate += change == "restart" ? 1 : ForcedUpdates.Recreation);
                break;
            case "stop":
                _cluster.UpdateService(_id, spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true");
                Pass();
                _cluster.UpdateService(_id, spec => spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name));
                break;
            case "crash":
                node.Report(Running, TaskState.Failed);
                break;
            case "reboot":
                node.Return(rebooted: true);
                break;
            case "drain":
                SetAvailability(node.Id, NodeAvailability.Drain);
                break;
            default:
                _cluster.UpdateService(_id, spec => spec.Task.Container.Env.Add("A=1"));
                break;
        }

        Pass();
    }

    private void Pass() => _cluster.Advance(TimeSpan.FromSeconds(20));

    private void SetAvailability(string id, NodeAvailability availability) =>
        _cluster.UpdateNode(id, node => node.Spec.Availability = availability);
}
