using System.Collections.Immutable;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Protocol;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>
/// Weakens a database's standby, then silences or reboots a host, and judges what the swarm does by itself. The judgement uses the
/// disks, the clock and the words of <c>why</c>, and none of the leader's decisions. Times are in seconds.
/// </summary>
internal sealed class SimOutages(SimSwarm swarm)
{
    private const int Rounds = 3;
    private const int Detection = 3;
    private const int DockerTimeout = 15;
    private const int RebootTime = 600;
    private const int CopyTime = 2;

    // For hosts that are late with an order or a report, and for lost answers.
    private const int Slack = 15;

    private readonly Random _random = swarm.Cluster.Random;
    private readonly List<(SimHost Host, int Write)> _losses = [];
    private string[] _volumes = [];
    private int _period;
    private int _lease;
    private int _limit;
    private DateTimeOffset _silentSince;
    private DateTimeOffset _unprotectedAt;
    private bool _isShutDown;

    public List<string> Log { get; } = [];

    /// <summary>How often the task had to run again by a certain time.</summary>
    public int DeadlinesMet { get; private set; }

    private DateTimeOffset Now => swarm.Cluster.Now;

    private SimHost? Writer => swarm.Hosts.Find(host => host.IsUp && host.Disk.IsMounted("data"));

    public static SimSwarm NewSwarm(int seed, uint level) => new(seed, level: level) { TickLength = TimeSpan.FromMilliseconds(500) };

    /// <summary>Throws <see cref="VolumeViolation"/>.</summary>
    public void Play()
    {
        swarm.Standbys.IsUnreliable = false;
        swarm.Standbys.OnFailover = CheckFailover;
        Deploy();
        for (var round = 0; round < Rounds; round++)
        {
            Until(() => IsProtected() && swarm.Waiting.Count == 0, 300, "the database has no standby copy");
            Pass(_random.Next(25));
            Weaken();
            Strike(_random.Next(5) > 0 ? Writer! : Pick(swarm.Hosts));
            Heal();
            ReviewLosses();
        }
    }

    private static void Require(bool condition, string violation)
    {
        if (!condition)
        {
            throw new VolumeViolation(violation);
        }
    }

    private static bool IsFit(SimHost host) =>
        host is { IsUp: true, Node: { Spec.Availability: NodeAvailability.Active, Description.DiskProblem: "" } };

    private T Pick<T>(IReadOnlyList<T> options) => options[_random.Next(options.Count)];

    private double Since(DateTimeOffset time) => (Now - time).TotalSeconds;

    private void Note(string text) => Log.Add($"{Now:HH:mm:ss.f} {text}");

    private void Deploy()
    {
        _volumes = Pick<string[]>([["data"], ["data", "wal"]]);
        _period = Pick([5, 10, 20]);
        _lease = Pick([15, 30]);
        _limit = 3 * _period;
        var db = SimSwarm.Service("db", Pick(["stay", "follow"]), _volumes);
        db.Annotations.Labels["swarmnet.volume-copy-every"] = $"{_period}s";
        db.Annotations.Labels["swarmnet.volume-failover"] = $"{_lease}s";
        if (_random.Next(3) == 0)
        {
            _limit = Pick([2, 6]) * _period;
            db.Annotations.Labels["swarmnet.volume-max-loss"] = $"{_limit}s";
        }

        swarm.Cluster.AddService(db);
        swarm.Cluster.AddService(SimSwarm.Service("web", null, WriteLedger.Unprotected));
        Note($"deploy {db.Annotations.Labels}");
    }

    /// <summary>The newest instant of which the host has all volumes, on the writer's branch.</summary>
    private DateTimeOffset? CopyOn(SimHost host, SimHost writer) => Newest(host.Disk.Volumes.Values.Select(volume => volume.Stamp), writer);

    private DateTimeOffset? Newest(IEnumerable<VolumeStamp?> stamps, SimHost writer) => stamps
        .Where(stamp => stamp?.State == VolumeStamp.Types.State.Standby)
        .Where(stamp => stamp!.Ancestors[^1] == writer.Disk.StampOf(stamp.Name)?.Id)
        .GroupBy(stamp => stamp!.CopiedAt).Where(set => set.Count() == _volumes.Length)
        .Max(set => (DateTimeOffset?)set.Key.ToDateTimeOffset());

