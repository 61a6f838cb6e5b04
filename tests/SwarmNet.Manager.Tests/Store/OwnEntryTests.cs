using Google.Protobuf;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Store;

public sealed class OwnEntryTests
{
    [Test]
    public async Task A_leader_stores_what_a_follower_parses_whatever_the_author_does_afterwards()
    {
        await using var leader = new ClusterStore(TimeProvider.System);
        await using var follower = new ClusterStore(TimeProvider.System);
        leader.Start(new MemoryLog(leader, follower));
        var created = LargeTask();
        await leader.UpdateAsync(transaction => transaction.Create(created), default);
        Spoil(created);
        Assert.That(leader.View.ToSnapshot(), Is.EqualTo(follower.View.ToSnapshot()));

        var updated = leader.View.Tasks.Get("t")!.Clone();
        updated.Spec.Container.Image = "new";
        updated.Networks.Add(new NetworkAttachment { Network = new() { Id = "second" } });
        await leader.UpdateAsync(transaction => transaction.Update(updated), default);
        Spoil(updated);
        Assert.That(leader.View.ToSnapshot(), Is.EqualTo(follower.View.ToSnapshot()));

        static void Spoil(SwarmTask task)
        {
            task.Spec.Container.Env.Add("SPOILT=1");
            task.Status.Err += "spoilt";
            task.Networks[^1].Addresses.Add("spoilt");
        }
    }

    [Test]
    public async Task Another_leaders_entry_is_applied_instead_of_the_expected_one()
    {
        await using var store = new ClusterStore(TimeProvider.System);
        store.Expect(OwnEntry.Of(Put(StoreFixture.Task("own", "s", 1)), store.View));
        store.Apply(1, Put(StoreFixture.Task("new", "s", 1)).ToByteArray());
        Assert.That(store.View.Tasks.All.Select(task => task.Id), Is.EqualTo(["new"]));
    }

    [Test]
    public async Task A_new_status_allocates_little_beyond_its_entry()
    {
        await using var store = new ClusterStore(TimeProvider.System);
        store.Apply(1, Put(LargeTask()).ToByteArray());
        Assert.That(Enumerable.Range(2, 3).Min(BytesBeyondTheEntry), Is.LessThan(LargeTask().CalculateSize() / 2));

        long BytesBeyondTheEntry(int index)
        {
            var task = SharedParts.Copy(store.View.Tasks.Get("t")!);
            task.Status.Message = $"step {index}";
            var before = GC.GetAllocatedBytesForCurrentThread();
            var entry = OwnEntry.Of(Put(task), store.View);
            store.Expect(entry);
            store.Apply((ulong)index, entry.Command);
            return GC.GetAllocatedBytesForCurrentThread() - before - entry.Command.Length;
        }
    }

    private static InternalRaftRequest Put(SwarmTask task) =>
        new() { Action = { StoreObject.ToAction(StoreAction.Types.Kind.Update, task) } };

    /// <summary>It also has a field of a newer release.</summary>
    private static SwarmTask LargeTask()
    {
        var task = SwarmTask.Parser.ParseFrom([.. StoreFixture.Task("t", "s", 1).ToByteArray(), 0xf8, 0xff, 0x03, 0x2a]);
        task.Status = new();
        task.Spec = new() { Container = new() { Env = { Enumerable.Range(0, 2000).Select(i => $"VARIABLE_{i}=1") } } };
        task.Networks.Add(new NetworkAttachment { Network = new() { Id = "first" } });
        return task;
    }
}
