using SwarmNet.Features.Diagnostics;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Grammar.Labels;
using SwarmNet.Linux;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>What becomes of data when nobody has named a volume policy.</summary>
[TestFixture]
public sealed class SafeDefaultTests
{
    // The ledger expects one copy of every volume but this one.
    private const string Copied = WriteLedger.Unprotected;

    private SimSwarm _swarm = null!;

    [SetUp]
    public void SetUp() => _swarm = new SimSwarm(1, level: FeatureLevel.Current);

    [TearDown]
    public async Task TearDown() => await _swarm.DisposeAsync();

    [Test]
    public void A_drain_or_a_new_constraint_takes_the_volume_along(
        [Values("data", "data-{{.Task.Slot}}")] string volume, [Values("drain", "start-first", "constraint")] string cause)
    {
        var home = Start("db", volume);
        var other = _swarm.Hosts.First(host => host != home);
        if (cause == "constraint")
        {
            var spec = Named("db").Spec.Clone();
            spec.Task.Placement.Constraints.Add($"node.hostname=={other.Name}");
            Assert.That(VolumeWarnings.Of(_swarm.View, spec).Single(), Does.EndWith("so it moves with the task"));
            Update("db", stored => stored.Task = spec.Task);
        }
        else
        {
            Update("db", spec => spec.Annotations.Labels[cause == "drain" ? "other" : "swarmnet.move-order"] = "start-first");
            Drain(home);
        }

        Assert.That(HostOf("db"), Is.Not.EqualTo(home));
        Assert.That(_swarm.Ledger.IsNewest(volume.Replace("{{.Task.Slot}}", "1"), HostOf("db")));
        Assert.That(VolumeReasons.OfDrain(_swarm.View, home.Node!), Is.EqualTo((false, new List<string>())));
    }

    [Test]
    public void A_drain_names_the_volume_of_a_removed_service()
    {
        var home = Start("db", "data");
        _swarm.Cluster.RemoveService(Named("db").Id);
        Pass();
        Assert.That(VolumeWarnings.OfDrain(_swarm.View, home.Node!).Single(), Does.StartWith($"volume data stays on {home.Name}"));
    }

    [Test]
    public void A_one_off_command_does_not_change_the_policy_of_its_service()
    {
        Start("db", "data");
        var job = Spec("db-run-1", "data");
        (job.Annotations.Labels[KnownLabels.VolumePolicy.Name], job.Annotations.Labels[KnownLabels.OneOffOf.Name]) = ("stay", "db");
        _swarm.Cluster.AddService(job);
        Assert.That(VolumePolicy.Of(_swarm.View, Named("db").Spec).Kind, Is.EqualTo(PolicyKind.Follow));
    }

    [Test]
    public void A_task_waits_for_a_dead_host_and_the_first_remedy_loses_nothing(
        [Values("data", "/srv/data")] string source, [Values] bool isConstrained, [Values] bool isRemoved)
    {
        var home = Start("db", source);
        Update("db", spec => spec.Task.Placement.Constraints.AddRange(isConstrained ? [$"node.hostname=={home.Name}"] : []));
        _swarm.PowerOff(home);
        _swarm.Settle();
        if (isRemoved)
        {
            _swarm.RemoveNode(home.Node!);
        }

        _swarm.Cluster.Elect();
        _swarm.Settle();
        var reason = Why("db").Reasons[0];
        Assert.That(Running("db"), Is.Empty);
        Assert.That(reason.Text, Does.Contain($"{source} on {home.Name}"));
        Assert.That(reason.Remedy, Does.StartWith(isRemoved ? $"join {home.Name}" : $"start {home.Name} again"));

        (isRemoved ? home.Join : (Action)home.Start)();
        Pass();
        Assert.That(HostOf("db"), Is.EqualTo(home));
    }

