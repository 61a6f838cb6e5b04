using System.Globalization;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>Faults on a swarm of three managers and two workers under load, with the invariants checked after each.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
public sealed class RobustnessTests
{
    [Test]
    public Task The_swarm_is_whole_after_a_few_fixed_faults() => Tester.RunAsync("fixed", seed: 1, async tester =>
    {
        await tester.PlayAsync(Fault.KillShim, Change.Deploy, seconds: 0);
        await tester.PlayAsync(Fault.FullVolumeDisk, Change.UpdateDb, seconds: 0);
        await tester.PlayAsync(Fault.LeaderPowerOff, Change.RotateCa, seconds: 0);
        await tester.PlayAsync(Fault.KillDaemon, Change.None, seconds: 0, victim: 5);
    });

    /// <summary><c>SWARMNET_FAULT_SECONDS</c> is the duration. <c>SWARMNET_FAULTS</c> names faults, separated by commas.</summary>
    [Test]
    [Category("Long")]
    public async Task The_swarm_is_whole_after_every_random_fault()
    {
        var seed = TestSeed.Next();
        var random = new Random(seed);
        var seconds = int.Parse(Environment.GetEnvironmentVariable("SWARMNET_FAULT_SECONDS") ?? "1800", CultureInfo.InvariantCulture);
        var faults = Environment.GetEnvironmentVariable("SWARMNET_FAULTS")?.Split(',').Select(Enum.Parse<Fault>).ToArray()
            ?? Enum.GetValues<Fault>();
        var changes = Enum.GetValues<Change>();
        await Tester.RunAsync("random", random.Next(), async tester =>
        {
            for (var round = 0; tester.Elapsed.TotalSeconds < seconds; round++)
            {
                if (round % faults.Length == 0)
                {
                    random.Shuffle(faults);
                }

                await tester.PlayAsync(faults[round % faults.Length], changes[random.Next(changes.Length)]);
            }
        });
    }
}
