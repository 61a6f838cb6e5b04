using System.Diagnostics;
using System.Globalization;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>
/// Random faults on a swarm of three managers under load, with the invariants checked after each. <c>SWARMNET_FAULT_SECONDS</c> is the
/// duration, and <c>SWARMNET_FAULTS</c> names the faults to choose from, separated by commas.
/// </summary>
[Category("Kernel")]
[Category("Long")]
[NonParallelizable]
public sealed class RobustnessTests
{
    [Test]
    public async Task The_swarm_is_whole_after_every_fault()
    {
        var seed = TestSeed.Next();
        var random = new Random(seed);
        var seconds = int.Parse(Environment.GetEnvironmentVariable("SWARMNET_FAULT_SECONDS") ?? "1800", CultureInfo.InvariantCulture);
        var lab = await LabHarness.UpAsync(Workload.Hosts.Length, "robust", engine: "own");
        await using (lab)
        {
            await using var workload = new Workload(lab);
            await workload.StartAsync(seed);
            var (faults, invariants) = (new Faults(lab, workload, random), new Invariants(lab, workload));
            var names = Environment.GetEnvironmentVariable("SWARMNET_FAULTS")?.Split(',') ?? [.. faults.ByName.Keys];
            await invariants.CheckAsync();
            var clock = Stopwatch.StartNew();
            for (var round = 0; clock.Elapsed.TotalSeconds < seconds; round++)
            {
                if (round % names.Length == 0)
                {
                    random.Shuffle(names);
                }

                var name = names[round % names.Length];
                await TestContext.Progress.WriteLineAsync($"{clock.Elapsed.TotalSeconds:F0} s: {name}, seed {seed}");
                var report = await faults.ByName[name]();
                await invariants.CheckAsync();
                await TestContext.Progress.WriteLineAsync($"  {report}; {workload.Writer.Acknowledged.Count} writes so far");
            }
        }

        lab.AssertNothingLeft();
    }
}