    [Test]
    public void A_power_cut_during_the_copy_of_a_drain_loses_nothing([Range(1, 12)] int ticks, [Values] bool isSource)
    {
        var home = Start("db", "data");
        _swarm.SetAvailability(home, NodeAvailability.Drain);
        Enumerable.Range(0, ticks * 2).ToList().ForEach(_ => _swarm.Tick());
        var victims = _swarm.Hosts.FindAll(host => host == home == isSource);
        victims.ForEach(_swarm.PowerOff);
        _swarm.Settle();
        victims.ForEach(host => host.Start());
        Pass();
        Assert.That(HostOf("db"), Is.Not.EqualTo(home));
        Assert.That(_swarm.Ledger.IsNewest("data", HostOf("db")));
    }

    [TestCase("engine", "a Docker Engine keeps the volumes")]
    [TestCase("alone", "no other node takes it")]
    [TestCase("bind", "it writes to /srv/data of that host")]
    [TestCase("both", "it writes to /srv/data of that host")]
    public void A_task_whose_data_cannot_move_keeps_running_on_a_drained_node(string cause, string text)
    {
        var home = Start("db", cause switch { "bind" => ["/srv/data"], "both" => ["/srv/data", "data"], _ => ["data"] });
        Update("db", spec => spec.Annotations.Labels["swarmnet.move-order"] = "start-first");
        var task = Running("db").Single().Id;
        _swarm.Cluster.UpdateNode(home.Node!.Id, node => node.Description.MovesVolumes = cause != "engine");
        _swarm.Hosts.FindAll(_ => cause == "alone").ForEach(host => _swarm.SetAvailability(host, NodeAvailability.Pause));
        Drain(home);
        _swarm.Cluster.Elect();
        Pass();

        var (isMoving, failures) = VolumeReasons.OfDrain(_swarm.View, home.Node!);
        Assert.That(Running("db").Single().Id, Is.EqualTo(task));
        Assert.That((isMoving, failures.Count), Is.EqualTo((false, 1)));
        Assert.That(failures[0], Does.StartWith($"db.1: keeps running on {home.Name}").And.Contain(text));
        Assert.That(Remedies.In(Why("db").Reasons[0].Remedy).Select(remedy => remedy.Loses), Is.Not.Empty.And.All.Empty);
    }

    [Test]
    public void A_stranded_task_moves_as_soon_as_a_node_can_take_it()
    {
        var home = Start("db", "data");
        var others = _swarm.Hosts.FindAll(host => host != home);
        others.ForEach(host => _swarm.SetAvailability(host, NodeAvailability.Pause));
        Drain(home);
        _swarm.SetAvailability(others[1], NodeAvailability.Active);
        Pass();
        Assert.That(HostOf("db"), Is.EqualTo(others[1]));
    }

    [Test]
    public void The_first_replica_keeps_its_copy_through_scaling_and_the_others_run_anywhere([Values(Copied, "/srv/data")] string source)
    {
        var home = Start("db", source);
        Scale("db", 3);
        var further = HostOf("db", 2);
        _swarm.PowerOff(further);
        Pass();
        Assert.That(Running("db"), Has.Count.EqualTo(3));

        further.Start();
        _swarm.PowerOff(home);
        Pass();
        Assert.That(Running("db").Select(task => task.Slot), Is.EquivalentTo((ulong[])[2, 3]));

        Scale("db", 1);
        Assert.That(Running("db"), Is.Empty, "the slot with the oldest copy is the one that remains");
        home.Start();
        Pass();
        Assert.That(HostOf("db"), Is.EqualTo(home));
    }

    [Test]
    public void The_copies_of_replicas_that_were_scaled_away_do_not_block_a_drain()
    {
        var home = Start("db", Copied);
        var write = home.Disk.Volumes[Copied].Writes[0];
        Scale("db", 3);
        Scale("db", 1);
        Drain(home);
        Assert.That(HostOf("db"), Is.Not.EqualTo(home));
        Assert.That(HostOf("db").Disk.Volumes[Copied].Writes, Does.Contain(write));
    }

