namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>Every node writes at once, as when a large service starts.</summary>
public sealed class BacklogTests
{
    private const int Writes = 20;

    [Test]
    public void Soon_after_a_burst_all_agree_and_fall_silent([Values(0, 0.02)] double loss)
    {
        TablePool pool = new(30, profile: GossipProfile.Fast);
        var idle = BytesIn(pool, 30);
        pool.Simulation.Loss = loss;
        Burst(pool);
        pool.Until(() => AllHaveAll(pool), 10, "all have all");
        pool.Run(15);
        pool.Simulation.Loss = 0;
        Assert.That(BytesIn(pool, 30), Is.LessThan(2 * idle));
    }

    [Test]
    public void A_node_s_idle_traffic_hardly_grows_with_the_pool()
    {
        var bytes = ((int[])[5, 30]).Select(size =>
        {
            TablePool pool = new(size, profile: GossipProfile.Fast);
            Burst(pool);
            pool.Run(30);
            return BytesIn(pool, 240) / size;
        }).ToList();
        Assert.That(bytes[1], Is.LessThan(1.5 * bytes[0]));
    }

    [Test]
    public void No_transmission_is_dropped_while_a_peer_cannot_compare_digests()
    {
        TablePool pool = new(8, profile: GossipProfile.Fast, earlier: 1);
        Burst(pool);
        pool.Until(() => AllHaveAll(pool), 35, "all have all");
        pool.Run(3);
        Assert.That(pool.Nodes.Skip(1).Select(node => node.Network!.Changes.Count), Is.All.GreaterThan(0));
    }

    private static void Burst(TablePool pool)
    {
        for (var i = 0; i < Writes; i++)
        {
            pool.Nodes.ForEach(node => node.Set($"{node.Name} {i}", new('x', 200)));
            pool.Run(0.25);
        }
    }

    private static bool AllHaveAll(TablePool pool) => pool.Nodes.All(node => node.Core.Rows.Count == Writes * pool.Nodes.Count);

    private static long BytesIn(TablePool pool, double seconds)
    {
        var before = pool.Simulation.Bytes;
        pool.Run(seconds);
        return pool.Simulation.Bytes - before;
    }
}
