using System.Text;
using Google.Protobuf;
using static SwarmNet.Gossip.Tests.Tables.Messages;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>Entries in small simulated pools.</summary>
public sealed class EntryTests
{
    [Test]
    public void A_delivery_of_a_new_entry_is_no_update_which_Docker_would_ignore([Values] bool isUpdated)
    {
        LoneTables lone = new("peer");
        var (core, net, table) = (lone.Core, TablePool.Net, TablePool.Table);
        core.Entries.Create(net, table, "key", "new"u8);
        if (isUpdated)
        {
            core.Entries.Update(net, table, "key", "other"u8);
        }

        var row = core.Entries.Owned(net, table, "key");
        core.Receipts.Ask(core.Receipts.Begin(row, [core.Context.Peers["peer"].Member]));
        Assert.That(lone.LastPacket.AsSpan().IndexOf(core.Context.Writer.TableEvent(row, core.Context.Now, isUpdated)), Is.Positive);
    }

    [Test]
    public void Entries_reach_all_nodes_of_the_network_and_no_other([Values(3, 12)] int size)
    {
        TablePool pool = new(size, outsiders: 1);
        var (events, attached) = (pool[0].Watch(), pool.Nodes[..^1]);
        attached.ForEach(node => node.Set(node.Name, "v"));
        pool.UntilAllHave(TableNode.TextOf(attached.ToDictionary(node => node.Name, _ => "v")), 2);
        Assert.That(pool[size - 1].Core.Rows.Count, Is.Zero);
        Assert.That(events.Select(change => (change.Kind, change.OwnerNode)), Is.EquivalentTo(attached[1..].Select(node => (TableEventKind.Create, node.Name))));
    }

    [Test]
    public void Random_changes_under_loss_end_the_same_everywhere_and_in_the_events([Values] bool isRough)
    {
        TablePool pool = new(6);
        var (random, events) = (pool.Simulation.Random, pool.Nodes.ToDictionary(node => node.Name, node => node.Watch()));
        pool.Simulation.Loss = 0.2;
        Dictionary<string, string> expected = [];
        for (var i = 0; i < 300; i++)
        {
            var node = pool[random.Next(6)];
            var key = $"{node.Name}{random.Next(8)}";
            node.JoinNetwork();
            if (isRough && i % 60 == 0)
            {
                pool.Isolate(node);
            }
            else if (isRough && random.Next(15) == 0)
            {
                node.LeaveNetwork();
                expected = Without(node.Name);
            }
            else if (random.Next(3) == 0 && expected.Remove(key))
            {
                node.Delete(key);
            }
            else
            {
                node.Set(key, expected[key] = $"{i}");
            }

            pool.Run(random.NextDouble() * (isRough ? 0.6 : 0.2));
        }

        pool.Isolate(null);
        pool.Nodes.ForEach(node => node.JoinNetwork());
        pool.UntilAllHave(TableNode.TextOf(expected), 120);
        pool.Nodes.ForEach(node => Assert.That(Replay(events[node.Name]), Is.EquivalentTo(Without(node.Name))));

        Dictionary<string, string> Without(string owner) => expected.Where(row => !row.Key.StartsWith(owner, StringComparison.Ordinal)).ToDictionary();
    }

    [Test]
    public void Of_two_that_write_a_key_at_the_same_time_one_wins_everywhere()
    {
        TablePool pool = new(4);
        pool.Nodes.ForEach(node => node.Core.Context.TableClock.Witness(1000));
        pool.Nodes.ForEach(node => node.Set("key", node.Name));
        pool.Until(() => pool.Nodes.All(node => node.Text == pool[0].Text), 2, "all agree");
    }

    [Test]
    public void A_late_joiner_gets_everything_including_deletes()
    {
        TablePool pool = new(3);
        Enumerable.Range(0, 200).ToList().ForEach(i => pool[i % 3].Set($"{i}", new('x', 100)));
        pool[0].Delete("0");
        pool.Run(20);
        var late = pool.Start();
        late.JoinNetwork();
        pool.Until(() => late.Core.Rows is { Count: 200, Tombstones: 1 }, 1, "the joiner has all");
        Assert.That(late.Text, Is.EqualTo(pool[0].Text));
    }

    [Test]
    public void What_is_said_of_a_nodes_tables_at_any_time_is_overruled_and_it_can_change_and_leave()
    {
        TablePool pool = new(4);
        var victim = pool[3];
        victim.Set("key", "0");
        Dictionary<string, string> expected = [];
        foreach (var time in new[] { 1ul << 63, (1ul << 63) - 1, ulong.MaxValue, ulong.MaxValue - 1, ulong.MaxValue - 2 })
        {
            var sync = Sync(victim.Name, isQuestion: false);
            sync.LTime = time;
            foreach (var lie in new IMessage[] { Presence(victim.Name, time, isLeaving: true), Attach(victim.Name, time: time, isLeaving: true), Entry(victim.Name, "key", 0, time, isDeleted: true), sync })
            {
                pool[1].Run(core => core.Receive(Wrap(lie).Span));
                pool.Run(0.5);
                var next = $"{expected.Count}";
                victim.Set("key", expected["key"] = next);
                pool[2].Set(next, expected[next] = "");
                pool.UntilAllHave(TableNode.TextOf(expected), 35);
            }
        }

        victim.LeaveNetwork();
        pool.Until(() => pool.Nodes.All(node => node["key"] is null), 5, "its entries go with it");
    }

    private static Dictionary<string, string> Replay(List<TableEvent> events)
    {
        Dictionary<string, string> rows = [];
        foreach (var change in events)
        {
            Assert.That(rows.Remove(change.Key), Is.EqualTo(change.Kind != TableEventKind.Create));
            if (change.Kind != TableEventKind.Delete)
            {
                rows.Add(change.Key, Encoding.UTF8.GetString(change.Value.Span));
            }
        }

        return rows;
    }
}