    [Test]
    public void The_replica_that_scaling_down_has_left_keeps_its_copy_also_through_zero()
    {
        var spec = Spec("db", Copied);
        spec.Replicated.Replicas = 2;
        _swarm.Cluster.AddService(spec);
        Pass();
        var (first, second) = (HostOf("db", 1), HostOf("db", 2));
        Drain(first);
        Assert.That(HostOf("db", 1), Is.Not.EqualTo(first).And.Not.EqualTo(second));

        Scale("db", 1);
        Assert.That(Running("db").Single().Slot, Is.EqualTo(2));
        Scale("db", 0);
        Scale("db", 1);
        Assert.That(HostOf("db"), Is.EqualTo(second));
    }

    [Test]
    public void A_volume_for_each_slot_moves_without_the_copy_that_replicas_share()
    {
        var spec = Spec("db", "data-{{.Task.Slot}}", Copied);
        spec.Replicated.Replicas = 3;
        _swarm.Cluster.AddService(spec);
        Pass();
        var home = HostOf("db", 2);
        Drain(home);
        Assert.That(Running("db"), Has.Count.EqualTo(3));
        Assert.That(HostOf("db", 2), Is.Not.EqualTo(home));
    }

    [Test]
    public void Services_that_share_a_volume_run_and_move_together(
        [Values("data", "data:ro")] string mount, [Values(1, 3)] int replicas, [Values("before", "with", "after")] string order)
    {
        if (mount == "data" && replicas > 1 && order == "before")
        {
            // Each of those replicas has written a copy of its own by then.
            return;
        }

        var sharer = Spec("backup", mount);
        sharer.Replicated.Replicas = (ulong)replicas;
        ServiceSpec[] specs = order == "after" ? [Spec("db", "data"), sharer] : [sharer, Spec("db", "data")];
        _swarm.Cluster.AddService(specs[0]);
        (order == "with" ? () => { } : (Action)Pass)();
        _swarm.Cluster.AddService(specs[1]);
        Pass();
        var home = HostOf("db");
        Assert.That(HostsOf("backup"), Has.Count.EqualTo(replicas).And.All.EqualTo(home));

        Drain(home);
        Assert.That(HostsOf("backup"), Has.Count.EqualTo(replicas).And.All.EqualTo(HostOf("db")).And.None.EqualTo(home));
    }

    [Test]
    public void A_job_runs_where_the_volume_is()
    {
        var home = Start("db", "data");
        var job = Spec("dump", "data:ro");
        job.ReplicatedJob = new ReplicatedJob { MaxConcurrent = 1, TotalCompletions = 1 };
        var id = _swarm.Cluster.AddService(job);
        Pass();
        Assert.That(_swarm.View.TasksOfService(id).Select(task => task.NodeId), Is.Not.Empty.And.All.EqualTo(home.Node!.Id));
    }

    [Test]
    public void A_new_volume_is_made_where_its_other_services_can_run([Range(0, 2)] int index)
    {
        var backup = Spec("backup", "data:ro");
        backup.Task.Placement.Constraints.Add($"node.hostname=={_swarm.Hosts[index].Name}");
        _swarm.Cluster.AddService(Spec("db", "data"));
        _swarm.Cluster.AddService(backup);
        Pass();
        Assert.That(_swarm.Hosts.FindAll(host => host.Disk.Has("data")), Is.EqualTo([_swarm.Hosts[index]]));
    }

    [Test]
    public void Services_whose_constraints_exclude_each_other_keep_separate_copies_for_good()
    {
        foreach (var (name, host) in new[] { ("one", "h1"), ("two", "h2") })
        {
            var spec = Spec(name, Copied);
            spec.Task.Placement.Constraints.Add($"node.hostname=={host}");
            _swarm.Cluster.AddService(spec);
            Pass();
        }

        Update("one", spec => spec.Task.Placement.Constraints.Clear());
        Update("two", spec => (spec.Task.Placement, spec.Task.ForceUpdate) = (new(), 1));
        Assert.That((HostOf("one").Name, HostOf("two").Name), Is.EqualTo(("h1", "h2")));
        Assert.That(Why("two").Reasons.Single().Text, Does.EndWith("on h2, which is separate from that of one on h1"));
    }