    private bool IsProtected() =>
        Writer is { } writer && swarm.Hosts.Exists(host => IsFit(host) && CopyOn(host, writer) is { } at && Since(at) < _limit);

    /// <summary>A host that is late with its report leaves the leader with an older copy, for which it rightly lifts the lease.</summary>
    private bool IsProtectionReported() => Writer is { } writer && swarm.Hosts.Exists(host =>
        IsFit(host) && Newest(host.Node!.Volumes.Select(volume => volume.Stamp), writer) is { } at && Since(at) < _limit);

    private void Weaken()
    {
        var writer = Writer!;
        var others = swarm.Hosts.Where(host => host != writer).OrderByDescending(host => CopyOn(host, writer)).ToList();
        var fault = Pick(["none", "none", "failing", "failing", "drained", "paused", "full", "reported full"]);
        var victims = others[..Pick([1, 2])];

        // If no copy has succeeded since the last round's faults, the attempts still back off, and a replacement takes longer.
        var isBackingOff = CopyOn(others[0], writer) is { } copiedAt && Since(copiedAt) > 3 * _period;
        var seconds = fault == "none" ? 0 : Pick([0, _random.Next(10), _random.Next(100)]);
        Note($"{fault}: {string.Join(' ', victims.Select(host => host.Name))}, for {seconds} s");
        swarm.Standbys.SnapshotsFail = fault == "failing";
        foreach (var host in victims)
        {
            host.IsFull = fault is "full" or "reported full";
            swarm.Cluster.UpdateNode(host.Node!.Id, node => node.Description.DiskProblem = fault == "reported full" ? "it is full" : "");
            if (fault is "drained" or "paused")
            {
                swarm.SetAvailability(host, fault == "drained" ? NodeAvailability.Drain : NodeAvailability.Pause);
            }
        }

        Pass(seconds);
        if (fault != "failing" && !isBackingOff && victims.Count == 1 && seconds > (3 * _period) + Slack)
        {
            Require(CopyOn(others[1], writer) is not null, $"a standby that is {fault} has not been replaced");
        }
    }

    private void Strike(SimHost host)
    {
        var kind = Pick(["silence", "silence", "power cut", "shutdown"]);
        var seconds = 1 + _random.Next(Pick([DockerTimeout, 120, 120]));
        var mustFailOver = host == Writer && IsProtected() && Since(_unprotectedAt) > Slack;
        var tasks = host.Disk.Mounts.Keys.Where(id => swarm.View.Tasks.Get(id)?.DesiredState == TaskState.Running).ToList();
        Note($"{kind} of {host.Name} for {seconds} s");
        _isShutDown = kind == "shutdown";
        if (_isShutDown)
        {
            ShutDown(host);
            mustFailOver &= !swarm.Standbys.SnapshotsFail && !swarm.Hosts.Exists(other => other.IsFull);
        }

        _silentSince = Now;
        (kind == "silence" ? (Action)host.CutOff : host.Crash)();
        Pass(_isShutDown ? 0 : Math.Min(seconds, Detection));
        if (_isShutDown || seconds > Detection)
        {
            swarm.Detect(host, _isShutDown ? Evidence.ShutDown : Evidence.HostSilent, _silentSince);
        }

        var deadline = Detection + _lease + 2 + Slack;
        if (mustFailOver && seconds > deadline)
        {
            Until(() => Writer is not null, deadline - Since(_silentSince), "the database has a fit standby, and does not run again");
            DeadlinesMet++;
        }

        Pass(seconds - Since(_silentSince));
        if (!_isShutDown && seconds <= DockerTimeout && host.Node!.Spec.Availability != NodeAvailability.Drain)
        {
            Require(
                tasks.TrueForAll(id => swarm.View.Tasks.Get(id)?.DesiredState == TaskState.Running),
                "a task with data was replaced sooner than Docker would replace it");
        }

        host.Start();
    }

