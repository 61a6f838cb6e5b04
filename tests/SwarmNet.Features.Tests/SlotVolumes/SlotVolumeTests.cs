using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.SlotVolumes;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.SlotVolumes;

/// <summary>What the leader makes of a service whose image has the volume <c>/data</c>.</summary>
public sealed class SlotVolumeTests
{
    private static readonly string s_name = new('a', 64);

    private SimCluster _cluster = null!;
    private string _id = null!;

    private SwarmTask Running => _cluster.Running(_id).Single();

    private SwarmTask Live => _cluster.View.TasksOfService(_id).Single(task => task.IsRunnable());

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNodes(3);
        _cluster.KeepHistory(0);
        foreach (var node in _cluster.Nodes)
        {
            _cluster.UpdateNode(node.Id, stored => stored.Description.FeatureLevel = FeatureLevel.Current);
        }

        UpdateCluster(cluster => cluster.HasSafeDefaults = true);
        _id = _cluster.AddService(Specs.Replicated("db", 1));
        Pass();
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void A_written_volume_outlasts([Values("update", "scale 0", "crash")] string change)
    {
        var first = Running;
        Report(first, change == "crash" ? TaskState.Failed : TaskState.Running, s_name);
        if (change == "scale 0")
        {
            Update(spec => spec.Replicated.Replicas = 0);
            _cluster.Elect();
        }

        Update(spec => (spec.Replicated.Replicas, spec.Task.ForceUpdate) = (1, change == "update" ? 1UL : 0));
        Assert.That(_cluster.View.Tasks.Get(first.Id), Is.Null);
        Assert.That((Running.NodeId, Running.SlotVolumes.Volumes.Single().Name), Is.EqualTo((first.NodeId, s_name)));
    }

    [Test]
    public void What_a_task_writes_while_it_stops_reaches_a_successor_that_was_prepared_without_it([Values] bool isElsewhere)
    {
        var first = Running;
        NodeOf(first).TryEnter = (task, _) => task.Id != first.Id;
        _cluster.UpdateNode(first.NodeId, node => node.Spec.Availability = isElsewhere ? NodeAvailability.Pause : NodeAvailability.Active);
        Update(spec => spec.Task.ForceUpdate++);
        var prepared = Live;
        Assert.That(prepared.Status.State, Is.EqualTo(TaskState.Ready));

        _cluster.UpdateNode(first.NodeId, node => node.Spec.Availability = NodeAvailability.Active);
        Report(first, TaskState.Shutdown, s_name);
        Pass();
        Assert.That((Running.NodeId, Running.SlotVolumes.Volumes.Single().Name), Is.EqualTo((first.NodeId, s_name)));
        Assert.That(Running.Lineage.Turn, Is.EqualTo(prepared.Lineage.Turn));
        Assert.That(_cluster.View.Services.Get(_id)!.UpdateStatus.State, Is.EqualTo(UpdateStatus.Types.UpdateState.UpdateCompleted));
    }

    [Test]
    public void A_task_waits_for_a_dead_host_only_if_it_has_written([Values] bool hasWritten)
    {
        var first = Running;
        Report(first, TaskState.Running, hasWritten ? s_name : null);
        NodeOf(first).Kill();
        Pass();
        Pass();
        Assert.That(Live.Status.State, Is.EqualTo(hasWritten ? TaskState.Pending : TaskState.Running));
        Assert.That(Live.Status.Err, hasWritten ? Does.Contain(s_name).And.Contain(first.NodeId) : Is.Empty);
    }

    [Test]
    public void Two_tasks_use_no_volume_at_once([Values] bool hasWritten)
    {
        var first = Running;
        Report(first, TaskState.Running, hasWritten ? s_name : null);
        _cluster.Nodes.ForEach(node => node.TryEnter = (_, state) => state != TaskState.Running);
        Update(spec =>
        {
            spec.Update = new() { Order = UpdateConfig.Types.UpdateOrder.StartFirst };
            spec.Task.ForceUpdate++;
        });
        Assert.That(_cluster.Running(_id).Count(), Is.EqualTo(hasWritten ? 0 : 1));
    }

    [Test]
    public void A_write_that_is_reported_late_is_kept_beside_the_later_one()
    {
        _cluster.KeepHistory(5);
        var first = Running;
        NodeOf(first).Kill();
        Pass();
        Pass();
        var later = new string('b', 64);
        Report(Running, TaskState.Running, later);
        Report(first, TaskState.Failed, s_name);
        Update(spec => spec.Task.ForceUpdate++);
        Assert.That(Running.SlotVolumes.Volumes.Single().Name, Is.EqualTo(later));
        var reason = new Explainer(_cluster.View, _cluster.Now).Of(_cluster.View.Services.Get(_id)!).Reasons
            .Single(one => one.Text.Contains(s_name, StringComparison.Ordinal));
        Assert.That(reason.Remedy, Does.Contain($"swarm volume export --node {first.NodeId} {s_name}"));

        _cluster.Commit(transaction => VolumeHandover.Complete(transaction, s_name, first.NodeId, Running.NodeId, isStamped: false));
        var moved = VolumeCopy.Named(_cluster.View, s_name).Single(copy => copy.NodeId == Running.NodeId);
        Assert.That(moved.Status, Is.EqualTo("left behind"));
    }

