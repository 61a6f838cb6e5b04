using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

[TestFixture]
public sealed class VolumePolicyTests
{
    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNodes(3);
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void Each_slot_returns_to_its_volume(
        [Values("data", "data-{{.Task.Slot}}")] string volume, [Values("update", "scale", "remove", "failure")] string change)
    {
        var spec = Database(null, volume, replicas: 2);
        spec.Publish(Specs.Port(5432, 5432, PublishMode.Host));

        // The scheduler would choose the first node if it did not know better.
        SetAvailability(_cluster.Nodes[0].Id, NodeAvailability.Pause);
        var id = Start(spec.Clone());
        var before = Nodes(id);
        SetAvailability(_cluster.Nodes[0].Id, NodeAvailability.Active);
        var old = _cluster.Running(id).ToList();
        switch (change)
        {
            case "update":
                _cluster.UpdateService(id, changed => changed.Task.ForceUpdate++);
                break;
            case "scale":
                _cluster.UpdateService(id, changed => changed.Replicated.Replicas = 0);
                Settle();
                _cluster.Elect();
                _cluster.UpdateService(id, changed => changed.Replicated.Replicas = 2);
                break;
            case "remove":
                _cluster.RemoveService(id);
                id = _cluster.AddService(spec);
                break;
            default:
                old.ForEach(task => NodeOf(task.NodeId).Report(task, TaskState.Failed));
                break;
        }

        Settle();
        Assert.That(Nodes(id), Has.Count.EqualTo(2).And.EqualTo(before));
        Assert.That(_cluster.Running(id).Select(task => task.Id).Intersect(old.Select(task => task.Id)), Is.Empty);
    }

    [Test]
    public void No_data_moves_for_the_port_of_a_task_that_is_stopping([Values] bool isStopping)
    {
        var id = Start(Database("follow"));
        var home = Nodes(id)[0];
        var other = Specs.Replicated("other", 1);
        other.Task.Placement = new() { Constraints = { $"node.id=={home}" } };
        other.Publish(Specs.Port(5432, 5432, PublishMode.Host));
        var otherId = Start(other);
        NodeOf(home).TryEnter = (task, _) => task.ServiceId != otherId;
        _cluster.UpdateService(otherId, changed => changed.Replicated.Replicas = isStopping ? 0UL : 1UL);
        _cluster.UpdateService(id, changed => changed.Publish(Specs.Port(5432, 5432, PublishMode.Host)));
        Settle();

        var waiting = _cluster.View.TasksOfService(id).Single(task => task.Status.State == TaskState.Pending);
        var plan = VolumeRouter.PlanOf(_cluster.View, waiting, VolumePlacement.Of(_cluster.View, waiting));
        Assert.That(plan is FollowPlan.NoMove, Is.EqualTo(isStopping), $"{plan}");
    }

    [Test]
    public void New_replicas_that_share_a_name_are_spread()
    {
        var id = Start(Database("stay"));
        _cluster.UpdateService(id, spec => spec.Replicated.Replicas = 3);
        Settle();
        Assert.That(Nodes(id), Has.Count.EqualTo(3).And.Unique);
    }

    [Test]
    public async Task Data_that_is_left_behind_is_reported_until_it_is_released()
    {
        var id = Start(Database("anywhere"));
        var home = Nodes(id).Single();
        SetAvailability(home, NodeAvailability.Drain);
        Settle();
        _cluster.UpdateService(id, spec => spec.Annotations.Labels.Clear());
        Assert.That(Nodes(id).Single(), Is.Not.EqualTo(home));
        Assert.That(Why(id).IsHealthy, Is.False);
        Assert.That(Why(id).Reasons[0].Text, Does.EndWith($"volume data on {home}"));
        await ReleaseAsync(home);
        Assert.That(Why(id).IsHealthy, Is.True);
    }

    [Test]
    public async Task A_task_that_stays_waits_until_its_volume_is_released([Values("drain", "down", "removed")] string fate)
    {
        var id = Start(Database("stay"));
        var home = Nodes(id).Single();
        if (fate == "drain")
        {
            SetAvailability(home, NodeAvailability.Drain);
        }
        else
        {
            NodeOf(home).Kill();
        }

        Settle();
        if (fate == "removed")
        {
            _cluster.Commit(transaction => NodeRemoval.Remove(transaction, transaction.View.Nodes.Get(home)!));
        }

        _cluster.Elect();
        Settle();
        Assert.That(Nodes(id), Is.Empty);
        Assert.That(Why(id).Reasons[0].Text, Does.Contain($"volume data on {home}"));
        await ReleaseAsync(home);
        Settle();
        Assert.That(Nodes(id).Single(), Is.Not.EqualTo(home));
        Assert.That(_cluster.View.Cluster!.RemovedNodeVolumes, Is.Empty);
    }