    private void ShutDown(SimHost host)
    {
        swarm.Cluster.UpdateNode(host.Node!.Id, node => node.Description.IsShuttingDown = true);
        var start = Now;
        Pass(5);
        while (Since(start) < 60 && (host.Disk.Mounts.Count > 0 || host.IsAwaited))
        {
            Tick();
        }
    }

    private void Heal()
    {
        swarm.Standbys.SnapshotsFail = false;
        foreach (var host in swarm.Hosts)
        {
            host.IsFull = false;
            swarm.Cluster.UpdateNode(host.Node!.Id, node => node.Description.DiskProblem = "");
            swarm.SetAvailability(host, NodeAvailability.Active);
        }

        swarm.Settle();
        Require(Writer is not null && swarm.Waiting.Count == 0, "a task does not run, although all hosts are back");
        swarm.Ledger.CheckNothingDeleted();
    }

    private void CheckFailover(string name, SimHost lost, SimHost target, ImmutableList<int> kept)
    {
        Note($"{name} fails over to {target.Name}");
        Require(IsFit(target), "data was given up for a node that cannot start the task");
        if (lost.Disk.Volumes[name].Writes.Except(kept).ToList() is not [var first, ..])
        {
            return;
        }

        Require((_silentSince - swarm.Ledger.Times[first]).TotalSeconds <= _limit + CopyTime, "more was lost than had been accepted");
        Require(!_isShutDown || Since(_silentSince) >= RebootTime, "a host that was shut down got no time to return with its writes");
        if (name == "data")
        {
            _losses.Add((lost, first));
        }
    }

    private void ReviewLosses()
    {
        if (_losses is not [.., var latest])
        {
            return;
        }

        swarm.Cluster.Elect();
        CheckExplained();
        var choice = Pick(["keep", "fail back", "dismiss"]);
        Note(choice);
        if (choice == "fail back" && Shows(Troubles()[0], latest))
        {
            var givenUp = (Writer!, Writer!.Disk.Volumes["data"].Writes[^1]);
            var refusal = swarm.Standbys.FailBack("data");
            Require(refusal is null, $"the failback is refused: {refusal}");
            swarm.Settle();
            Require(Writer?.Disk.Volumes["data"].Writes.Contains(latest.Write) == true, "the failback has not brought the writes back");
            _losses[^1] = givenUp;
            _unprotectedAt = Now;
            CheckExplained();
        }
        else if (choice == "dismiss")
        {
            swarm.Try(transaction => VolumeLosses.Dismiss(transaction, "data"));
            _losses.Clear();
            Require(Troubles().Count == 0, "why shows a loss that was dismissed");
        }
    }

    private List<Reason> Troubles() => [.. new Explainer(swarm.View, Now).Of(swarm.View.Services.FindByName("db")!).Reasons
        .Where(reason => !reason.IsNote && reason.Text.StartsWith("lost ", StringComparison.Ordinal))];

    private void CheckExplained()
    {
        var troubles = Troubles();
        Require(_losses.TrueForAll(loss => troubles.Exists(reason => Shows(reason, loss))), "why does not show where a loss is kept");
    }

    /// <summary>Whether the reason names a volume that has the lost write.</summary>
    private static bool Shows(Reason reason, (SimHost Host, int Write) loss) => loss.Host.Disk.Volumes.Any(volume =>
        volume.Value.Writes.Contains(loss.Write) && reason.Text.Split(' ', ',').SkipWhile(word => word != "kept").Contains(volume.Key)
        && reason.Text.EndsWith($" on {loss.Host.Name}", StringComparison.Ordinal));

    private void Tick()
    {
        swarm.Tick();
        swarm.Ledger.WriteAll();
        if (!IsProtected() || !IsProtectionReported())
        {
            _unprotectedAt = Now;
        }
    }

    private void Pass(double seconds)
    {
        for (var start = Now; Since(start) < seconds;)
        {
            Tick();
        }
    }

    private void Until(Func<bool> condition, double seconds, string violation)
    {
        for (var start = Now; !condition(); Tick())
        {
            Require(Since(start) < seconds, violation);
        }
    }
}
