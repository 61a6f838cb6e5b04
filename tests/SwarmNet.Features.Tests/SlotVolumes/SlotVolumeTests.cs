using Google.Protobuf.WellKnownTypes;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.SlotVolumes;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Control;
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

    private Service Stored => _cluster.View.Services.Get(_id)!;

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
        Assert.That(Live.Status.Err, hasWritten ? Is.EqualTo($"waiting for volume /data on {first.NodeId}") : Is.Empty);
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
    public void A_first_write_that_a_start_first_update_has_overtaken_is_named()
    {
        var first = Running;
        NodeOf(first).TryEnter = (task, _) => task.Id != first.Id;
        Update(spec => (spec.Update, spec.Task.ForceUpdate) = (new() { Order = UpdateConfig.Types.UpdateOrder.StartFirst }, 1));
        Report(first, TaskState.Shutdown, s_name);
        Pass();
        Assert.That(Running.HasSlotVolumes(), Is.False);
        Assert.That(
            new Explainer(_cluster.View, _cluster.Now).Of(Stored).Reasons.Select(reason => reason.Text),
            Has.One.Contains("started without its earlier data in /data"));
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
            .Single(one => one.Text.Contains("earlier data in /data", StringComparison.Ordinal));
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
    public void The_volume_of_a_removed_service_is_set_aside_once_its_node_knows_that_order()
    {
        var home = Running.NodeId;
        _cluster.UpdateNode(home, node => (node.Description.MovesVolumes, node.Description.FeatureLevel) = (true, FeatureLevel.Floor));
        Report(Running, TaskState.Running, s_name);
        var (before, service) = (_cluster.View, Stored);
        _cluster.RemoveService(_id);
        Pass();
        Assert.That(SlotChanges.WarnOfRemoval(before, service).Single(), Does.Contain("in /data stays"));
        Assert.That(RetiredOn(home), Is.Empty);

        _cluster.UpdateNode(home, node => node.Description.FeatureLevel = FeatureLevel.Current);
        Pass();
        Assert.That(RetiredOn(home), Is.EqualTo(["db.1-data"]));
        _cluster.Commit(transaction => VolumeCatalogService.Apply(transaction, home, new() { SeenIndex = transaction.View.Index }));
        Pass();
        Assert.That(SlotVolumeRecords.All(_cluster.View), Is.Empty);
    }

    [TestCase("/tmp", VolumeContents.Unknown)]
    [TestCase("/html", VolumeContents.Copies)]
    [TestCase("/data", VolumeContents.Unchanged)]
    public void What_the_previous_release_has_kept_without_need_holds_no_task_and_is_set_aside(string path, VolumeContents contents)
    {
        var first = Running;
        _cluster.UpdateNode(first.NodeId, node => node.Description.MovesVolumes = true);
        Report(first, TaskState.Running, Volume(path, VolumeContents.Unknown));
        Report(first, TaskState.Running, Volume(path, contents));
        Pass();
        Assert.That(RetiredOn(first.NodeId), Is.Empty, "its task still runs");

        _cluster.Nodes.ForEach(node => node.TryEnter = (_, state) => state != TaskState.Running);
        Update(spec => (spec.Update, spec.Task.ForceUpdate) = (new() { Order = UpdateConfig.Types.UpdateOrder.StartFirst }, 1));
        Assert.That(Running.Id, Is.EqualTo(first.Id), "the order stays start-first");

        _cluster.Nodes.ForEach(node => node.TryEnter = null);
        _cluster.Nodes.ForEach(node => node.Wake());
        Pass();
        Assert.That(Running.SlotVolumes.Volumes, Is.Empty);
        Assert.That(RetiredOn(first.NodeId), Is.EqualTo([$"db.1-{path[1..]}"]));
    }

    [Test]
    public void An_update_says_that_data_makes_it_stop_first([Values] bool hasData)
    {
        Report(Running, TaskState.Running, Volume(hasData ? "/data" : "/tmp", VolumeContents.Data));
        var after = Stored.Clone();
        (after.Spec.Update, after.Spec.Task.ForceUpdate) = (new() { Order = UpdateConfig.Types.UpdateOrder.StartFirst }, 1);
        var warnings = SlotChanges.WarnOfUpdate(_cluster.View, Stored, after).ToList();
        Assert.That(warnings, Has.Count.EqualTo(hasData ? 1 : 0).And.All.Contain("/data"));
    }

    [Test]
    public async Task A_new_image_is_refused_over_data_beside_the_old_ones_files_until_one_way_is_chosen([Values] bool keeps)
    {
        var first = Running;
        var volume = Volume("/html", VolumeContents.Data);
        (volume.CopiedImage, volume.CopiedImageId) = (first.Spec.Container.Image, "sha256:1");
        Report(first, TaskState.Running, volume);
        Assert.That(await RefusalAsync(spec => spec.Task.Container.Env.Add("A=1")), Is.Null);
        var second = Running.Id;
        Assert.That(
            await RefusalAsync(spec => spec.Task.Container.Image = "blog:2"),
            Does.Contain("--mount-add type=volume,target=/html").And.Contain("--label-add swarmnet.volume-policy=anywhere"));
        Assert.That(Running.Id, Is.EqualTo(second));

        Assert.That(await RefusalAsync(Choose), Is.Null);
        Assert.That(await RefusalAsync(spec => spec.Task.Container.Image = "blog:3"), Is.Null);
        Assert.That((Running.Spec.Container.Image, Running.HasSlotVolumes()), Is.EqualTo(("blog:3", keeps)));

        void Choose(ServiceSpec spec)
        {
            spec.Task.Container.Image = "blog:2";
            spec.Task.Container.Mounts.AddRange(keeps ? [Anonymous("/html")] : []);
            spec.Annotations.Labels[keeps ? "other" : KnownLabels.VolumePolicy.Name] = "anywhere";
        }
    }

    [Test]
    public async Task A_service_whose_tasks_fail_over_a_moved_tag_can_get_the_earlier_image_under_another_name()
    {
        var volume = Volume("/html", VolumeContents.Data);
        (volume.CopiedImage, volume.CopiedImageId) = (Running.Spec.Container.Image, "sha256:1");
        Report(Running, TaskState.Running, volume);
        _cluster.Nodes.ForEach(node => node.TryEnter = (_, state) => state != TaskState.Running);
        Update(spec => spec.Task.ForceUpdate++);
        Assert.That(await RefusalAsync(spec => spec.Task.Container.Image = "blog:earlier"), Is.Null);
    }

    [Test]
    public async Task Another_mount_over_data_is_refused_until_that_is_released(
        [Values("volume", "bind", "tmpfs", "up")] string kind, [Values(1, 3)] int replicas)
    {
        Update(spec => spec.Replicated.Replicas = (ulong)replicas);
        var task = _cluster.Running(_id).First();
        Report(task, TaskState.Running, Volume("/data", VolumeContents.Database));
        Assert.That(await RefusalAsync(Change), Does.Contain($"swarm volume release {s_name} {task.NodeId}"));

        Assert.That(await RefusalAsync(spec => spec.Replicated.Replicas = 0), Is.Null);
        _cluster.Commit(transaction => VolumeRelease.Release(transaction, s_name, task.NodeId));
        Assert.That(await RefusalAsync(Change), Is.Null);

        void Change(ServiceSpec spec)
        {
            var type = System.Enum.Parse<Mount.Types.MountType>(kind == "up" ? "volume" : kind, ignoreCase: true);
            var source = kind switch { "bind" => "/srv/data", "tmpfs" => "", _ => "data" };
            spec.Task.Container.Mounts.Add(new Mount { Type = type, Source = source, Target = "/data" });
            spec.Annotations.Labels[kind == "up" ? KnownLabels.ProjectGroup.Name : "other"] = "db";
        }
    }

    [TestCase("", true)]
    [TestCase("task's host name", true)]
    [TestCase("alone", false)]
    [TestCase("database", false)]
    [TestCase("database of a peer", false)]
    [TestCase("unexamined", false)]
    [TestCase("host name", false)]
    [TestCase("slot", false)]
    [TestCase("declared", false)]
    [TestCase("policy", false)]
    public void Only_an_interchangeable_replica_goes_on_without_a_dead_host(string trait, bool goesOn)
    {
        Update(spec =>
        {
            spec.Replicated.Replicas = trait == "alone" ? 1UL : 3;
            spec.Task.Container.Hostname = trait switch { "host name" => "rabbit", "task's host name" => "{{.Task.ID}}", _ => "" };
            spec.Task.Container.Env.Add(trait == "slot" ? "ID={{.Task.Slot}}" : "ID=1");
            spec.Task.Container.Mounts.AddRange(trait == "declared" ? [Anonymous("/data")] : []);
            spec.Annotations.Labels[trait == "policy" ? KnownLabels.VolumePolicy.Name : "other"] = "follow";
        });
        var tasks = _cluster.Running(_id).OrderBy(task => task.Slot).ToList();
        var contents = trait switch
        {
            "database" => VolumeContents.Database,
            "unexamined" => VolumeContents.Unknown,
            _ => VolumeContents.Data,
        };
        Report(tasks[0], TaskState.Running, Volume("/data", contents));
        if (trait == "database of a peer")
        {
            Report(tasks[1], TaskState.Running, new SlotVolume(Volume("/data", VolumeContents.Database)) { Name = new('b', 64) });
        }

        Lose(tasks[0], NodeOutage.Types.Evidence.HostSilent);
        Pass();
        Assert.That(_cluster.Running(_id).Any(task => task.Slot == 1 && task.Id != tasks[0].Id), Is.False, "the host may be booting");

        _cluster.Advance(TimeSpan.FromMinutes(1));
        var successor = _cluster.View.TasksOfService(_id).Single(task => task.Slot == 1 && task.IsRunnable());
        Assert.That((successor.Status.State == TaskState.Running, successor.HasSlotVolumes()), Is.EqualTo((goesOn, !goesOn)));
        Assert.That(VolumeCopy.Named(_cluster.View, s_name).Single().Status, Is.EqualTo(goesOn ? "left behind" : "current"));
        Assert.That(VolumeReasons.Of(_cluster.View, Stored).Select(reason => reason.IsNote), Is.EqualTo(goesOn ? [true] : (bool[])[]));
    }

    [Test]
    public void A_host_that_was_shut_down_gets_ten_minutes_to_return()
    {
        Update(spec => spec.Replicated.Replicas = 3);
        var task = _cluster.Running(_id).First();
        Report(task, TaskState.Running, Volume("/data", VolumeContents.Data));
        Lose(task, NodeOutage.Types.Evidence.ShutDown);
        SwarmTask Successor() => _cluster.View.TasksOfService(_id).Single(one => one.Slot == task.Slot && one.IsRunnable());
        _cluster.Advance(TimeSpan.FromMinutes(9));
        Assert.That(Successor().Status.State, Is.EqualTo(TaskState.Pending));
        _cluster.Advance(TimeSpan.FromMinutes(2));
        Assert.That(Successor().Status.State, Is.EqualTo(TaskState.Running));
    }

    [Test]
    public async Task More_anonymous_volumes_than_a_task_can_keep_are_refused() => Assert.That(
        await RefusalAsync(spec => spec.Task.Container.Mounts.AddRange(Enumerable.Range(0, SlotVolumeRules.MaxPerTask + 1)
            .Select(number => Anonymous($"/{number}")))),
        Does.Contain("can keep 100 anonymous volumes"));

    private static Mount Anonymous(string path) => new() { Type = Mount.Types.MountType.Volume, Target = path };

    private static SlotVolume Volume(string path, VolumeContents contents) =>
        new() { Path = path, Name = s_name, IsOfImage = true, Contents = contents };

    private void Report(SwarmTask task, TaskState state, string? written) =>
        Report(task, state, written is null ? null : new SlotVolume(Volume("/data", VolumeContents.Data)) { Name = written });

    /// <summary>Stores a status as the dispatcher does.</summary>
    private void Report(SwarmTask task, TaskState state, SlotVolume? written) => _cluster.Commit(transaction =>
    {
        var status = new TaskStatus { State = state, Timestamp = transaction.Now };
        status.WrittenVolumes.AddRange(written is null ? [] : [written]);
        transaction.Update(transaction.View.Tasks.Get(task.Id)!.WithStatus(status, "manager", transaction.Now));
        new SlotVolumesFeature().TakeStatus(transaction, task.Id, status);
    });

    private void Lose(SwarmTask task, NodeOutage.Types.Evidence evidence)
    {
        NodeOf(task).Kill();
        _cluster.UpdateNode(task.NodeId, node =>
        {
            node.Status.State = NodeState.Down;
            node.Outages.Add(new NodeOutage { DownAt = _cluster.Now.ToTimestamp(), Evidence = evidence });
        });
    }

    private IEnumerable<string> RetiredOn(string nodeId) => _cluster.View.Nodes.Get(nodeId)!.VolumeOrders
        .Where(order => order.Action == VolumeOrder.Types.Action.Retire).Select(order => order.RetiredName);

    /// <summary>Asks for a change as any client does. Null if it was accepted.</summary>
    private async Task<string?> RefusalAsync(Action<ServiceSpec> change)
    {
        var spec = Stored.Spec.Clone();
        change(spec);
        try
        {
            await new ControlApi(_cluster.Store).UpdateServiceAsync(_id, Stored.Meta.Version.Index, spec, RollbackMode.None, default);
            Pass();
            return null;
        }
        catch (ControlException refusal)
        {
            return refusal.Message;
        }
    }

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
