using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>What the seeded simulation does not check: labels, times, earlier releases and the words of <c>why</c>.</summary>
[TestFixture]
public sealed class StandbyTests
{
    private const string Every = "swarmnet.volume-copy-every";
    private const string FailoverLabel = "swarmnet.volume-failover";

    private SimSwarm _swarm = null!;

    private SimHost Writer => _swarm.Hosts.Single(host => host.Disk.IsMounted("data"));

    private SimHost Standby =>
        _swarm.Hosts.Single(host => host.Disk.Volumes.Keys.Any(name => name.StartsWith("data.standby", StringComparison.Ordinal)));

    private Explanation Why => new Explainer(_swarm.View, _swarm.Cluster.Now).Of(_swarm.View.Services.FindByName("db")!);

    [SetUp]
    public void SetUp() => _swarm = new SimSwarm(1, level: FeatureLevel.StandbyCopies);

    [TearDown]
    public async Task TearDown() => await _swarm.DisposeAsync();

    [TestCase("alone", "needs the label swarmnet.volume-copy-every")]
    [TestCase("anywhere", "stay or follow")]
    [TestCase("no volume", "needs a named local volume")]
    [TestCase("shared", "name it data-{{.Task.Slot}}")]
    [TestCase("global", "for replicated services")]
    public void A_label_that_could_have_no_effect_is_refused(string mistake, string remedy)
    {
        var spec = SimSwarm.Service("db", mistake == "anywhere" ? mistake : null, mistake == "no volume" ? [] : ["data"]);
        spec.Annotations.Labels[mistake == "alone" ? FailoverLabel : Every] = "5m";
        spec.Replicated.Replicas = mistake == "shared" ? 2UL : 1UL;
        if (mistake == "global")
        {
            spec.Global = new();
        }

        Assert.That(Assert.Throws<FormatException>(() => new VolumesFeature().Prepare(spec))!.Message, Does.Contain(remedy));
    }

    [Test]
    public void The_failover_waits_for_the_fence_and_the_returning_host_keeps_its_data_unused()
    {
        Start((FailoverLabel, "30s"));
        var (first, second) = (Writer, Standby);
        _swarm.Ledger.WriteAll();
        var newest = first.Disk.Volumes["data"].Writes[^1];
        _swarm.CutOff(first);
        Pass(seconds: 25);
        Assert.That(Why.Reasons.Select(reason => reason.Text), Has.Some.Contain($"starts from the standby copy on {second.Name} in about"));
        Assert.That(_swarm.Standbys.FailOver("data"), Does.Contain("may run for another"));
        Assert.That(Writer, Is.SameAs(first));
        Pass(seconds: 10);
        Assert.That((Writer, _swarm.Standbys.AutomaticFailovers), Is.EqualTo((second, 1)));

        first.Start();
        Pass(seconds: 120);
        Assert.That(first.Disk.Volumes["data"].Stamp!.State, Is.EqualTo(VolumeStamp.Types.State.Released));
        Assert.That((first.Disk.Volumes["data"].Writes[^1], Writer), Is.EqualTo((newest, second)));
    }

    [Test]
    public void Without_the_label_only_the_command_fails_over_and_why_says_what_that_loses()
    {
        Start();
        var second = Standby;
        _swarm.PowerOff(Writer);
        Pass(seconds: 60);
        Assert.That(Why.Reasons.Select(reason => reason.Text),
            Has.Some.Match("loses what was written after .*, which is [0-9]+ s before h. went down"));
        Assert.That(Why.Reasons[0].Remedies.Single(remedy => remedy.Command == "swarm volume failover data").Loses, Is.Not.Empty);
        Assert.That(_swarm.Standbys.FailOver("data"), Is.Null);
        _swarm.Settle();
        Assert.That(Writer, Is.SameAs(second));
    }