    [Test]
    public void A_task_that_stays_starts_only_after_the_old_one_on_a_node_that_returns()
    {
        var id = Start(Database("stay"));
        var old = _cluster.Running(id).Single();
        var node = NodeOf(old.NodeId);
        node.Kill();
        Settle();
        node.Speed = 0;
        node.Return(rebooted: false);
        Settle();
        Assert.That(_cluster.View.TasksOfNode(node.Id).Select(task => task.Id), Is.EqualTo(new[] { old.Id }));
        node.Speed = 1;
        Settle();
        Assert.That(Nodes(id).Single(), Is.EqualTo(node.Id));
    }

    [Test]
    public void A_new_service_goes_to_the_node_that_reported_its_volume()
    {
        var last = _cluster.Nodes[2].Id;
        Report(last, new ReportVolumesRequest { Local = { "data" } });
        Assert.That(Nodes(Start(Database(null))).Single(), Is.EqualTo(last));
    }

    [Test]
    public void Only_a_list_made_after_its_last_use_removes_a_volume()
    {
        var id = Start(Database("stay"));
        var home = Nodes(id).Single();
        _cluster.UpdateService(id, spec => spec.Replicated.Replicas = 0);
        Settle();
        var response = Report(home, new ReportVolumesRequest());
        Assert.That((response.IsOutdated, _cluster.View.Nodes.Get(home)!.Volumes.Count), Is.EqualTo((true, 1)));
        Report(home, new ReportVolumesRequest { SeenIndex = response.Index });
        Assert.That(_cluster.View.Nodes.Get(home)!.Volumes, Is.Empty);
    }

    [Test]
    public void Warnings_are_given_only_where_data_can_be_left_behind()
    {
        Assert.That(VolumeWarnings.Of(_cluster.View, Database(null, replicas: 2)).Single(), Does.Contain("a separate copy"));
        Action<ServiceSpec>[] harmless =
        [
            spec => spec.Annotations.Labels["swarmnet.volume-policy"] = "anywhere",
            spec => spec.Global = new GlobalService(),
            spec => spec.Task.Placement = new Placement { Constraints = { $"node.id=={_cluster.Nodes[0].Id}" } },
            spec => spec.Task.Container.Mounts[0].Readonly = true,
            spec => spec.Task.Container.Mounts[0].Source = "",
            spec => spec.Task.Container.Mounts[0].Source = "data-{{.Node.ID}}",
            spec => spec.Task.Container.Mounts[0].Source = "shared",
            spec => spec.Task.Container.Mounts[0].VolumeOptions = new() { DriverConfig = new Driver { Name = "rclone" } },
        ];
        Report(_cluster.Nodes[0].Id, new ReportVolumesRequest { Remote = { "shared" } });
        foreach (var change in harmless)
        {
            var spec = Database(null, replicas: 2);
            change(spec);
            Assert.That(VolumeWarnings.Of(_cluster.View, spec), Is.Empty, spec.ToString());
        }
    }

    [TestCase("stay", 1)]
    [TestCase("anywhere", 0)]
    public void Starting_first_on_a_local_volume_is_warned_of(string policy, int warnings)
    {
        var spec = Database(policy);
        spec.Update = new UpdateConfig { Order = UpdateConfig.Types.UpdateOrder.StartFirst };
        Assert.That(VolumeWarnings.Of(_cluster.View, spec).ToList(), Has.Count.EqualTo(warnings).And.All.Contains("at the same time"));
    }

    private static ServiceSpec Database(string? policy, string volume = "data", ulong replicas = 1)
    {
        var spec = Specs.Replicated("db", replicas);
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = volume, Target = "/data" });
        if (policy is not null)
        {
            spec.Annotations.Labels["swarmnet.volume-policy"] = policy;
        }

        return spec;
    }

    private string Start(ServiceSpec spec)
    {
        var id = _cluster.AddService(spec);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        return id;
    }

    private ReportVolumesResponse Report(string nodeId, ReportVolumesRequest report)
    {
        ReportVolumesResponse response = null!;
        _cluster.Commit(transaction => response = VolumeCatalogService.Apply(transaction, nodeId, report));
        return response;
    }

    private Task ReleaseAsync(string node) =>
        VolumeRelease.ReleaseAsync(new ControlApi(_cluster.Store), "data", node, CancellationToken.None);

    private void Settle() => _cluster.Advance(TimeSpan.FromSeconds(30));

    private SimNode NodeOf(string id) => _cluster.Nodes.Single(node => node.Id == id);

    private void SetAvailability(string id, NodeAvailability value) => _cluster.UpdateNode(id, node => node.Spec.Availability = value);

    private List<string> Nodes(string id) => [.. _cluster.Running(id).OrderBy(task => task.Slot).Select(task => task.NodeId)];

    private Explanation Why(string id) => new Explainer(_cluster.View, _cluster.Now).Of(_cluster.View.Services.Get(id)!);
}
