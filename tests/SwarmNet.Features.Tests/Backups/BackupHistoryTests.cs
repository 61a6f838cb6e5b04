namespace SwarmNet.Features.Tests.Backups;

public sealed class BackupHistoryTests
{
    [Test]
    public Task A_restore_gives_back_all_that_was_not_named_and_nothing_stays_stopped() =>
        PlayAsync(TestSeed.Next(), TestSeed.LongCount(30, "SWARMNET_HISTORIES"));

    [TestCase(774426638, Description = "A restore forgot the host path of a service that was down.")]
    [TestCase(927290364, Description = "A prune took a single restored volume of a project that was down.")]
    [TestCase(339708145, Description = "The services used an earlier version of the secret at the backup.")]
    public Task So_it_is_in_a_history_that_has_failed(int seed) => PlayAsync(seed, 1);

    [Test]
    [Category("Long")]
    public Task So_it_is_in_five_thousand_histories() => PlayAsync(TestSeed.Next(), 5000);

    [Test]
    public Task Names_addresses_and_ports_stay_with_their_owners() =>
        PlayOwnersAsync(TestSeed.Next(), TestSeed.LongCount(20, "SWARMNET_HISTORIES"));

    [TestCase(619632166, Description = "An address passes from a service that is updated to a new one.")]
    public Task So_they_do_in_a_history_that_has_failed(int seed) => PlayOwnersAsync(seed, 1);

    [Test]
    [Category("Long")]
    public Task So_they_do_in_five_thousand_histories() => PlayOwnersAsync(TestSeed.Next(), 5000);

    private static async Task PlayOwnersAsync(int first, int count)
    {
        using var all = Assert.EnterMultipleScope();
        foreach (var seed in Enumerable.Range(first, count))
        {
            await using var history = new OwnerHistory(seed);
            Assert.That(history.Play, Throws.Nothing, () => $"seed {seed}\n{string.Join('\n', history.Log)}\n{history.Dump()}");
        }
    }

    private static async Task PlayAsync(int first, int count)
    {
        List<string> words = [];
        foreach (var seed in Enumerable.Range(first, count))
        {
            await using var history = new BackupHistory(seed);
            Assert.That(history.Play, Throws.Nothing, () => $"seed {seed}\n{string.Join('\n', history.Log)}\n{history.Dump()}");
            words.AddRange(history.Log.Select(line => line.Split(' ')[0]));
        }

        TestContext.Out.WriteLine(string.Join(", ", words.CountBy(word => word)));
    }
}
