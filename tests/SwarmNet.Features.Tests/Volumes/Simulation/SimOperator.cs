using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>Does what operators do, in seeded order, and often before the last step has taken effect.</summary>
internal sealed class SimOperator(SimSwarm swarm, bool usesStandbys = false, bool failsBack = false)
{
    private const int Steps = 16;

    private static readonly string[] s_volumes = ["data", "wal", "part-1", WriteLedger.Unprotected];

    private readonly Random _random = swarm.Cluster.Random;
    private readonly List<StoreView> _backups = [];

    public List<string> Log { get; } = [];

    /// <summary>The label of a service whose volumes are to follow it. The seeds that are kept as test cases name it.</summary>
    private string? Follow => swarm.Hosts.TrueForAll(host => host.Level >= FeatureLevel.Current) ? null : "follow";

    /// <summary>Throws <see cref="VolumeViolation"/>.</summary>
    public void Play()
    {
        var remedies = new RemedyRunner(swarm, Log.Add);
        Func<string?>[] steps =
        [
            Deploy, Deploy, AddVolume, Drain, Drain, Activate, Constrain, StopOrStart, Move, Move, Move, Prune, Release, RemoveCopy,
            BackUp, BackUp, Restore, Restore, RemoveNode, Return, Return, Crash, PowerOff, FailOver, FailCopy,
        ];
        var db = SimSwarm.Service("db", Pick(["stay", "follow", Follow]), Pick<string[]>([["data"], ["data", "wal"]]));
        if (usesStandbys)
        {
            steps = [.. steps, LoseWriter, LoseWriter, LoseWriter, LoseWriter, Wait, Wait, Wait, AskFailover, AskFailover, SetFailover];
            db.Annotations.Labels["swarmnet.volume-copy-every"] = "5s";
            SetFailover(db);
        }

        if (failsBack)
        {
            steps = [.. steps, Silence, Silence, LoseWrites, LoseWrites, LoseWrites, .. Enumerable.Repeat(FailBack, 12)];
        }

        Log.Add(Create(db));
        for (var done = 0; done < Steps;)
        {
            // Half of the steps come while the one before is under way.
            if (_random.Next(2) == 0)
            {
                swarm.Settle();
                swarm.Ledger.WriteAll();
                CheckExplained(remedies);
            }
            else
            {
                Enumerable.Range(0, _random.Next(16)).ToList().ForEach(_ => swarm.Tick());
            }

            string? step;
            while ((step = Pick(steps)()) is null)
            {
                // That one does not apply now.
            }

            Log.Add($"{++done}. {step}");
            swarm.Ledger.CheckNothingDeleted();
            if (done == Steps || _random.Next(6) == 0)
            {
                remedies.RunAll();
                swarm.Ledger.WriteAll();
                swarm.Ledger.CheckNothingDeleted();
            }
        }
    }

    private void CheckExplained(RemedyRunner remedies)
    {
        foreach (var task in swarm.Waiting.Where(task => task.Status.Err.StartsWith("waiting for", StringComparison.Ordinal)))
        {
            _ = remedies.Reason(task) is { Remedy.Length: > 0 } ? 0 : throw new VolumeViolation($"why has no remedy for {task.Id}");
        }
    }

    private T Pick<T>(IReadOnlyList<T> options) => options[_random.Next(options.Count)];

    private T? Any<T>(IEnumerable<T> options)
        where T : class => options.ToList() is { Count: > 0 } list ? Pick(list) : null;

    private string? With(Func<SimHost, bool> condition, string verb, Action<SimHost> act)
    {
        if (Any(swarm.Hosts.Where(condition)) is not { } host)
        {
            return null;
        }

        act(host);
        return $"{verb} {host.Name}";
    }

    private string Update(string verb, Action<ServiceSpec> change)
    {
        var name = Any(swarm.View.Services.All.Select(service => service.Spec.Annotations.Name).Order(StringComparer.Ordinal))!;
        swarm.Update(name, change);
        return $"{verb} {name}";
    }

    private string Create(ServiceSpec spec)
    {
        swarm.Cluster.AddService(spec);
        return $"deploy {spec.Annotations.Name} {VolumePolicy.LabelOf(spec.Annotations)} "
            + $"{string.Join(' ', spec.Task.Container.Mounts.Select(mount => mount.Source))}";
    }

    private string? Deploy()
    {
        var parts = SimSwarm.Service("parts", Follow, "part-{{.Task.Slot}}");
        parts.Replicated.Replicas = 2;
        var spec = Pick(
        [
            SimSwarm.Service("sidecar", Pick([null, "follow"]), Pick(["data", "data:ro"])),
            SimSwarm.Service("archiver", Pick(["stay", "follow"]), "wal"),
            SimSwarm.Service("web", null, WriteLedger.Unprotected),
            parts,
        ]);
        return swarm.View.Services.FindByName(spec.Annotations.Name) is null ? Create(spec) : null;
    }

    private string? AddVolume()
    {
        if (swarm.View.Services.FindByName("db")!.Spec.Task.Container.Mounts.Count > 1)
        {
            return null;
        }

        swarm.Update("db", spec => spec.Task.Container.Mounts.Add(SimSwarm.Mount("wal")));
        return "add volume wal to db";
    }

    private string? Drain() => With(host => host.Node is not null && (host.Disk.Mounts.Count > 0 || _random.Next(3) == 0), "drain",
        host => swarm.SetAvailability(host, NodeAvailability.Drain));

    private string? Activate() => With(host => host.Node?.Spec.Availability == NodeAvailability.Drain, "activate",
        host => swarm.SetAvailability(host, NodeAvailability.Active));

