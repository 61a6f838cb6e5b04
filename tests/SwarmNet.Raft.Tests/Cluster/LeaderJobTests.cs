using System.Collections.Concurrent;

namespace SwarmNet.Raft.Tests;

[CancelAfter(120_000)]
public sealed class LeaderJobTests
{
    [Test]
    public async Task It_follows_the_leader_with_a_higher_number_and_ends_without_a_majority(CancellationToken token)
    {
        await using TestMembers members = new(token);
        await members.StartAsync(0, 1, 2);
        ConcurrentDictionary<int, ulong> running = [];
        Task[] jobs = [.. Enumerable.Range(0, 3).Select(member => members[member].RunOnLeaderAsync(
            async (number, leading) =>
            {
                running[member] = number;
                await Task.Delay(Timeout.Infinite, leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                running.TryRemove(member, out _);
            },
            token))];
        (int first, ulong firstNumber) = await OnlyRunAsync();

        await members.StopAsync(first);
        await jobs[first];
        (int second, ulong secondNumber) = await OnlyRunAsync();
        await members.StopAsync(3 - first - second);
        await members.UntilAsync(() => running.IsEmpty);

        Assert.That(secondNumber, Is.GreaterThan(firstNumber));
        Assert.That(jobs[second].IsCompleted, Is.False);

        async Task<KeyValuePair<int, ulong>> OnlyRunAsync()
        {
            KeyValuePair<int, ulong>[] runs = [];
            await members.UntilAsync(() => (runs = running.ToArray()).Length == 1);
            return runs[0];
        }
    }

    [Test]
    public async Task It_is_repeated_while_the_cluster_is_unavailable_and_a_timeout_faults_it(CancellationToken token)
    {
        await using TestMembers members = new(token) { Change = (_, options) => options with { Members = [options.Address] } };
        await members.StartAsync(0);
        Queue<Exception> failures = new([new RaftUnavailableException("no leader"), new TaskCanceledException("too slow")]);

        Task job = members[0].RunOnLeaderAsync((_, _) => throw failures.Dequeue(), token);

        Assert.That(() => job, Throws.InvalidOperationException.With.Message.EndsWith("too slow"));
    }
}
