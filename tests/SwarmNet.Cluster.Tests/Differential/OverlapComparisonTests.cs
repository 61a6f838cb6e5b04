using SwarmNet.Cluster.Tests.Differential.Generated;
using SwarmNet.Testing;
using SwarmNet.Testing.Overlap;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>The model of overlapping requests is Docker's behaviour, and the whole daemon keeps to it.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
[Parallelizable]
internal sealed class OverlapComparisonTests
{
    private const int Groups = 80;

    [Test]
    public Task The_same_groups_are_sent_to_Docker() => RecentDocker.CompareAsync(async (docker, ours) =>
    {
        var seed = TestSeed.Next();

        // Docker refuses a prune while another one runs, so its two players take turns.
        var first = await Task.WhenAll(PlayAsync(docker, isSequential: true), PlayAsync(ours, false));
        List<string>[] failures = [first[0], await PlayAsync(docker, false), first[1]];
        TestContext.Out.WriteLine($"Docker had no order for {failures[1].Count} of {Groups} groups:\n{string.Join('\n', failures[1])}");

        using var scope = Assert.EnterMultipleScope();
        Assert.That(failures[0].Count, Is.Zero, $"Docker, one request at a time:\n{string.Join('\n', failures[0])}");
        Assert.That(failures[2].Count, Is.Zero, $"SwarmNet:\n{string.Join('\n', failures[2])}");

        // Docker has races of its own: both of two starts can get 204, for example.
        Assert.That(failures[1], Has.Count.LessThan(Groups / 2));

        Task<List<string>> PlayAsync(EngineSocket engine, bool isSequential) => new OverlapPlayer(
            async (method, path, json) => await engine.SendAsync(method, path, json) is var answer ? (answer.Status, answer.Text) : default,
            "busybox")
        {
            IsForDocker = true,
            IsSequential = isSequential,
        }.PlayAsync(seed, Groups);
    });
}
