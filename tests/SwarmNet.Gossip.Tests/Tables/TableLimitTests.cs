using SwarmNet.Gossip.Tables;
using static SwarmNet.Gossip.Tests.Tables.Messages;
using Proto = SwarmNet.Gossip.Protos;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>A member that fills the tables: what it can take has an end, and leaves room for the others.</summary>
public sealed class TableLimitTests
{
    private LoneTables _lone = null!;

    [SetUp]
    public void Start() => _lone = new("honest", "hostile");

    [Test]
    public void Entries_of_one_node_are_limited_and_so_are_all_together()
    {
        _lone.Run(0);
        Assert.That(_lone.Core.Context.IsOverflowing, Is.False);
        Fill("hostile");
        Assert.That(Bytes("hostile"), Is.InRange(3 << 20, 4 << 20));
        _lone.Hear(Entry("honest", "key", 1000));
        for (var i = 0; i < 33; i++)
        {
            _lone.Appear($"invented{i}");
            Fill($"invented{i}");
        }

        _lone.Hear(Sync("honest", isQuestion: true));
        _lone.Run(0);
        Assert.That(_lone.Answers.Single().CalculateSize(), Is.InRange(15 << 20, GossipNode.MaxReliableBytes));
        _lone.Hear(Entry("honest", "other", 200_000));
        Assert.That((Bytes("honest"), _lone.Core.Context.IsOverflowing), Is.EqualTo((1000, true)), "all is full");
        _lone.Tell("hostile", MemberEventKind.Left, MemberState.Left);
        _lone.Hear(Entry("honest", "other", 200_000));
        Assert.That(Bytes("honest"), Is.EqualTo(201_000), "what goes makes room");
        _lone.IsStalled = true;
        _lone.Core.Attachments.Leave(TablePool.Net);
        _lone.Run(91);
        Assert.That(_lone.Core.Context.IsOverflowing, Is.False);
    }

    [Test]
    public void Tombstones_make_way_for_entries()
    {
        _lone.IsStalled = true;
        for (var i = 0; i < 100; i++)
        {
            _lone.Hear(Entry("honest", $"{i}", 100_000));
            Assert.That(Bytes("honest"), Is.EqualTo(100_000));
            _lone.Hear(Entry("honest", $"{i}", 100_000, time: 2, isDeleted: true));
            _lone.Run(10);
        }
    }

    [Test]
    public void Tombstones_are_bounded_in_number_and_in_time()
    {
        _lone.IsStalled = true;
        for (var i = RowStore.MaxTombstones + 100; i >= 0; i--)
        {
            var tombstone = Entry("hostile", $"{i}", time: 2, isDeleted: true);
            tombstone.ResidualReapTime = i % 2 == 0 ? int.MaxValue : -1;
            _lone.Hear(tombstone);
        }

        _lone.Run(1799);
        _lone.Hear(Entry("hostile", "0"));
        Assert.That((_lone.Core.Rows.Count, Bytes("hostile")), Is.EqualTo((RowStore.MaxTombstones, 0)));
        _lone.Run(1);
        Assert.That(_lone.Core.Context.Networks[TablePool.Net].Tables, Is.Empty);
    }

    [Test]
    public void Networks_and_nodes_without_end_fit_a_push_pull_and_those_that_are_here_stay()
    {
        for (var i = 0; i < 20_000; i++)
        {
            Array.ForEach(["hostile", "self"], node => _lone.Hear(Attach(node, $"{i,200}")));
        }

        Assert.That(_lone.Core.Attachments.LocalState(isJoin: false), Has.Length.LessThan(3 << 20));
        for (var i = 0; i < 10_200; i++)
        {
            _lone.Appear($"invented{i}");
            _lone.Tell($"invented{i}", MemberEventKind.Failed, MemberState.Dead);
        }

        var state = (Proto.NetworkPushPull)Unwrap(_lone.Core.Attachments.LocalState(isJoin: false));
        Assert.That(state.Networks.DistinctBy(network => network.NodeName).Count(), Is.InRange(9_000, 10_001));
        Assert.That(_lone.Peers, Is.EquivalentTo(new[] { "honest", "hostile" }));
        _lone.Hear(Attach("honest", "another"));
        _lone.Core.Attachments.Join("another");
        Assert.That(_lone.Core.PeersOf("another").Single().Peer.Name, Is.EqualTo("honest"));
    }

    [Test]
    public void A_reader_that_falls_behind_is_told_to_read_all_again()
    {
        using TableSubscription events = new(_lone.Core.Rows, default);
        Enumerable.Range(0, 5000).ToList().ForEach(i => _lone.Hear(Entry("honest", $"{i}")));
        Assert.That(Read(), Is.EqualTo(Enumerable.Repeat(TableEventKind.Create, 4096).Append(TableEventKind.Resync)));
        _lone.Hear(Entry("honest", "0", time: 2));
        Assert.That(Read(), Is.EqualTo(new[] { TableEventKind.Update }));

        List<TableEventKind> Read() => [.. Enumerable.Range(0, events.Reader.Count).Select(_ => events.Reader.TryRead(out var change) ? change.Kind : default)];
    }

    private void Fill(string owner) => Enumerable.Range(0, 50).ToList().ForEach(i => _lone.Hear(Entry(owner, $"{owner} {i}", 100_000)));

    private int Bytes(string owner) => _lone.Entries.Where(entry => entry.OwnerNode == owner).Sum(entry => entry.Value.Length);
}