    [Test]
    public void A_node_that_has_gone_back_to_an_earlier_release_is_not_trusted_to_fence()
    {
        Start((FailoverLabel, "15s"));
        _swarm.Cluster.UpdateNode(Writer.Node!.Id, node => node.Description.FeatureLevel = FeatureLevel.FloatingAddresses);
        Pass(seconds: 35);
        Assert.That(Why.Reasons[0].Text, Does.Contain("earlier release"));
        _swarm.CutOff(Writer);
        Pass(seconds: 40);
        Assert.That(_swarm.Standbys.AutomaticFailovers, Is.Zero);
    }

    [Test]
    public void A_copy_whose_node_is_lost_is_replaced_and_one_that_has_no_node_is_reported()
    {
        Start();
        var lost = Standby;
        _swarm.Update("db", spec => spec.Annotations.Labels[Every] = "1d");
        _swarm.PowerOff(lost);
        Pass(seconds: 65);
        var third = _swarm.Hosts.Single(host => host != lost && host != Writer);
        Assert.That(Why.Reasons.Single(reason => reason.IsNote).Text, Does.StartWith($"has a standby copy on {third.Name}"));

        _swarm.PowerOff(third);
        Pass(seconds: 2);
        Assert.That(Why.Reasons[0].Text, Does.StartWith("has no standby copy, and the last attempt failed: no other node takes it"));
        Assert.That(StandbyReasons.Ages(_swarm.View, _swarm.View.Services.FindByName("db")!.Spec, _swarm.Cluster.Now).Single().IsOverdue);
    }

    [Test]
    public void Only_the_newest_set_remains_whichever_volume_arrives_last()
    {
        Start();
        _swarm.Update("db", spec => spec.Task.Container.Mounts.Add(SimSwarm.Mount("wal")));
        for (var round = 0; round < 10; round++)
        {
            _swarm.Update("db", spec => spec.Annotations.Labels[Every] = "5s");
            Pass(seconds: 6);
            _swarm.Update("db", spec => spec.Annotations.Labels[Every] = "1d");
            Pass(seconds: 65);
            Assert.That(Standby.Disk.Volumes.Values.Select(volume => volume.Stamp!.Name), Is.EquivalentTo(["data", "wal"]));
        }
    }

    [Test]
    public void A_node_that_never_had_the_volume_can_neither_supply_its_copy_nor_use_up_the_sequence_numbers()
    {
        Start();
        var (writer, standby) = (Writer, Standby);
        var forged = new VolumeStamp(standby.Disk.Volumes.Values.Last().Stamp!) { Identity = "guessed", Sequence = long.MaxValue - 1 };
        _swarm.Hosts.Single(host => host != writer && host != standby).Disk.Install("forged", new SimVolume([], forged));
        Pass(seconds: 12);
        Assert.That(standby.Disk.Volumes.Values.Select(volume => Stamps.IsValid(volume.Stamp!)), Is.Not.Empty.And.All.True);
        _swarm.PowerOff(writer);
        _swarm.Settle();
        Assert.That(_swarm.Standbys.FailOver("data"), Is.Null);
        _swarm.Settle();
        Assert.That(Writer, Is.SameAs(standby));
    }

    [Test]
    public void A_clock_that_jumps_does_not_end_the_wait_and_a_new_outage_begins_it_again()
    {
        var (times, start) = (new DownTimes(), DateTimeOffset.UnixEpoch);
        times.Seen("n", start, start);
        Assert.That(times.Seen("n", start, start.AddHours(1)), Is.EqualTo(TimeSpan.FromSeconds(1)));
        Assert.That(times.Seen("n", start, start), Is.EqualTo(TimeSpan.FromSeconds(1)));
        Assert.That(times.Seen("n", start.AddSeconds(1), start.AddSeconds(1)), Is.EqualTo(TimeSpan.Zero));
    }

    private void Start(params (string Name, string Value)[] labels)
    {
        var spec = SimSwarm.Service("db", null, "data");
        spec.Annotations.Labels[Every] = "5s";
        Array.ForEach(labels, label => spec.Annotations.Labels[label.Name] = label.Value);
        _swarm.Cluster.AddService(spec);
        Pass(seconds: 17);
    }

    private void Pass(int seconds) => Enumerable.Range(0, seconds * 10).ToList().ForEach(_ => _swarm.Tick());
}
