using System.Globalization;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>Faults on a swarm of three managers and two workers under load, with the invariants checked after each.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[Category("Long")]
public sealed class RobustnessTests
{
    [Test]
    public Task The_swarm_is_whole_after_a_few_fixed_faults() => Tester.RunAsync("fixed", seed: 1, async tester =>
    {
        await tester.PlayAsync(Fault.KillShim, Change.Deploy, seconds: 0);
        await tester.PlayAsync(Fault.FullVolumeDisk, Change.UpdateDb, seconds: 0);
        await tester.PlayAsync(Fault.LeaderPowerOff, Change.RotateCa, seconds: 0);
        await tester.PlayAsync(Fault.KillDaemon, Change.None, seconds: 0, victim: 5);
        await tester.PlayAsync(Fault.KillDaemon, Change.UpdateWeb, seconds: 1, victim: 4);
    });

    [Test]
    public Task No_record_is_lost_when_a_fault_strikes_during_a_move() => Tester.RunAsync("moves", TestSeed.Next(), async tester =>
    {
        foreach (var fault in (Fault[])[Fault.KillDaemon, Fault.FullDisk, Fault.PowerOff])
        {
            await tester.PlayAsync(fault, Change.MoveJournal, seconds: 5, strikesSource: false);
            await tester.PlayAsync(fault, Change.DrainJournal, seconds: 5, strikesSource: true);
        }

        await tester.PlayAsync(Fault.LeaderPowerOff, Change.DrainJournal, seconds: 5);
        await tester.PlayAsync(Fault.Blackout, Change.MoveJournal, seconds: 0);
    });

    [Test]
    public Task A_failover_never_has_two_writers_or_two_holders() => Tester.RunAsync("failovers", TestSeed.Next(), async tester =>
    {
        foreach (var fault in (Fault[])[Fault.Partition, Fault.PauseDaemon, Fault.PowerOff, Fault.KillDaemon, Fault.OneWayPartition])
        {
            await tester.PlayFailoverAsync(fault, ofAddress: false);

            // The others may still hear a holder that hears nothing.
            await (fault == Fault.OneWayPartition ? Task.CompletedTask : tester.PlayFailoverAsync(fault, ofAddress: true));
        }
    });

    /// <summary><c>SWARMNET_FAULT_SECONDS</c> is the duration. <c>SWARMNET_FAULTS</c> names faults, separated by commas.</summary>
    [Test]
    public Task The_swarm_is_whole_after_every_random_fault() => PlayRandomlyAsync(spansNat: false);

    /// <summary>The same over WireGuard, with the workers behind NAT.</summary>
    [Test]
    public Task A_swarm_across_NAT_is_whole_after_every_random_fault() => PlayRandomlyAsync(spansNat: true);

    private static async Task PlayRandomlyAsync(bool spansNat)
    {
        var seed = TestSeed.Next();
        var random = new Random(seed);
        var seconds = int.Parse(Environment.GetEnvironmentVariable("SWARMNET_FAULT_SECONDS") ?? "1800", CultureInfo.InvariantCulture);
        var faults = Environment.GetEnvironmentVariable("SWARMNET_FAULTS")?.Split(',').Select(Enum.Parse<Fault>).ToArray()
            ?? [.. Enum.GetValues<Fault>().Where(fault => spansNat || fault is not (Fault.NatFlush or Fault.RelayPowerOff))];
        var changes = Enum.GetValues<Change>();
        await Tester.RunAsync(spansNat ? "random-nat" : "random", random.Next(), PlayAsync, spansNat);

        async Task PlayAsync(Tester tester)
        {
            if (spansNat)
            {
                await tester.PlayAsync(Fault.NatFlush, Change.None);
                await tester.PlayAsync(Fault.RelayPowerOff, Change.None);
            }

            for (var round = 0; tester.Elapsed.TotalSeconds < seconds; round++)
            {
                if (round % faults.Length == 0)
                {
                    random.Shuffle(faults);
                }

                await tester.PlayAsync(faults[round % faults.Length], changes[random.Next(changes.Length)]);
            }
        }
    }
}
