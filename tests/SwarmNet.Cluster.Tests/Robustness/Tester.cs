using System.Diagnostics;
using SwarmNet.Cluster.Tests.Layouts;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>Plays rounds on a lab of its own, checks the invariants after each, and reports for how long requests failed.</summary>
internal sealed class Tester(Workload workload, Random random)
{
    private readonly Faults _faults = new(workload);
    private readonly Changes _changes = new(workload);
    private readonly Invariants _invariants = new(workload);
    private readonly List<(Fault Fault, double Seconds)> _failures = [];
    private readonly Stopwatch _clock = new();

    /// <summary>The time since the swarm was first whole.</summary>
    public TimeSpan Elapsed => _clock.Elapsed;

    public static async Task RunAsync(string purpose, int seed, Func<Tester, Task> play, bool spansNat = false)
    {
        var lab = await LabHarness.UpAsync(5, purpose, engine: "own", layout: spansNat ? "providers" : null);
        var workload =
            new Workload(lab, [.. (await new ProbedSwarm(lab).HostsAsync()).Select(host => host.Address)]) { SpansNat = spansNat };
        await using (lab)
        await using (workload)
        {
            try
            {
                await new Tester(workload, new Random(seed)).RunAsync(seed, play);
            }
            catch
            {
                await ReportAsync(workload);
                throw;
            }
        }

        lab.AssertNothingLeft();
        await Task.WhenAll(workload.Hosts.Select(host => host.DiskIsFreeAsync()));
    }

    /// <param name="fault">What strikes.</param>
    /// <param name="change">What is under way.</param>
    /// <param name="seconds">For how long the fault lasts, if that is not left to the seed.</param>
    /// <param name="victim">The number of the host that is struck, if that is not left to the seed. It must be a worker.</param>
    /// <param name="strikesSource">Whether the victim of a move is its source, if that is not left to the seed.</param>
    public async Task PlayAsync(Fault fault, Change change, int? seconds = null, int? victim = null, bool? strikesSource = null)
    {
        var leader = await workload.Lab.LeaderAsync(workload.Managers[0].Name);
        var round = Round.Draw(fault, change, random, workload, workload.Managers.Single(host => host.Name == leader), strikesSource);
        round = round with { Seconds = seconds ?? round.Seconds };
        round = victim is { } number ? round with { Victim = workload.Hosts[number - 1], AwaitsWhy = false } : round;
        round = fault == Fault.RelayPowerOff ? await StrikingRelayAsync(round) : round;
        if (round.Victim.Processes(arguments => arguments is ["web"]).Count == 0)
        {
            // Earlier faults have moved its task away, and without one few requests could fail.
            await workload.RunAsync(round.Witness, "service update -d --force web");
            await _invariants.WholeAsync();
        }

        await SayAsync($"{round}; {leader} leads");
        var before = workload.LiveTasks();
        await using var held = new HeldConnections();
        await held.OpenAsync(workload.Lab, workload.Hosts.Select(host => host.Name), Enum.GetValues<PathKind>());
        await (fault == Fault.FullVolumeDisk ? Task.CompletedTask : _changes.BeginAsync(round));
        await Task.Delay(random.Next(1000));

        var since = workload.Requests.Tick;
        var heal = await _faults.StrikeAsync(round);
        await (fault == Fault.FullVolumeDisk ? _changes.BeginAsync(round) : Task.CompletedTask);
        await Task.WhenAll(
            Task.Delay(TimeSpan.FromSeconds(round.Seconds)), round.AwaitsWhy ? _invariants.WhyNamesVictimAsync(round) : Task.CompletedTask);
        await SayAsync("  healing");
        await heal();
        await _changes.EndAsync(round);
        await _invariants.WholeAsync();
        if (fault == Fault.PauseManagers)
        {
            // The tasks of db, standby and companion are fenced when they have lost the managers.
            Assert.That(before.Except(workload.LiveTasks()).Count(), Is.AtMost(3), "tasks that were replaced because managers were paused");
        }

        var live = workload.LiveTasks();
        var kept = await held.AssertKeptAsync(connection => MustLast(connection, round, live));
        var others = workload.Hosts.Where(host => host != round.Victim || fault is Fault.Blackout or Fault.PauseManagers).ToList();
        _failures.Add((fault, Failed(others)));
        await SayAsync(
            $"  whole after {fault}; requests failed for {Failed(others)} s (mesh {Failed(others, "mesh")}, VIP {Failed(others, "VIP")}), "
            + $"and for {Failed([round.Victim])} s at the victim; {kept} connections lasted; {workload.Writer.Acknowledged.Count} writes; "
            + $"{workload.Records} records on {workload.JournalHost.Name}");

        double Failed(List<FaultyHost> hosts, string? path = null) => workload.Requests.FailedSeconds(since, hosts, path);
    }