    [Test]
    public void A_reader_in_a_store_from_before_the_defaults_keeps_its_own_copy()
    {
        var home = Start("db", Copied);
        var reader = Spec("backup", Copied + ":ro");
        reader.Annotations.Labels[KnownLabels.VolumePolicy.Name] = "anywhere";
        _swarm.SetAvailability(home, NodeAvailability.Pause);
        _swarm.Cluster.AddService(reader);
        Pass();
        var (apart, task) = (HostOf("backup"), Running("backup").Single().Id);
        _swarm.Cluster.Commit(transaction =>
        {
            var node = transaction.View.Nodes.Get(home.Node!.Id)!.Clone();
            node.Spec.Availability = NodeAvailability.Active;
            node.Volumes.Single().Keepers.Clear();
            transaction.Update(node);
            var service = Named("backup").Clone();
            service.Spec.Annotations.Labels.Clear();
            transaction.Update(service);
            transaction.Update(new Cluster(transaction.View.Cluster!) { HasSafeDefaults = false });
        });
        _swarm.Cluster.Elect();
        Pass();
        Assert.That((ReaderMigration.IsDue(_swarm.View), Running("backup").Single().Id), Is.EqualTo((false, task)));

        Update("backup", spec => spec.Task.ForceUpdate++);
        Assert.That((HostOf("db"), HostOf("backup")), Is.EqualTo((home, apart)));
        Assert.That(Why("backup").Reasons.Select(reason => reason.Text), Has.Some.Contains($"separate from that of db on {home.Name}"));
    }

    [Test]
    public void Replicas_that_share_the_only_copy_move_with_it_or_wait_for_it([Values(2, 3)] int replicas, [Values] bool isDrained)
    {
        var home = StartOnOneHost("web", "data", replicas);
        if (isDrained)
        {
            Drain(home);
            Assert.That(HostsOf("web").Distinct().Single(), Is.Not.EqualTo(home));
            Assert.That(HostsOf("web"), Has.Count.EqualTo(replicas));
            Assert.That(_swarm.Ledger.IsNewest("data", HostsOf("web")[0]));
            return;
        }

        _swarm.PowerOff(home);
        Pass();
        Assert.That(Running("web"), Is.Empty);
        Assert.That(Why("web").Reasons[0].Text, Does.Contain($"data on {home.Name}"));
    }

    [Test]
    public void A_drain_names_the_copy_that_a_further_replica_leaves()
    {
        Start("db", Copied);
        Scale("db", 2);
        Assert.That(
            VolumeWarnings.OfDrain(_swarm.View, HostOf("db", 2).Node!).Single(),
            Does.StartWith($"db.2 will start on another node without its copy of volume {Copied}"));
    }

    [Test]
    public void An_update_names_the_volume_that_it_no_longer_mounts()
    {
        var home = Start("db", "data");
        Assert.That(VolumeWarnings.OfDropped(_swarm.View, Named("db").Spec, Spec("db", "data")), Is.Empty);
        Assert.That(
            VolumeWarnings.OfDropped(_swarm.View, Named("db").Spec, Spec("db", "other")).Single(), Does.Contain($"data on {home.Name}"));
    }

    [Test]
    public void A_replica_that_waits_holds_up_no_update_and_is_scaled_away_first(
        [Values("data-{{.Task.Slot}}", "/srv/{{.Task.Slot}}")] string source)
    {
        var spec = Spec("db", source);
        (spec.Replicated.Replicas, spec.Update.Parallelism) = (3, 1);
        _swarm.Cluster.AddService(spec);
        Pass();
        _swarm.PowerOff(HostOf("db", 1));
        Pass();
        Update("db", stored => stored.Task.ForceUpdate++);
        Assert.That(Running("db").Select(task => task.Spec.ForceUpdate), Is.EqualTo((ulong[])[1, 1]));

        Scale("db", 1);
        Assert.That(Running("db"), Has.Count.EqualTo(1));
    }

    [Test]
    public void A_replica_that_was_scaled_away_waits_for_a_removed_node_only_if_that_was_not_drained(
        [Values("data-{{.Task.Slot}}", "/srv/{{.Task.Slot}}")] string source, [Values] bool isDrained)
    {
        Start("db", source);
        Scale("db", 2);
        var host = HostOf("db", 2);
        Scale("db", 1);
        _swarm.SetAvailability(host, isDrained ? NodeAvailability.Drain : NodeAvailability.Active);
        _swarm.Ledger.GiveUp(host);
        _swarm.PowerOff(host);
        _swarm.RemoveNode(host.Node!);
        Scale("db", 2);
        Assert.That(Running("db"), Has.Count.EqualTo(isDrained ? 2 : 1));
    }

