using System.Net;
using System.Security.Cryptography;
using static SwarmNet.Gossip.Tests.Tables.TablePool;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>The public type, on real sockets.</summary>
[CancelAfter(60_000)]
public sealed class NetworkDbTests
{
    private static readonly GossipProfile s_quick = new()
    {
        ProbeInterval = TimeSpan.FromMilliseconds(200),
        ProbeTimeout = TimeSpan.FromMilliseconds(100),
        GossipInterval = TimeSpan.FromMilliseconds(50),
        SuspicionMaxMultiplier = 2,
    };

    private readonly ErrorLog _log = new();

    [TearDown]
    public void CheckLog() => _log.Check();

    [Test]
    public async Task Three_nodes_share_tables_survive_a_key_change_and_notice_a_death(CancellationToken cancellationToken)
    {
        await using NetworkDb one = Start(s_quick), two = Start(s_quick), three = Start(s_quick);
        using var events = one.Subscribe();
        NetworkDb[] all = [one, two, three];
        var owner = three.Node.Self;
        await one.Node.JoinAsync([$"{two.Node.Self.EndPoint}", $"{owner.EndPoint}"], cancellationToken);
        three.CreateEntry(Net, Table, "key", [1]);
        var created = await events.Reader.ReadAsync(cancellationToken);
        Assert.That((created.Kind, created.Key, created.OwnerNode), Is.EqualTo((TableEventKind.Create, "key", owner.Name)));

        var (first, second) = (new byte[16], RandomNumberGenerator.GetBytes(16));
        foreach (var ring in new Keyring[] { new(first, second), new(second, first), new(second) })
        {
            Array.ForEach(all, db => db.Node.Keyring = ring);
        }

        three.UpdateEntry(Net, Table, "key", [2]);
        await UntilAsync(() => all.All(db => db.Find(Net, Table, "key") is { Value.Span: [2] }), cancellationToken);
        two.Hold(owner.EndPoint, TimeSpan.FromMinutes(5));
        await three.DisposeAsync();
        await UntilAsync(() => one.Entries(Net, Table).Count == 0 && two.Node.Find(owner.Name) is { State: MemberState.Dead }, cancellationToken);
        Assert.That(two.Entries(Net, Table), Has.Count.EqualTo(1));
        two.Release(owner.EndPoint);
        Assert.That(two.Entries(Net, Table), Is.Empty);
    }

    [TestCase(1)]
    [TestCase(5000)]
    public async Task A_delivery_ends_with_the_last_receipt_and_nobody_is_asked_for_one_before_having_the_entry(int bytes, CancellationToken cancellationToken)
    {
        await using NetworkDb owner = Start(GossipProfile.Lan), quick = Start(GossipProfile.Lan), slow = Start(GossipProfile.Lan);
        owner.CreateEntry(Net, Table, "key", []);
        await owner.Node.JoinAsync([$"{quick.Node.Self.EndPoint}", $"{slow.Node.Self.EndPoint}"], cancellationToken);
        await UntilAsync(() => owner.Peers(Net).Count == 2, cancellationToken);
        owner.UpdateEntry(Net, Table, "key", RandomNumberGenerator.GetBytes(bytes));
        var delivery = owner.DeliverAsync(Net, Table, "key", owner.Peers(Net), cancellationToken);
        quick.SendReceipt(await AskedAsync(quick));

        // As if the first one were lost.
        await AskedAsync(slow);
        var again = await AskedAsync(slow);
        Assert.That(delivery.IsCompleted, Is.False);
        slow.SendReceipt(again);
        Assert.That(await delivery, Is.Empty);

        using var patience = new CancellationTokenSource();
        delivery = owner.DeliverAsync(Net, Table, "key", [slow.Node.Self], patience.Token);
        slow.SendReceipt(again);
        await UntilAsync(() => slow.ReceiptRequests.TryRead(out var request) && request.Serial != again.Serial, cancellationToken);
        await patience.CancelAsync();
        Assert.That((await delivery).Select(member => member.Name), Is.EqualTo(new[] { slow.Node.Self.Name }), "an old receipt does not count");

        delivery = owner.DeliverAsync(Net, Table, "key", [slow.Node.Self], cancellationToken);
        slow.LeaveNetwork(Net);
        Assert.That(await delivery, Is.Empty, "who has left is not waited for");

        async Task<ReceiptRequest> AskedAsync(NetworkDb peer)
        {
            var request = await peer.ReceiptRequests.ReadAsync(cancellationToken);
            Assert.That((request.NetworkId, peer.Find(Net, Table, "key")?.Value.Length), Is.EqualTo((Net, bytes)));
            return request;
        }
    }

    [Test]
    public async Task A_large_member_joins_pushes_and_leaves(CancellationToken cancellationToken)
    {
        await using NetworkDb node = Start(GossipProfile.Lan), member = Start(GossipProfile.Lan);
        Enumerable.Range(0, 3000).ToList().ForEach(i => member.CreateEntry(Net, Table, $"{i}", RandomNumberGenerator.GetBytes(300)));
        await member.Node.JoinAsync([$"{node.Node.Self.EndPoint}"], cancellationToken);
        await UntilAsync(() => node.Peers(Net).Count == 1 && node.IsSynced(Net), cancellationToken);
        Assert.That(node.Entries(Net, Table), Has.Count.EqualTo(3000));
        Enumerable.Range(0, 400).ToList().ForEach(i => member.DeleteEntry(Net, Table, $"{i}"));
        await member.PushAsync(cancellationToken);
        Assert.That(node.Entries(Net, Table), Has.Count.EqualTo(2600));
        await member.LeaveAsync(cancellationToken);
        await UntilAsync(() => node.Entries(Net, Table).Count == 0, cancellationToken);
    }

    [Test]
    public async Task Wrong_use_is_refused_with_a_sentence()
    {
        await using var db = Start(s_quick);
        using var events = db.Subscribe();
        db.CreateEntry(Net, Table, "key", []);
        Assert.That(() => db.CreateEntry("other", Table, "key", []), Throws.InstanceOf<GossipException>().With.Message.Contains("not attached"));
        Assert.That(() => db.CreateEntry(Net, Table, "key", []), Throws.InstanceOf<GossipException>().With.Message.Contains("already"));
        Assert.That(() => db.UpdateEntry(Net, Table, "x", []), Throws.InstanceOf<GossipException>().With.Message.Contains("no entry x"));
        Assert.That(() => db.UpdateEntry(Net, Table, "key", new byte[4 << 20]), Throws.InstanceOf<GossipException>().With.Message.Contains("does not fit"));
        Assert.That(() => db.JoinNetwork(""), Throws.ArgumentException.With.Message.Contains("from 1 to 255"));
        await db.DisposeAsync();
        await events.Reader.Completion;
        Assert.That(() => db.JoinNetwork("other"), Throws.InstanceOf<ObjectDisposedException>());
        Assert.That(db.Entries(Net, Table).Single().Value.IsEmpty);
    }

    private static async Task UntilAsync(Func<bool> condition, CancellationToken cancellationToken)
    {
        while (!condition())
        {
            await Task.Delay(10, cancellationToken);
        }
    }

    private NetworkDb Start(GossipProfile profile)
    {
        var db = NetworkDb.Start(new() { BindAddress = IPAddress.Loopback, Port = 0, Profile = profile, Keyring = new(new byte[16]), Logger = _log });
        db.JoinNetwork(Net);
        return db;
    }
}