    /// <summary>Strikes the host of <c>standby</c>, or the floating address's holder, until another host has taken over.</summary>
    public async Task PlayFailoverAsync(Fault fault, bool ofAddress)
    {
        bool Has(FaultyHost host) => ofAddress ? host.HoldsAddress : host.Name == workload.StandbyHosts[^1];
        await _invariants.PairIsCopiedTogetherAsync();
        var victim = workload.Hosts.First(Has);
        var round = new Round(fault, Change.None, victim, workload.Managers.First(host => host != victim), victim, 0, false, random.Next());
        await SayAsync($"{fault} of {victim.Name}, until another host has {(ofAddress ? "the address" : "standby")}");
        var heal = await _faults.StrikeAsync(round);
        await LabHarness.UntilAsync(() => Task.FromResult(workload.Hosts.Except([victim]).Any(Has)), "another host has taken over");
        await SayAsync("  healing");
        await heal();
        await _invariants.WholeAsync();
    }

    /// <summary>
    /// A connection may be lost only with a container at one of its ends, or with the power or network of a host on its path. A host
    /// whose daemon stays away looks dead to the others, which end their connections with it. A restart at once must lose nothing.
    /// </summary>
    private bool MustLast(HeldConnection connection, Round round, List<string> liveTasks)
    {
        var path = connection.Path;
        var touchesVictim = round.Victim.Name == path.Host || round.Victim.Name == connection.ServerHost;
        var crossesHosts = path.Host != connection.ServerHost;
        var isStruck = round.Fault switch
        {
            Fault.Blackout => true,
            Fault.PowerOff or Fault.LeaderPowerOff or Fault.RelayPowerOff or Fault.Partition or Fault.OneWayPartition => touchesVictim,
            Fault.KillDaemon when round is { Seconds: 0, AwaitsWhy: false } => false,
            Fault.KillDaemon or Fault.PauseDaemon or Fault.GossipPortBlocked or Fault.VxlanPortBlocked => touchesVictim && crossesHosts,
            Fault.PauseManagers => crossesHosts
                && workload.Managers.Any(host => host.Name == path.Host || host.Name == connection.ServerHost),
            Fault.KillShim => touchesVictim && path.Kind == PathKind.Standalone,
            _ => false,
        };
        return !isStruck && (path.Kind == PathKind.Standalone || liveTasks.Contains(connection.Server))
            && (path.Client is null || liveTasks.Contains(path.Client));
    }

    /// <summary>The victim becomes the manager that relays between the two workers.</summary>
    private async Task<Round> StrikingRelayAsync(Round round)
    {
        FaultyHost? relay = null;
        await LabHarness.UntilAsync(
            async () => (await workload.ReadAsync(round.Witness, "/nodes/node4"))?["WireGuard"]?["Paths"]?[3]?["Via"] is { } via
                && (relay = workload.Managers.FirstOrDefault(host => host.Name == $"{via}")) is not null,
            "the workers have a relay");
        return round with { Victim = relay!, Witness = workload.Managers.First(host => host != relay) };
    }

    /// <summary>Prints the swarm's state, and saves the daemons' whole logs in the test's working folder.</summary>
    private static async Task ReportAsync(Workload workload)
    {
        var logs = Directory.CreateDirectory(Path.Combine(TestContext.CurrentContext.WorkDirectory, workload.Lab.Name)).FullName;
        Array.ForEach(workload.Hosts, host => File.Copy(host.Log, Path.Combine(logs, $"{host.Name}.log"), overwrite: true));
        await TestContext.Out.WriteLineAsync($"The logs are in {logs}.");
        foreach (var command in new[] { "why", "node ls", "service ps --no-trunc web client db journal standby" })
        {
            var answers = workload.Managers.Select(host => workload.Lab.SwarmAsync(host.Name, command.Split(' ')));
            var answer = await Task.WhenAny(answers);
            await TestContext.Out.WriteLineAsync(
                answer.IsCompletedSuccessfully ? (await answer).Output + (await answer).Error : "No answer.");
        }
    }

    private async Task RunAsync(int seed, Func<Tester, Task> play)
    {
        await workload.StartAsync();
        await _invariants.WholeAsync();
        workload.StartLoad(seed);
        _clock.Start();
        await play(this);
        await workload.StopLoadAsync();
        await _invariants.WholeAsync();
        await workload.RemoveStandaloneContainersAsync();
        await _invariants.NothingIsLeftAsync();
        await SayAsync($"{_failures.Count} faults, {workload.Writer.Acknowledged.Count} acknowledged writes");
        await SayAsync($"two holders for at most {workload.Holders.Longest.TotalSeconds:0.0} s; "
            + $"standby ran on {string.Join(' ', workload.StandbyHosts)}");
        foreach (var kind in _failures.GroupBy(failure => failure.Fault, failure => failure.Seconds).OrderBy(kind => kind.Key))
        {
            await SayAsync($"{kind.Key}: requests failed for {string.Join(", ", kind.Order())} s");
        }
    }

    private static Task SayAsync(string text) => TestContext.Progress.WriteLineAsync($"{DateTime.UtcNow:HH:mm:ss} {text}");
}