    [Test]
    public void The_policy_anywhere_gives_each_task_a_new_volume_until_it_is_removed()
    {
        UpdateCluster(cluster => (cluster.Spec.Annotations ??= new()).Labels[KnownLabels.VolumePolicy.Name] = "anywhere");
        Update(spec => spec.Task.ForceUpdate++);
        var task = Running;
        Assert.That(task.SlotVolumes, Is.Null);

        UpdateCluster(cluster => cluster.Spec.Annotations.Labels.Clear());
        Pass();
        Assert.That((Running.Id, Running.SlotVolumes), Is.EqualTo((task.Id, new SlotVolumeList())));
    }

    [Test]
    public void Another_mount_takes_its_place_and_a_rollback_brings_it_back()
    {
        Report(Running, TaskState.Running, s_name);
        Update(spec => spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Tmpfs, Target = "/data/" }));
        Assert.That(Running.SlotVolumes.Volumes, Is.Empty);
        Update(spec => spec.Task.Container.Mounts.Clear());
        Assert.That(Running.SlotVolumes.Volumes.Single().Name, Is.EqualTo(s_name));
    }

    [Test]
    public void A_node_cannot_claim_another_slot_s_volume_or_a_named_one()
    {
        Update(spec => spec.Replicated.Replicas = 2);
        var tasks = _cluster.Running(_id).OrderBy(task => task.Slot).ToList();
        Report(tasks[0], TaskState.Running, s_name);
        Report(tasks[1], TaskState.Running, s_name);
        Report(tasks[1], TaskState.Running, "data");
        Assert.That(SlotVolumeRecords.All(_cluster.View).Select(secret => secret.SlotVolumes.Slot), Is.EqualTo([1UL]));
    }

    [Test]
    public void A_global_task_finds_the_volume_of_its_node_and_keeps_nobody_there()
    {
        _id = _cluster.AddService(Specs.Global("agent"));
        Pass();
        var first = _cluster.Running(_id).First();
        NodeOf(first).TryEnter = (task, _) => task.Id != first.Id;
        Update(spec => spec.Task.ForceUpdate++);
        Report(first, TaskState.Shutdown, s_name);
        Pass();
        var tasks = _cluster.Running(_id).ToList();
        Assert.That(tasks, Has.Count.EqualTo(3));
        Assert.That(tasks.Where(task => task.HasSlotVolumes()).Select(task => task.NodeId), Is.EqualTo([first.NodeId]));
        Assert.That(VolumeCopy.Named(_cluster.View, s_name).Single().IsOwned, Is.False);
    }

    [Test]
    public void The_volume_goes_with_its_service()
    {
        var home = Running.NodeId;
        _cluster.UpdateNode(home, node => node.Description.MovesVolumes = true);
        Report(Running, TaskState.Running, s_name);
        Update(spec => spec.Replicated.Replicas = 0);
        bool IsDiscarded() => _cluster.View.Nodes.Get(home)!.VolumeOrders.Any(order => order.Action == VolumeOrder.Types.Action.Discard);
        Assert.That(IsDiscarded(), Is.False);

        _cluster.RemoveService(_id);
        Pass();
        Assert.That(IsDiscarded(), Is.True);
        _cluster.Commit(transaction => VolumeCatalogService.Apply(transaction, home, new() { SeenIndex = transaction.View.Index }));
        Pass();
        Assert.That(SlotVolumeRecords.All(_cluster.View), Is.Empty);
    }

    /// <summary>Stores a status as the dispatcher does.</summary>
    private void Report(SwarmTask task, TaskState state, string? written) => _cluster.Commit(transaction =>
    {
        var status = new TaskStatus { State = state, Timestamp = transaction.Now };
        status.WrittenVolumes.AddRange(written is null ? [] : [new SlotVolume { Path = "/data", Name = written, IsOfImage = true }]);
        transaction.Update(transaction.View.Tasks.Get(task.Id)!.WithStatus(status, "manager", transaction.Now));
        new SlotVolumesFeature().TakeStatus(transaction, task.Id, status);
    });

    private void Update(Action<ServiceSpec> change)
    {
        _cluster.UpdateService(_id, change);
        Pass();
    }

    private void UpdateCluster(Action<Cluster> change) => _cluster.Commit(transaction =>
    {
        var cluster = transaction.View.Cluster!.Clone();
        change(cluster);
        transaction.Update(cluster);
    });

    private SimNode NodeOf(SwarmTask task) => _cluster.Nodes.Single(node => node.Id == task.NodeId);

    private void Pass() => _cluster.Advance(TimeSpan.FromSeconds(20));
}
