namespace SwarmNet.Raft.Tests;

/// <summary>The simulator finds each known bug that is put in on purpose. The package's README has the method.</summary>
[Category("Slow")]
[Category("Long")]
public class MutationTests
{
    private const int MostSeeds = 3000;

    /// <summary>
    /// Bugs that one cluster of dozens or hundreds shows, and one that does: the search begins there. After a change of the simulator it goes on, which takes minutes:
    /// then put the seed here that the test prints.
    /// </summary>
    private static readonly Dictionary<string, int> s_knownSeeds = new()
    {
        [nameof(RaftMutant.OldTermCommittedByCounting)] = 380430093,
        [nameof(RaftMutant.ReadBeforeFirstCommit)] = 6356415,
        [nameof(RaftMutant.SnapshotPieceOutOfOrder)] = 189921717,
        [nameof(RaftMutant.StaleRequestAccepted)] = 802979796,
        [nameof(RaftMutant.StaleResponseAccepted)] = 184777763,
    };

    private static IEnumerable<string> CoreMutants => Enum.GetNames<RaftMutant>().Skip(1);

    private static IEnumerable<string> EdgeMutants => Enum.GetNames<EdgeMutant>().Skip(1);

    [TestCaseSource(nameof(CoreMutants))]
    public void A_bug_in_the_core_is_found(string name) =>
        Find(seed => new SimulationOptions { Seed = seed, Mutant = Enum.Parse<RaftMutant>(name), Voters = VotersFor(name) }, name);

    [TestCaseSource(nameof(EdgeMutants))]
    public void A_bug_in_the_edge_is_found(string name) =>
        Find(seed => new SimulationOptions { Seed = seed, EdgeMutant = Enum.Parse<EdgeMutant>(name) }, name);

    // Figure 8 takes five servers; of fewer it never comes, so most clusters of other sizes would be run in vain.
    private static int VotersFor(string name) => name == nameof(RaftMutant.OldTermCommittedByCounting) ? 5 : 0;

    private static void Find(Func<int, SimulationOptions> options, string name)
    {
        int first = s_knownSeeds.TryGetValue(name, out int known) ? known : TestSeed.Next();
        for (int i = 0; i < MostSeeds; i++)
        {
            Simulator? simulator = null;
            try
            {
                // A cluster of one commits while it starts: a bug may show there already.
                simulator = new Simulator(options(first + i));
                simulator.Run();
            }
            catch (SimulationFailure failure)
            {
                TestContext.Out.WriteLine($"| {name} | {failure.Property} | {i + 1} | {simulator?.VirtualTime.TotalSeconds ?? 0:F0} s in | seed {first + i}\n{failure.Message}");
                return;
            }
        }

        Assert.Fail($"{name} was not found in {MostSeeds} clusters from seed {first} on");
    }
}