    [Test]
    public void A_copy_remembers_every_replica_that_uses_it()
    {
        const int Replicas = 230;
        var home = StartOnOneHost("web", "data", Replicas);
        Assert.That(home.Node!.Volumes.Single().Users, Has.Count.EqualTo(Replicas));
        Assert.That(Running("web").Select(task => KeptVolumes.Of(_swarm.View, task).Count), Is.All.EqualTo(1));
    }

    [Test]
    public void A_full_node_forgets_no_path_and_gets_no_further_one()
    {
        var home = Start("db", "/srv/data");
        _swarm.Cluster.UpdateNode(home.Node!.Id, node => node.HostPaths.AddRange(
            Enumerable.Range(0, 5000).Select(number => new HostPath { Path = $"/srv/{number:D100}", Users = { "gone.1" } })));
        var other = Spec("other", "/srv/other");
        other.Task.Placement.Constraints.Add($"node.hostname=={home.Name}");
        _swarm.Cluster.AddService(other);
        Update("db", spec => spec.Task.ForceUpdate++);
        Assert.That((HostOf("db"), home.Node!.HostPaths.Count), Is.EqualTo((home, 5001)));
        Assert.That(_swarm.Waiting.Single().Status.Err, Does.Contain("have reached their limit"));
        Assert.That(Why("other").Reasons.Select(reason => reason.Text), Has.Some.Contains("have reached their limit"));
    }

    [TestCase("site_.-nginx.conf", "/etc/nginx/nginx.conf", VolumeContents.Unchanged, true)]
    [TestCase("site_.-nginx.conf", "/etc/nginx/nginx.conf", VolumeContents.Data, false)]
    [TestCase("site_.-nginx.conf", "/etc/nginx/nginx.conf", VolumeContents.Unknown, false)]
    [TestCase("site_.-logs", "/var/log", VolumeContents.Data, false)]
    [TestCase("site_.web-data.{{.Task.Slot}}", "/data", VolumeContents.Unchanged, true)]
    [TestCase("site_.web-data.{{.Task.Slot}}", "/data", VolumeContents.Data, false)]
    [TestCase("site_.web-tmp.{{.Task.Slot}}", "/tmp", VolumeContents.Data, true)]
    [TestCase("site_data", "/data", VolumeContents.Unchanged, false)]
    public void A_project_waits_for_a_dead_host_only_for_data(string source, string target, VolumeContents contents, bool failsOver)
    {
        var home = StartProject(source, target, contents, "site_web");
        _swarm.PowerOff(home);
        Pass();
        Assert.That(Running("site_web"), Has.Count.EqualTo(failsOver ? 1 : 0));
        Assert.That(Why("site_web").IsHealthy, Is.EqualTo(failsOver));
    }

    [Test]
    public void Services_that_share_an_unchanged_path_fail_over_together_and_a_late_write_is_named()
    {
        const string Volume = "site_.-shared";
        var home = StartProject(Volume, "/shared", VolumeContents.Unchanged, "site_web", "site_worker");
        _swarm.PowerOff(home);
        Pass();
        Assert.That(HostOf("site_web"), Is.EqualTo(HostOf("site_worker")).And.Not.EqualTo(home));

        home.Contents[Volume] = VolumeContents.Data;
        home.Start();
        Pass();
        Assert.That(Why("site_web").Reasons.Single().Remedy, Does.Contain($"swarm volume export --node {home.Name} {Volume}"));
    }

