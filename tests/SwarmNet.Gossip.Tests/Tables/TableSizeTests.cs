namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>Many nodes, many entries, large entries.</summary>
public sealed class TableSizeTests
{
    [Test]
    public void A_hundred_nodes_share_thousands_of_entries_and_a_joiner_asks_a_few_of_them()
    {
        TablePool pool = new(100, outsiders: 100, GossipProfile.Fast);
        foreach (var node in pool.Nodes)
        {
            node.JoinNetwork();
            Enumerable.Range(0, 20).ToList().ForEach(i => node.Set($"{node.Name}{i}", "value"));
        }

        pool.Until(() => pool.Nodes.All(node => node.Core.Rows.Count == 2000 && node.Network is { IsSynced: true, IsSettled: true, SyncsWanted: 0 }), 10, "all have all");
        Assert.That(pool.Nodes.Average(node => node.Core.Questions.Lane.Sent), Is.LessThan(15), "although all joined at once");

        var late = pool.Start();
        late.JoinNetwork();
        pool.Until(() => late.Network is { Peers.Count: 100, IsSynced: true }, 1, "the joiner is synced");
        Assert.That(late.Text, Is.EqualTo(pool[0].Text));
        pool.Run(4);

        // Two or three answers cover all peers. One more question follows once the join has settled, and a regular one may be due.
        Assert.That(late.Core.Questions.Lane.Sent, Is.InRange(2, 8));
        Assert.That(late.Core.Answers.Lane.Sent, Is.LessThan(15), "nor is it asked by all");
    }

    [Test]
    public void A_burst_does_not_wait_for_room_in_packets()
    {
        TablePool pool = new(10);
        Enumerable.Range(0, 3000).ToList().ForEach(i => pool[0].Set($"{i}", new('x', 200)));
        pool.Until(() => pool.Nodes.All(node => node.Core.Rows.Count == 3000), 1, "all have all");
    }

    [Test]
    public void A_large_entry_reaches_all_within_a_second_and_holds_up_no_other([Values(3, 40, 100)] int size)
    {
        TablePool pool = new(size);
        foreach (var text in new[] { new string('a', 8000), new string('b', 9000), "small" })
        {
            pool[1].Set("large", text);
            pool[1].Set(text[..1], "behind");
            pool.Until(() => pool.Nodes.All(node => node["large"] == text), text.Length > 1400 ? 1 : 3, $"{text[0]} is everywhere");
            pool.Until(() => pool.Nodes.All(node => node[text[..1]] == "behind"), 3, "so is the next one");
        }

        pool.Until(() => pool.Nodes.All(node => node.Core.Gossip.IsQuiet && node.Core.Pushes.IsQuiet), 10, "nothing waits in a queue");
        pool[1].Set("large", new('c', 5000));
        pool[1].Delete("large");
        pool.Until(() => pool.Nodes.All(node => node["large"] is null), 1, "it is gone everywhere");
    }

    [Test]
    public void No_size_falls_between_packet_and_stream()
    {
        TablePool pool = new(2);
        for (var bytes = 1200; bytes < 1420; bytes++)
        {
            pool[0].Set("key", new('x', bytes));
            pool.Until(() => pool[1]["key"]?.Length == bytes, 0.5, $"{bytes} bytes arrive");
        }
    }
}
