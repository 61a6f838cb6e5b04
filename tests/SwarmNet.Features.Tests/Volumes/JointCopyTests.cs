using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Testing;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>Three services of a project have a volume each, and have been deployed at different times.</summary>
internal sealed class JointCopyTests
{
    private static readonly string[] s_names = ["primary", "replica", "uploads"];
    private SimSwarm _swarm = null!;
    private string _network = "";

    [TearDown]
    public async Task TearDown() => await _swarm.DisposeAsync();

    [Test]
    public void They_fail_over_to_one_instant_whenever_their_host_falls_silent([Range(0, 24, 2)] int ticks)
    {
        Deploy(TestSeed.Or(ticks));
        var (home, addresses) = (HomeOf("primary"), Addresses());
        Pass(ticks / 2.0);
        _swarm.CutOff(home);
        Pass(40);

        Assert.That(
            s_names.Select(name => (HomeOf(name), HomeOf(name).Disk.StampOf(name)!.Id)).Distinct().Count(), Is.EqualTo(1), _swarm.Dump);
        Assert.That(Addresses(), Is.EqualTo(addresses));
        Assert.That(Dismiss("replica"), Is.EquivalentTo(s_names));
        Assert.That(Dismiss("uploads"), Is.Empty);
    }

    [Test]
    public void The_largest_set_fails_over_between_large_nodes()
    {
        Deploy(1, spec =>
        {
            var volumes = Enumerable.Range(100, spec.Annotations.Name == "uploads" ? JointCopies.MaxVolumes - 3 : 0);
            spec.Task.Container.Mounts.AddRange(volumes.Select(number => SimSwarm.Mount($"{number}")));
        });
        _swarm.Hosts.ForEach(host =>
            _swarm.Cluster.UpdateNode(host.Node!.Id, node => node.Spec.Annotations.Labels["x"] = new('x', 99_000)));
        Pass(30);
        _swarm.CutOff(HomeOf("primary"));
        Pass(40);

        Assert.That(_swarm.Waiting, Is.Empty);
        Assert.That(Dismiss("primary"), Has.Count.EqualTo(JointCopies.MaxVolumes));
    }

    [Test]
    public void A_waived_fence_passes_no_address_on()
    {
        Deploy(1, spec => spec.Annotations.Labels[KnownLabels.VolumeFence.Name] = "false");
        var addresses = Addresses();
        _swarm.Standbys.ExpectsFence = false;
        _swarm.CutOff(HomeOf("primary"));
        Pass(40);

        Assert.That(Addresses().Except(addresses).Count(), Is.EqualTo(3));
        Assert.That(Dismiss("shop"), Is.EquivalentTo(s_names));
    }

    [Test]
    public void One_command_fails_them_over_and_one_takes_them_back()
    {
        Deploy(1, spec => spec.Annotations.Labels.Remove(KnownLabels.VolumeFailover.Name));
        var home = HomeOf("primary");
        _swarm.PowerOff(home);
        Assert.That(_swarm.Standbys.FailOver("replica"), Is.Null);
        Pass(20);
        Assert.That(_swarm.Waiting, Is.Empty);
        Assert.That(RepeatedFailover.Find(_swarm.View, "primary"), Is.Not.Null);

        home.Start();
        Pass(20);
        var agent = _swarm.Cluster.Nodes.Single(node => node.Id == HomeOf("primary").Node!.Id);
        var enter = agent.TryEnter!;
        agent.TryEnter = (task, state) => task.ServiceAnnotations.Name != "primary" && enter(task, state);
        Assert.That(_swarm.Standbys.FailBack("uploads"), Is.Null);
        for (var tick = 0; tick < 100; tick++)
        {
            _swarm.Tick();
        }

        Assert.That(home.Disk.Mounts, Is.Empty, "one of them is still stopping on the other data");

        agent.TryEnter = enter;
        Pass(20);
        Assert.That(s_names.Select(HomeOf), Is.All.SameAs(home));
    }

    [Test]
    public void A_neighbour_with_other_settings_gains_nothing([Values] bool hasCopies)
    {
        Deploy(1, spec =>
        {
            if (spec.Annotations.Name == "uploads")
            {
                spec.Annotations.Labels.Remove(KnownLabels.VolumeFailover.Name);
                spec.Annotations.Labels.Remove(hasCopies ? "" : KnownLabels.VolumeCopyEvery.Name);
            }
        });
        var home = HomeOf("uploads");
        _swarm.CutOff(home);
        Pass(40);

        Assert.That(s_names.Where(home.Disk.IsMounted), Is.EqualTo(["uploads"]));
        Assert.That(_swarm.Waiting.Select(task => task.ServiceAnnotations.Name), Is.EqualTo(["uploads"]));
    }