    [Test]
    public void A_global_service_keeps_no_volume_on_its_node()
    {
        var agent = Spec("agent", "data:ro");
        agent.Global = new GlobalService();
        _swarm.Cluster.AddService(agent);
        var home = Start("db", "data");
        var before = Running("agent").ConvertAll(task => task.Id);
        Drain(home);
        Assert.That(HostOf("db"), Is.Not.EqualTo(home));
        Assert.That(Running("agent"), Has.Count.EqualTo(2));
        Assert.That(
            Running("agent").Where(task => !before.Contains(task.Id)).Select(task => task.NodeId), Is.EqualTo([HostOf("db").Node!.Id]));
    }

    [TestCase("/")]
    [TestCase("/proc")]
    [TestCase("/sys/fs/cgroup")]
    [TestCase("/dev/dri")]
    [TestCase("/run/app")]
    [TestCase("/var/run/docker.sock")]
    [TestCase("/tmp/cache/")]
    [TestCase("/etc/localtime")]
    [TestCase("/srv/data:ro")]
    [TestCase("/mnt/nfs")]
    [TestCase("data:ro")]
    public void What_holds_no_data_of_the_task_keeps_it_nowhere(string source)
    {
        var home = Start("web", source);
        var report = new ReportHostPathsRequest { IsExempt = { ["/mnt/nfs"] = true } };
        _swarm.Cluster.Commit(transaction => HostPathRecords.Report(transaction, home.Node!.Id, report));
        _swarm.PowerOff(home);
        Pass();
        Assert.That(HostOf("web"), Is.Not.EqualTo(home));
    }

    [Test]
    public void A_bound_path_keeps_its_task_until_it_is_released([Values("/etc/app", "/var/log", "/running", "/tmp/../srv")] string path)
    {
        var home = Start("db", path);
        _swarm.Cluster.RemoveService(Named("db").Id);
        _swarm.SetAvailability(home, NodeAvailability.Pause);
        _swarm.Cluster.AddService(Spec("db", path));
        Pass();
        Assert.That(Running("db"), Is.Empty);

        var release = Remedies.In(Why("db").Reasons[0].Remedy)[^1].Command.Split(' ');
        Assert.That(_swarm.Try(transaction => VolumeRelease.Release(transaction, release[3].Trim('\''), release[4])), Is.Null);
        Pass();
        Assert.That(HostOf("db"), Is.Not.EqualTo(home));
    }

    [Test]
    public void A_path_that_is_in_use_is_not_released()
    {
        var home = Start("db", "/srv/data");
        Assert.That(
            _swarm.Try(transaction => VolumeRelease.Release(transaction, "/srv/data", home.Name)), Does.EndWith("stop the service"));
    }

    [Test]
    public void The_policy_anywhere_of_the_swarm_chooses_Dockers_behaviour([Values("data", "/srv/data")] string source)
    {
        _swarm.Cluster.Commit(transaction =>
        {
            var cluster = transaction.View.Cluster!.Clone();
            (cluster.Spec.Annotations ??= new()).Labels["swarmnet.volume-policy"] = "anywhere";
            transaction.Update(cluster);
        });
        var home = Start("db", source == "data" ? Copied : source);
        Drain(home);
        Assert.That(HostOf("db"), Is.Not.EqualTo(home));
        Assert.That(VolumeMoves.All(_swarm.View), Is.Empty);
    }

    [TestCase("/srv/data", false)]
    [TestCase("/mnt/share/data", true)]
    [TestCase("/mnt/shared", false)]
    [TestCase("/mnt/share/local/data", false)]
    [TestCase("/mnt/gluster", true)]
    public void A_path_is_on_shared_storage_if_its_innermost_mount_is(string path, bool isShared)
    {
        string[] lines =
        [
            "1 0 8:1 / / rw - ext4 /dev/sda1 rw", "2 1 0:40 / /mnt/share rw - autofs systemd-1 rw",
            "3 2 0:41 / /mnt/share rw - nfs4 nas:/ rw",
            "4 3 8:2 / /mnt/share/local rw - xfs /dev/sdb rw", "5 1 0:42 / /mnt/gluster rw - fuse.glusterfs one:/data rw",
        ];
        var mounts = lines.Select(line => MountInfo.TryParse(line, out var mount) ? mount : throw new FormatException(line));
        Assert.That(HostPathProbe.IsOnSharedStorage(path, mounts), Is.EqualTo(isShared));
    }

