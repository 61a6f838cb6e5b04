using System.Text.Json.Serialization;

namespace SwarmNet.Raft.Tests;

[CancelAfter(60_000)]
public sealed partial class DictionaryWatchTests
{
    [Test]
    public async Task A_watch_at_any_member_gives_a_list_and_then_its_changes_in_order(CancellationToken token)
    {
        await using TestMembers members = new(token);
        string[] addresses = [members.AddressOf(0), members.AddressOf(1)];
        RaftDictionary<int>[] both = await Task.WhenAll(Enumerable.Range(0, 2).Select(member =>
            RaftDictionary.StartAsync(members.Options(member) with { Members = addresses }, WatchJson.Default.Int32, token)));
        await using RaftDictionary<int> writer = both[0], reader = both[1];
        await writer.SetAsync("a/2", 2, token);
        await writer.SetAsync("a/1", 1, token);
        await writer.SetAsync("b", 0, token);

        await using IAsyncEnumerator<RaftDictionaryUpdate<int>> watch = reader.WatchAsync("a/", token).GetAsyncEnumerator(token);
        Assert.That(await NextAsync(), Is.EqualTo("reset a/1=1 a/2=2"));
        await writer.SetAsync("b", 1, token);
        await writer.CompareAndSetAsync("a/1", 0, 9, token);
        await writer.RemoveAsync("a/absent", token);
        ulong version = await writer.SetAsync("a/1", 3, token);
        await writer.RemoveAsync("a/1", token);
        Assert.That(await NextAsync(), Is.EqualTo("a/1=3"));
        Assert.That(watch.Current.Entries[0].Version, Is.EqualTo(version));
        Assert.That(await NextAsync(), Is.EqualTo("-a/1"));

        Task<string> waiting = NextAsync();
        await reader.DisposeAsync();
        Assert.That(async () => await waiting, Throws.TypeOf<RaftStoppedException>());

        async Task<string> NextAsync()
        {
            Assert.That(await watch.MoveNextAsync());
            (bool isReset, IReadOnlyList<RaftDictionaryEntry<int>> entries, IReadOnlyList<string> removed) = watch.Current;
            IEnumerable<string> changes = entries.Select(entry => $"{entry.Key}={entry.Value}").Concat(removed.Select(key => $"-{key}"));
            return (isReset ? "reset " : "") + string.Join(' ', changes);
        }
    }

    [Test]
    public async Task A_watch_that_has_ended_frees_its_place(CancellationToken token)
    {
        await using TestMembers members = new(token);
        await using RaftDictionary<int> numbers =
            await RaftDictionary.StartAsync(members.Options(0) with { Members = [members.AddressOf(0)] }, WatchJson.Default.Int32, token);
        using CancellationTokenSource first = new();
        Task<int> cancelled = numbers.WatchAsync("", first.Token).CountAsync(first.Token).AsTask();
        var others = Enumerable.Range(1, RaftDictionary.MaxWatches - 1)
            .Select(_ => numbers.WatchAsync("", token).GetAsyncEnumerator(token)).ToList();
        await Task.WhenAll(others.Select(watch => watch.MoveNextAsync().AsTask()));
        Assert.That(async () => await numbers.WatchAsync("", token).FirstAsync(token), Throws.InvalidOperationException);

        await first.CancelAsync();
        Assert.That(async () => await cancelled, Throws.InstanceOf<OperationCanceledException>());
        Assert.That((await numbers.WatchAsync("", token).FirstAsync(token)).IsReset);
    }

    [TestCase(15, false)]
    [TestCase(16, true)]
    public void A_reader_that_is_more_than_16_MiB_behind_starts_again(int writes, bool startsAgain)
    {
        DictionaryMachine machine = new();
        DictionaryWatch watch = new("");
        machine.Add(watch);
        machine.Take(watch);
        for (ulong index = 1; index <= (ulong)writes; index++)
        {
            machine.Apply(index, DictionaryCommand.Write("k", DictionaryCommand.AnyVersion, new byte[1 << 20]));
        }

        (bool isList, List<KeyValuePair<string, StoredValue>> entries) = machine.Take(watch);
        Assert.That((isList, entries.Single().Value.Version), Is.EqualTo((startsAgain, startsAgain ? 16ul : 1)));
    }

    [Test]
    public async Task A_watch_waits_for_a_majority_and_cancelled_ones_free_their_places(CancellationToken token)
    {
        await using TestMembers members = new(token);
        string[] addresses = [members.AddressOf(0), members.AddressOf(1)];
        RaftDictionary<int>[] both = await Task.WhenAll(StartAsync(0), StartAsync(1));
        await using RaftDictionary<int> reader = both[0];
        await reader.SetAsync("a", 1, token);
        for (int i = 0; i <= RaftDictionary.MaxWatches; i++)
        {
            using CancellationTokenSource abandoned = new();
            Assert.That(await reader.WatchAsync("", abandoned.Token).GetAsyncEnumerator(abandoned.Token).MoveNextAsync());
            await abandoned.CancelAsync();
        }

        await both[1].DisposeAsync();
        await using IAsyncEnumerator<RaftDictionaryUpdate<int>> watch = reader.WatchAsync("", token).GetAsyncEnumerator(token);
        Task<bool> first = watch.MoveNextAsync().AsTask();
        await Assert.ThatAsync(async () => await reader.ListAsync("", token), Throws.TypeOf<RaftUnavailableException>());
        await using RaftDictionary<int> returned = await StartAsync(1);

        Assert.That(await first);
        Assert.That(watch.Current.Entries.Single().Key, Is.EqualTo("a"));

        Task<RaftDictionary<int>> StartAsync(int member) =>
            RaftDictionary.StartAsync(members.Options(member) with { Members = addresses }, WatchJson.Default.Int32, token);
    }

    [Test]
    public void A_snapshot_wakes_the_reader_to_start_again()
    {
        DictionaryMachine leader = new();
        leader.Apply(5, DictionaryCommand.Write("k", DictionaryCommand.AnyVersion, "1"u8));
        using MemoryStream snapshot = new();
        leader.CaptureSnapshot()(snapshot);
        DictionaryMachine follower = new();
        DictionaryWatch watch = new("");
        follower.Add(watch);
        follower.Take(watch);
        Task woken = follower.WaitAsync(watch);
        Assert.That(woken.IsCompleted, Is.False);

        follower.RestoreSnapshot(5, new MemoryStream(snapshot.ToArray()));
        (bool isList, List<KeyValuePair<string, StoredValue>> entries) = follower.Take(watch);
        Assert.That((woken.IsCompleted, isList, entries.Single().Key), Is.EqualTo((true, true, "k")));
    }

    [JsonSerializable(typeof(int))]
    private sealed partial class WatchJson : JsonSerializerContext;
}
