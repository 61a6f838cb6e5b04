namespace SwarmNet.Raft.Tests;

public class OperatorSimulationTests
{
    private const int Rounds = 8;

    [Test]
    public void Clusters_stay_apart_and_whole_through_every_mistake()
    {
        int runs = TestSeed.Count(100);
        foreach (int seed in Enumerable.Range(TestSeed.Next(), runs))
        {
            OperatorSimulator simulator = new(seed);
            if (Run(simulator, Enum.GetValues<Mistake>()) is { } failure)
            {
                Assert.Fail($"seed {seed} after {string.Join("; ", simulator.Story)}: {failure.Message}");
            }

            Assert.That(simulator.Writes, Is.GreaterThan(Rounds));
        }
    }

    [TestCase(Mistake.LostFolder, "removal")]
    [TestCase(Mistake.SwappedFolders, "one history")]
    public void Without_the_identity_check_the_mistake_does_harm(Mistake mistake, string property)
    {
        IEnumerable<string?> violated = Enumerable.Range(TestSeed.Next(), 200)
            .Select(seed => Run(new OperatorSimulator(seed) { ChecksIdentity = false }, [mistake])?.Property);
        Assert.That(violated.Contains(property), Is.True);
    }

    private static SimulationFailure? Run(OperatorSimulator simulator, Mistake[] mistakes)
    {
        try
        {
            simulator.Run(mistakes, Rounds);
            return null;
        }
        catch (SimulationFailure failure)
        {
            return failure;
        }
        catch (RaftException stopped)
        {
            return new SimulationFailure("core", stopped.Message);
        }
    }
}