    [Test]
    [Platform("Linux")]
    public void A_link_is_judged_by_what_it_leads_to()
    {
        var folder = Directory.CreateDirectory(Path.Combine(TestContext.CurrentContext.WorkDirectory, $"links-{Guid.NewGuid():N}"));
        try
        {
            File.CreateSymbolicLink(Path.Combine(folder.FullName, "device"), "/dev/zero");
            File.CreateSymbolicLink(Path.Combine(folder.FullName, "data"), "/usr");
            Assert.That(HostPathProbe.IsExempt(Path.Combine(folder.FullName, "device")));
            Assert.That(HostPathProbe.IsExempt(Path.Combine(folder.FullName, "data", "missing")), Is.False);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>A source that starts with a slash is bound.</summary>
    private static ServiceSpec Spec(string name, params string[] sources)
    {
        var spec = SimSwarm.Service(name, null, [.. sources.Select(source => source.PadRight(3, '/'))]);
        spec.Task.Container.Mounts.Where(mount => mount.Source[0] == '/').ToList()
            .ForEach(mount => mount.Type = Mount.Types.MountType.Bind);
        return spec;
    }

    private SimHost Start(string name, params string[] sources)
    {
        _swarm.Cluster.AddService(Spec(name, sources));
        Pass();
        return HostOf(name);
    }

    private SimHost StartOnOneHost(string name, string volume, int replicas)
    {
        _swarm.Hosts[1..].ForEach(host => _swarm.SetAvailability(host, NodeAvailability.Pause));
        var spec = Spec(name, volume);
        spec.Replicated.Replicas = (ulong)replicas;
        _swarm.Cluster.AddService(spec);
        Pass();
        _swarm.Hosts[1..].ForEach(host => _swarm.SetAvailability(host, NodeAvailability.Active));
        return _swarm.Hosts[0];
    }

    /// <summary>The ledger takes every start for a write, so it is told to expect nothing.</summary>
    private SimHost StartProject(string source, string target, VolumeContents contents, params string[] services)
    {
        var volume = source.Replace("{{.Task.Slot}}", "1");
        _swarm.Hosts.ForEach(host => host.Contents[volume] = contents);
        foreach (var spec in services.Select(name => Spec(name, source)))
        {
            spec.Task.Container.Mounts[0].Target = target;
            spec.Annotations.Labels[ReplicaNames.StackLabel] = "site";
            spec.Annotations.Labels[KnownLabels.VolumePolicy.Name] = "follow";
            spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = services[0];
            _swarm.Cluster.AddService(spec);
        }

        Pass();
        _swarm.Ledger.GiveUp(volume, null);
        return HostOf(services[0]);
    }

    private void Pass()
    {
        for (var round = 0; round < 4; round++)
        {
            _swarm.Settle();
            _swarm.Cluster.Advance(TimeSpan.FromSeconds(3));
        }
    }

    private void Update(string name, Action<ServiceSpec> change)
    {
        _swarm.Update(name, change);
        Pass();
    }

    private void Scale(string name, ulong replicas) => Update(name, spec => spec.Replicated.Replicas = replicas);

    private void Drain(SimHost host)
    {
        _swarm.SetAvailability(host, NodeAvailability.Drain);
        Pass();
    }

    private Service Named(string name) => _swarm.View.Services.FindByName(name)!;

    private List<SwarmTask> Running(string name) =>
        [.. _swarm.View.TasksOfService(Named(name).Id).Where(task => task.IsRunnable() && task.Status.State == TaskState.Running)];

    private List<SimHost> HostsOf(string name) => Running(name).ConvertAll(task => _swarm.HostOf(task.NodeId)!);

    private SimHost HostOf(string name, ulong? slot = null) =>
        Running(name).FindAll(task => task.Slot == (slot ?? task.Slot)) is [var task]
            ? _swarm.HostOf(task.NodeId)!
            : throw new AssertionException($"{name} does not have one running task:\n{_swarm.Dump()}");

    private Explanation Why(string name) => new Explainer(_swarm.View, _swarm.Cluster.Now).Of(Named(name));
}