    [Test]
    public void One_that_cannot_be_copied_or_started_leaves_and_comes_back([Values] bool isBound)
    {
        Deploy(1);
        _swarm.Standbys.WasOneRemoved = true;
        _swarm.Standbys.Fails = plan => !isBound && plan.Copies.Exists(copy => copy.Name == "replica");
        _swarm.Update("replica", spec =>
            spec.Task.Placement.Constraints.Add(isBound ? $"node.hostname=={HomeOf("replica").Name}" : "node.id!=x"));
        AssertProtectedFor(90, "primary", "uploads");
        Assert.That(NewestSetOf("primary"), Is.EquivalentTo(["primary", "uploads"]));
        Assert.That(
            StandbyReasons.Of(_swarm.View, _swarm.View.Services.FindByName("replica")!, _swarm.Cluster.Now).Any(one => !one.IsNote));
        Assert.That(_swarm.Hosts.SelectMany(host => host.Disk.Volumes.Values)
            .Where(one => one.Stamp is { Name: "primary", CopiedAt: not null })
            .Max(one => _swarm.Cluster.Now - one.Stamp!.CopiedAt.ToDateTimeOffset()).TotalSeconds, Is.LessThan(30), "no old copy is left");

        _swarm.Standbys.Fails = _ => false;
        _swarm.Update("replica", spec => spec.Task.Placement.Constraints.Clear());
        Pass(60);
        Assert.That(NewestSetOf("replica"), Is.EquivalentTo(s_names));
    }

    [Test]
    public void Volumes_that_fail_only_together_stay_protected_and_are_reported()
    {
        Deploy(1);
        _swarm.Standbys.WasOneRemoved = true;
        _swarm.Standbys.Fails = plan => plan.Copies.Count > 1;
        AssertProtectedFor(250, s_names);

        Assert.That(StandbyReasons.Findings(_swarm.View).Select(one => one.Text), Has.Some.Contain("copying them together failed"));
    }

    [Test]
    public void A_drain_takes_them_to_one_node([Range(1, 4)] int seed)
    {
        Deploy(seed, spec =>
            Array.ForEach([KnownLabels.VolumeCopyEvery, KnownLabels.VolumeFailover], one => spec.Annotations.Labels.Remove(one.Name)));
        var home = HomeOf("primary");
        _swarm.SetAvailability(home, NodeAvailability.Drain);
        Pass(40);

        Assert.That(s_names.Select(HomeOf).Distinct().Single(), Is.Not.SameAs(home));
    }

    private void Deploy(int seed, Action<ServiceSpec>? change = null)
    {
        _swarm = SimOutages.NewSwarm(seed, FeatureLevel.Current);
        _swarm.Standbys.IsUnreliable = false;
        _network = _swarm.Cluster.AddNetwork("back");
        foreach (var name in s_names)
        {
            var spec = SimSwarm.Service(name, "follow", name);
            spec.Annotations.Labels[StoreView.StackLabel] = "shop";
            spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = name;
            spec.Annotations.Labels[KnownLabels.VolumeCopyEvery.Name] = "10s";
            spec.Annotations.Labels[KnownLabels.VolumeFailover.Name] = "15s";
            spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = _network });
            change?.Invoke(spec);
            _swarm.Cluster.AddService(spec);
            Pass(3);
        }

        Pass(30);
    }

    private void Pass(double seconds)
    {
        for (var end = _swarm.Cluster.Now.AddSeconds(seconds); _swarm.Cluster.Now < end;)
        {
            _swarm.Tick();
            _swarm.Ledger.WriteAll();
        }
    }

    private void AssertProtectedFor(int seconds, params string[] names)
    {
        for (var second = 0; second < seconds; second++)
        {
            Pass(1);
            var decisions = names.Select(name =>
                FailoverDecision.IfLost(_swarm.View, VolumeMoves.Current(_swarm.View, name), _swarm.Cluster.Now));
            Assert.That(decisions.Select(decision => decision.Text), Is.All.Empty, $"after {second} s");
        }
    }

    /// <summary>A set that is still arriving does not count.</summary>
    private IEnumerable<string> NewestSetOf(string name) => StandbySet.Of(_swarm.View, [VolumeMoves.Current(_swarm.View, name)])
        .Take(2).MaxBy(set => set.Copies.Count)!.Copies.Select(copy => copy.Volume.Stamp.Name);

    private SimHost HomeOf(string name) => _swarm.Hosts.Single(host => host.IsUp && host.Disk.IsMounted(name));

    private string[] Addresses() =>
        [.. s_names.Select(name => _swarm.Cluster.Running(_swarm.View.Services.FindByName(name)!.Id).Single().Networks[0].Addresses[0])];

    private List<string> Dismiss(string name)
    {
        List<string> names = [];
        _swarm.Cluster.Commit(transaction => names = VolumeLosses.Dismiss(transaction, name));
        return names;
    }
}