    private string Constrain()
    {
        var constraint = $"node.hostname{Pick(["==", "!="])}{Pick(swarm.Hosts).Name}";
        return Update($"constrain to {constraint}:", spec => spec.Task.Placement = new Placement { Constraints = { constraint } });
    }

    private string StopOrStart() => Update("stop or start", spec =>
        spec.Replicated.Replicas = spec.Replicated.Replicas > 0 ? 0UL : spec.Annotations.Name == "parts" ? 2UL : 1UL);

    private string? Move()
    {
        var (volume, target) = (Pick(s_volumes), Pick(swarm.Hosts));
        return target.Node is not null && swarm.Move(volume, null, target) is null ? $"move {volume} to {target.Name}" : null;
    }

    private string? Prune() => With(host => host.IsUp && IsStamped(host), "prune", host =>
    {
        swarm.Ledger.Pruning();
        host.Prune();
    });

    /// <summary>Until a new volume has its stamp, the containers of its first task keep it from being pruned.</summary>
    private static bool IsStamped(SimHost host) => host.Node is { } node && (!Stamps.AreKeptBy(node) || host.Disk.Volumes.All(one =>
        !StampRules.MayPrune(one.Key, one.Value.Stamp) || one.Value.Stamp is not null || one.Value.Writes.IsEmpty
            || one.Key == WriteLedger.Unprotected));

    private string? Release()
    {
        var (volume, host) = (Pick(s_volumes), Pick(swarm.Hosts));
        return swarm.Release(volume, host.Name) is null ? $"release {volume} on {host.Name}" : null;
    }

    private string? RemoveCopy() =>
        Pick(swarm.Hosts) is { IsConnected: true } host && Any(host.Disk.Volumes.Keys) is { } volume && swarm.Remove(volume, host) is null
            ? $"rm {volume} on {host.Name}"
            : null;

    private string BackUp()
    {
        _backups.Add(swarm.View);
        return $"back up as {_backups.Count}";
    }

    private string? Restore()
    {
        if (Any(_backups) is not { } backup)
        {
            return null;
        }

        swarm.Restore(backup);
        return $"restore {_backups.IndexOf(backup) + 1}";
    }

    private string? RemoveNode() => With(host => host.Node is not null && swarm.View.Nodes.Count > 1, "remove", host =>
    {
        // What the node has not reported goes with it.
        if (host.Node!.AreVolumesStale || !host.IsIdle)
        {
            swarm.Ledger.GiveUp(host);
        }

        swarm.RemoveNode(host.Node);
    });

    private string? Return() =>
        With(host => !host.IsConnected, "start or rejoin", host => (host.Node is null ? (Action)host.Join : host.Start)());

    private string? Crash() => With(host => host.IsConnected, "reboot", host =>
    {
        host.Crash();
        swarm.Tick();
        host.Start();
    });

    private string? PowerOff() => With(host => host.IsUp, "power off", swarm.PowerOff);

    private string? LoseWriter() => _random.Next(2) == 0
        ? With(host => host.IsConnected && host.Disk.IsMounted("data"), "cut off", swarm.CutOff)
        : With(host => host.IsConnected && host.Disk.IsMounted("data"), "power off", swarm.PowerOff);

    /// <summary>The next commands come while the writer's tasks still keep their slots.</summary>
    private string? Silence() => With(host => host.IsConnected && host.Disk.IsMounted("data"), "silence", host =>
    {
        host.CutOff();
        swarm.Detect(host, NodeOutage.Types.Evidence.HostSilent, swarm.Cluster.Now);
    });

    private string? LoseWrites() => With(host => host.IsConnected && host.Disk.IsMounted("data"), "fail over and start", host =>
    {
        swarm.PowerOff(host);
        Wait();
        swarm.Standbys.FailOver("data");
        swarm.Settle();
        host.Start();
    });

    private string? FailBack() => swarm.Standbys.FailBack("data") is null ? "fail back" : null;

    private string Wait()
    {
        var ticks = Pick([60, 200]);
        for (var tick = 0; tick < ticks; tick++)
        {
            swarm.Tick();
            if (tick % 20 == 0)
            {
                swarm.Ledger.WriteAll();
            }
        }

        return $"wait {ticks / 10} s";
    }

    /// <summary>Whenever <c>why</c> offers it, it works, unless the fence has not ended yet.</summary>
    private string? AskFailover()
    {
        var remedies = new RemedyRunner(swarm, Log.Add);
        if (swarm.Waiting.Select(task => remedies.Reason(task)?.Remedies.FirstOrDefault(remedy => remedy.Command.Contains(" failover ")))
            .FirstOrDefault(remedy => remedy is not null) is not { } offered)
        {
            return null;
        }

        return swarm.Standbys.FailOver(offered.Command.Split(' ')[^1]) is { } refusal && !refusal.Contains("fail over yet")
            ? throw new VolumeViolation($"the remedy `{offered.Command}` is refused: {refusal}")
            : offered.Command;
    }

    private string SetFailover()
    {
        swarm.Update("db", SetFailover);
        return $"set the failover to {swarm.View.Services.FindByName("db")!.Spec.Annotations.Labels}";
    }

    private void SetFailover(ServiceSpec spec)
    {
        spec.Annotations.Labels.Remove("swarmnet.volume-failover");
        if (Pick([null, "15s", "15s", "30s"]) is { } time)
        {
            spec.Annotations.Labels["swarmnet.volume-failover"] = time;
        }
    }

    private string FailOver()
    {
        swarm.Cluster.Elect();
        return "fail over";
    }

    private string FailCopy()
    {
        swarm.FailingCopies++;
        return "let a copy fail";
    }
}
