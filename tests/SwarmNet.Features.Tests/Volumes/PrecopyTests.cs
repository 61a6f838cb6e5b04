using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>When the tasks of a move are stopped.</summary>
[TestFixture]
public sealed class PrecopyTests
{
    private SimSwarm _swarm = null!;
    private SimHost _source = null!;
    private string _task = null!;

    private SimHost Writer => _swarm.Hosts.Single(host => host.Disk.IsMounted("data"));

    private SimHost Other => _swarm.Hosts.Last(host => host != _source);

    private VolumeMove Move => VolumeMoves.All(_swarm.View).Single().Move;

    private bool IsUndisturbed => _swarm.View.Tasks.Get(_task)?.DesiredState == TaskState.Running && _source.Disk.Mounts.ContainsKey(_task);

    private IEnumerable<Reason> Why => new Explainer(_swarm.View, _swarm.Cluster.Now).Of(_swarm.View.Services.FindByName("db")!).Reasons;

    [SetUp]
    public void SetUp()
    {
        _swarm = new SimSwarm(1) { HoldsPrecopies = true };
        _swarm.Standbys.IsUnreliable = false;
        _swarm.Cluster.AddService(SimSwarm.Service("db", "follow", "data", "wal"));
        _swarm.Settle();
        _source = Writer;
        _task = _source.Disk.Mounts.Keys.Single();
    }

    [TearDown]
    public async Task TearDown() => await _swarm.DisposeAsync();

    [Test]
    public void The_task_runs_until_the_precopy_has_ended([Values] bool isDrain)
    {
        Begin(isDrain);
        _swarm.Cluster.Elect();
        _swarm.Settle();
        Assert.That(IsUndisturbed);
        Assert.That(Why.Select(reason => reason.Text), Has.Some.StartWith("runs on while volume"));
        Assert.That(VolumeReasons.OfDrain(_swarm.View, _source.Node!).IsMoving);

        var target = Move.TargetId;
        _swarm.Ledger.WriteAll();
        _swarm.HoldsPrecopies = false;
        _swarm.Settle();
        Assert.That(Writer.Node!.Id, Is.EqualTo(target));
    }

    [Test]
    public void A_drain_prefers_the_node_with_the_standby_copy([Values(0, 1)] int index)
    {
        var others = _swarm.Hosts.FindAll(host => host != _source);
        var (standby, paused) = (others[index], others[1 - index]);
        _swarm.SetAvailability(paused, NodeAvailability.Pause);
        _swarm.Update("db", spec => spec.Annotations.Labels["swarmnet.volume-copy-every"] = "1h");
        _swarm.Settle();
        _swarm.SetAvailability(paused, NodeAvailability.Active);
        Begin(isDrain: true);
        Assert.That(Move.TargetId, Is.EqualTo(standby.Node!.Id));
    }

    [Test]
    public void A_target_that_is_lost_or_drained_meanwhile_costs_the_task_nothing([Values] bool isLost)
    {
        Begin(isDrain: false);
        if (isLost)
        {
            _swarm.PowerOff(Other);
        }
        else
        {
            _swarm.SetAvailability(Other, NodeAvailability.Drain);
            _swarm.HoldsPrecopies = false;
        }

        _swarm.Settle();
        Assert.That(Move.Failure, Is.Not.Empty);
        Assert.That(IsUndisturbed);
    }

    [Test]
    public void A_drain_stops_a_task_that_stays_at_once()
    {
        _swarm.Hosts.ForEach(host => _swarm.SetAvailability(host, NodeAvailability.Active));
        _swarm.Update("db", spec => spec.Annotations.Labels["swarmnet.volume-policy"] = "stay");
        Begin(isDrain: true);
        Assert.That(IsUndisturbed, Is.False);
        Assert.That(_swarm.Waiting.Count, Is.EqualTo(1));
    }

    [Test]
    public void After_an_import_the_earlier_standby_copy_goes_unless_it_is_all_that_is_left([Values] bool isOriginalKept)
    {
        _swarm.Update("db", spec => spec.Annotations.Labels["swarmnet.volume-copy-every"] = "1m");
        _swarm.Update("db", spec => spec.Replicated.Replicas = 0);
        _swarm.Settle();
        var original = _source.Disk.Volumes["data"];
        if (!isOriginalKept)
        {
            _source.Disk.Remove("data");
        }

        _source.Disk.Install("data", new SimVolume(original.Writes));
        var id = _source.Node!.Id;
        _swarm.Cluster.Commit(transaction => VolumeHandover.Complete(transaction, "data", id, id, isStamped: false));
        _swarm.Settle();
        _swarm.Cluster.Advance(TimeSpan.FromMinutes(2));
        _swarm.Settle();

        Assert.That(_swarm.Hosts.SelectMany(host => host.Disk.StandbysOf(_source.Disk.StampOf("data")!)), Is.Not.Empty);
        Assert.That(_swarm.Hosts.Sum(host => host.Disk.StandbysOf(original.Stamp!).Count), Is.EqualTo(isOriginalKept ? 0 : 1));
    }

    [Test]
    public void A_host_that_shuts_down_gives_its_precopy_up()
    {
        Begin(isDrain: true);
        _swarm.Cluster.UpdateNode(_source.Node!.Id, node => node.Description.IsShuttingDown = true);
        _swarm.Settle();
        Assert.That(Move.Failure, Does.EndWith("is shutting down"));
        Assert.That(IsUndisturbed, Is.False);
    }

    [TestCase(1500u, 1L << 30, SnapshotMethod.Compare, "keep the volume on Btrfs")]
    [TestCase(1500u, 1L << 30, SnapshotMethod.Convertible, "Btrfs subvolume")]
    [TestCase(900u, 1L << 30, SnapshotMethod.Compare, null)]
    [TestCase(1500u, 1L << 20, SnapshotMethod.Compare, null)]
    public void A_volume_that_needs_most_of_its_freeze_is_reported(uint frozen, long bytes, SnapshotMethod method, string? remedy)
    {
        _swarm.Update("db", spec => spec.Annotations.Labels["swarmnet.volume-copy-every"] = "1h");
        _swarm.Settle();
        _swarm.Cluster.UpdateNode(_source.Node!.Id, node => node.Volumes.ToList().ForEach(volume =>
            (volume.Attempt.FrozenMilliseconds, volume.Attempt.FrozenBytes, volume.Attempt.Method) = (frozen, bytes, method)));
        var warnings = Why.Where(reason => reason.Text.StartsWith("is nearly too large", StringComparison.Ordinal)).ToList();
        Assert.That((warnings.Count, FreezeWarnings.Findings(_swarm.View).Count()), Is.EqualTo(remedy is null ? (0, 0) : (1, 1)));
        Assert.That(FreezeWarnings.Findings(_swarm.View).Select(finding => $"{finding}"), Is.All.Contains(remedy ?? ""));
    }

    private void Begin(bool isDrain)
    {
        if (isDrain)
        {
            _swarm.SetAvailability(_source, NodeAvailability.Drain);
        }
        else
        {
            Assert.That(_swarm.Move("data", null, Other), Is.Null);
        }

        _swarm.Settle();
    }
}
