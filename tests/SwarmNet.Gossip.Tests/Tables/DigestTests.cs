using SwarmNet.Gossip.Tables;
using static SwarmNet.Gossip.Tests.Tables.Messages;
using static SwarmNet.Gossip.Tests.Tables.TablePool;
using Proto = SwarmNet.Gossip.Protos;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>Members that compare digests exchange only what differs.</summary>
public sealed class DigestTests
{
    [Test]
    public void Idle_traffic_does_not_grow_with_the_tables()
    {
        var bytes = ((int[])[100, 5000]).Select(entries =>
        {
            var pool = Filled(entries);
            pool[0].Delete(Key(pool[0], 0));
            pool.Run(60);
            return BytesOf(pool, () => pool.Run(300));
        }).ToList();
        Assert.That(bytes[1], Is.LessThan(1.1 * bytes[0]));
    }

    [Test]
    public void A_repair_costs_a_small_part_of_the_tables()
    {
        var pool = Filled(5000);
        pool.Simulation.IsCut = (_, _) => true;
        pool[1].Set("missed", "v");
        pool.Run(1.1);
        pool.Simulation.IsCut = null;
        var bytes = BytesOf(pool, () => pool.Until(() => pool.Nodes.All(node => node["missed"] == "v"), 35, "all have it"));
        Assert.That(bytes, Is.LessThan(5000 * 200 / 4));
    }

    [Test]
    public void A_newcomer_gets_tables_larger_than_a_message_and_is_not_synced_before()
    {
        TablePool pool = new(7);
        pool.Nodes.ForEach(node => Enumerable.Range(0, 70).ToList().ForEach(i => node.Set(Key(node, i), new('x', 50_000))));
        pool.Until(() => pool.Nodes.All(node => node.Core.Rows.Count == 490), 30, "all have all");
        var late = pool.Start();
        late.JoinNetwork();
        pool.Until(() => late.Network is { Peers.Count: 7, IsSynced: true }, 30, "the newcomer is synced");
        Assert.That(late.Core.Rows.Count, Is.EqualTo(490));
    }

    [Test]
    public void A_member_that_announces_no_digests_gets_whole_tables()
    {
        LoneTables lone = new("engine");
        Enumerable.Range(0, 500).ToList().ForEach(i => lone.Core.Entries.Create(Net, Table, $"{i}", new byte[5000]));
        lone.Hear(Sync("engine", isQuestion: true));
        lone.Run(31);
        Assert.That((lone.Questions.Any(), lone.Answers.Any()), Is.EqualTo((true, true)));
        Assert.That(
            lone.Questions.Concat(lone.Answers).Select(sync => Parts(sync).OfType<Proto.TableEvent>().Count()), Is.All.EqualTo(500));
    }

    [Test]
    public void All_end_with_the_tables_of_a_model_after_random_changes_and_losses([Values(0, 2)] int earlier, [Range(1, 5)] int run)
    {
        TablePool pool = new(6, earlier: earlier);
        var (random, model) = (new Random(pool.Simulation.Random.Next() + run), new Dictionary<string, string>());
        for (var step = 0; step < 40; step++)
        {
            pool.Isolate(random.Next(3) == 0 ? pool[random.Next(6)] : null);
            pool.Simulation.Loss = random.Next(3) * 0.15;
            var node = pool[random.Next(6)];
            if (node.Network is null)
            {
                node.JoinNetwork();
            }
            else if (random.Next(10) == 0)
            {
                node.LeaveNetwork();
                model.Keys.Where(key => key.StartsWith(node.Name, StringComparison.Ordinal)).ToList().ForEach(key => model.Remove(key));
                continue;
            }

            foreach (var key in Enumerable.Range(0, 40).Select(_ => Key(node, random.Next(100))))
            {
                if (random.Next(3) == 0 && model.Remove(key))
                {
                    node.Delete(key);
                }
                else
                {
                    node.Set(key, model[key] = $"{step}");
                }
            }

            pool.Run(random.NextDouble() * 4);
        }

        pool.Isolate(null);
        pool.Simulation.Loss = 0;
        pool.Run(200);
        var attached = pool.Nodes.FindAll(node => node.Network is not null);
        Assert.That(attached.Select(node => node.Text), Is.All.EqualTo(TableNode.TextOf(model)));
        Assert.That(
            attached.Select(node => TableDigests.Total(node.Network!)).Distinct().Count(), Is.AtMost(1), "nothing is left to repair");
    }

    private static string Key(TableNode node, int number) => $"{node.Name} {number}";

    private static long BytesOf(TablePool pool, Action action)
    {
        var before = pool.Simulation.Bytes;
        action();
        return pool.Simulation.Bytes - before;
    }

    private static TablePool Filled(int entries)
    {
        TablePool pool = new(5);
        pool.Nodes.ForEach(node => Enumerable.Range(0, entries / 5).ToList().ForEach(i => node.Set(Key(node, i), new('x', 200))));
        pool.Until(() => pool.Nodes.All(node => node.Core.Rows.Count == entries), 35, "all have all");
        pool.Run(30);
        return pool;
    }
}
