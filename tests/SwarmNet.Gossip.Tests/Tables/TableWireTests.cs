using Google.Protobuf;
using SwarmNet.Gossip.Tables;
using SwarmNet.Gossip.Wire;
using static SwarmNet.Gossip.Tests.Tables.Messages;
using static SwarmNet.Gossip.Tests.Tables.TablePool;
using Proto = SwarmNet.Gossip.Protos;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>The hand-written codec against Google's, and against bad input.</summary>
public sealed class TableWireTests
{
    [Test]
    public void Entries_go_out_as_they_came_in([Values(0, 127, 128, 16_383, 16_384, 1 << 21)] int bytes, [Values] bool isDeleted)
    {
        LoneTables lone = new("nœud");
        var entry = Entry("nœud", "clé", bytes, 1ul << 63, isDeleted);
        entry.ResidualReapTime = isDeleted ? 700 : 0;
        lone.Hear(Sync("nœud", isQuestion: true, entry));
        lone.Run(0);
        Assert.That(Parts(lone.Answers.Single()), Is.EqualTo(new IMessage[] { Attach("self", time: 2), Attach("nœud"), entry }));
    }

    [Test]
    public void So_do_states_and_node_events([Values] bool isLeaving)
    {
        LoneTables lone = new("peer");
        Proto.NetworkEntry entry = new() { NetworkId = Net, NodeName = "peer", LTime = 300, Leaving = isLeaving };
        lone.Core.Merge(Wrap(new Proto.NetworkPushPull { LTime = 400, NodeName = "peer", Networks = { entry } }).Span);
        Proto.NetworkPushPull expected = new() { LTime = 401, NodeName = "self", Networks = { new Proto.NetworkEntry { NetworkId = Net, NodeName = "self", LTime = 2 }, entry } };
        Assert.That(Unwrap(lone.Core.Attachments.LocalState(isJoin: false)), Is.EqualTo(expected));
        Assert.That(Unwrap(new DbWriter().NodeEvent("peer", 500, isLeaving)), Is.EqualTo(Presence("peer", 500, isLeaving)));
    }

    [Test]
    public void A_packet_without_news_allocates_nothing()
    {
        LoneTables lone = new("peer");
        byte[] packet = [(byte)MessageType.User, .. Wrap(Compound(Presence("peer", 1, isLeaving: false), Attach("peer"), Entry("peer", "key"), Entry("stranger", "other")))];
        Assert.That(AllocatedAgain(() => lone.Core.Context.Swim.HandlePacket(packet, default)), Is.Zero);
        Assert.That(lone.Entries.Single().Key, Is.EqualTo("key"));
    }

    [Test]
    public void Millions_of_empty_parts_are_not_taken_apart()
    {
        LoneTables lone = new("peer");

        // Field 1, length-delimited, 0 bytes.
        byte[] parts = [.. Enumerable.Range(0, 4_000_000).Select(i => (byte)(i % 2 == 0 ? 0x0A : 0)), .. Compound(Entry("peer", "last")).ToByteArray()];
        var message = new Proto.GossipMessage { Type = Proto.MessageType.Compound, Data = ByteString.CopyFrom(parts) }.ToByteArray();
        Assert.That(AllocatedAgain(() => lone.Core.Receive(message)), Is.LessThan(100_000));
        Assert.That(lone.Entries, Is.Empty);
    }

    [Test]
    public void Mutated_messages_never_throw()
    {
        TablePool pool = new(3);
        var random = pool.Simulation.Random;
        for (var i = 0u; i < 20_000; i++)
        {
            var (name, isEnd) = (pool[random.Next(3)].Name, random.Next(4) == 0);
            IMessage[] parts = [Presence(name, i, isEnd), Attach(name, time: i, isLeaving: isEnd), Entry(name, "key", time: i, isDeleted: isEnd)];
            Proto.NetworkPushPull state = new() { LTime = i, NodeName = name, Networks = { new Proto.NetworkEntry { NetworkId = Net, NodeName = name, LTime = i, Leaving = isEnd } } };
            var bytes = Wrap(random.GetItems<IMessage>([.. parts, Compound(parts), Sync(name, isEnd, parts), state], 1)[0]).ToByteArray();
            for (var flips = random.Next(4); flips > 0; flips--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            pool[0].Run(core => core.Receive(bytes));
            pool[0].Run(core => core.Merge(bytes));
            pool.Run(0.002);
        }

        pool[1].Set("afterwards", "v");
        pool.Until(() => pool.Nodes.All(node => node["afterwards"] == "v"), 120, "the tables still work");
    }

    private static long AllocatedAgain(Action action)
    {
        action();
        action();
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
