using static SwarmNet.Gossip.Tests.Tables.Messages;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>What becomes of entries when their owner fails, leaves or comes back.</summary>
public sealed class OwnerTests
{
    [Test]
    public void Entries_of_a_failed_node_are_hidden_and_come_back_with_it([Values(120, 1900)] int seconds)
    {
        var pool = Pool();
        var events = pool[0].Watch();
        pool.Isolate(pool[3]);
        pool.Until(() => pool.Nodes[..3].All(node => node["old"] is null), 60, "it is hidden");
        pool.Run(seconds);
        Assert.That(pool[0].Core.Rows.Count, Is.EqualTo(seconds < 1800 ? 1 : 0));
        pool.Isolate(null);
        pool.UntilAllHave("old=v", 10);
        Assert.That(events.Select(change => change.Kind), Is.EqualTo(new[] { TableEventKind.Delete, TableEventKind.Create }));
    }

    [Test]
    public void Trying_to_reach_a_failed_node_causes_no_gossip()
    {
        var pool = Pool();
        pool.Kill(3);
        pool.Run(60);
        for (var i = 0; i < 600; i++)
        {
            pool.Run(0.1);
            Assert.That(pool.Nodes.All(node => node.Core.Gossip.IsQuiet && node.Swim.Core.Outbox.UserBroadcasts.Count == 0));
        }
    }

    [Test]
    public void Held_entries_stay_until_the_successor_has_pushed_its_own([Values(0, 0.2)] double loss)
    {
        var pool = Pool();
        var (events, old) = (pool.Nodes[..3].ConvertAll(node => node.Watch()), KillAndHold(pool));
        pool.Simulation.Loss = loss;
        var again = pool.Start(host: 3);
        again.JoinNetwork();
        pool.Until(() => pool[1].Swim.StateOf(old.Swim) == MemberState.Dead && again.Network is { IsSynced: true, Peers.Count: 3 }, 50, "the old name is dead");
        pool.Until(() => pool.Nodes.All(node => node.Swim.StateOf(again.Swim) is not null), 35, "all know the new name, or they would refuse its entries");
        again.Set("new", "v");
        again.Run(core => core.Pushes.AddAll(again.Network!));
        pool.Until(() => again.Core.Pushes.IsQuiet, 5, "it is pushed");
        pool.Nodes.ForEach(node => node.Run(core => core.Roster.Release(old.Swim.Self.Address)));
        pool.UntilAllHave("new=v", 5);
        Assert.That(events.Select(seen => string.Join(", ", seen.Select(change => $"{change.Kind} {change.Key}"))), Is.All.EqualTo("Create new, Delete old"));
    }

    [Test]
    public void A_hold_ends_by_itself_and_is_not_prolonged()
    {
        var pool = Pool();
        var old = KillAndHold(pool);
        pool.Start(host: 3);
        pool.Run(59);
        pool.UntilAllHave("old=v", 0);
        pool[0].Run(core => core.Roster.Hold(old.Swim.Self.Address, TimeSpan.FromMinutes(1)));
        pool.UntilAllHave("", 1.1);
    }

    [Test]
    public void Of_two_names_at_an_address_the_one_that_speaks_is_the_successor([Values] bool isNewFirst)
    {
        LoneTables lone = new();
        foreach (var name in isNewFirst ? new[] { "new", "old" } : ["old", "new"])
        {
            lone.Meet(name, port: 9);
            lone.Hear(Attach(name));
        }

        lone.Hear(Sync("new", isQuestion: true));
        Assert.That(lone.Peers, Is.EqualTo(new[] { "new" }));
    }

    [Test]
    public void A_late_stream_of_the_old_name_does_not_keep_the_successor_out()
    {
        LoneTables lone = new();
        lone.Meet("old", port: 9);
        lone.Meet("new", port: 9);
        lone.Hear(Attach("new"));
        lone.Hear(Sync("old", isQuestion: true));
        lone.Tell("old", MemberEventKind.Suspected, MemberState.Suspect);
        lone.Tell("old", MemberEventKind.Failed, MemberState.Dead);
        Assert.That(lone.Peers, Is.EqualTo(new[] { "new" }));
    }

    [Test]
    public void A_successor_whose_entry_lost_against_the_old_one_is_asked_again()
    {
        LoneTables lone = new();
        lone.Meet("old", port: 9);
        lone.Meet("new", port: 9);
        lone.Core.Roster.Hold(new(2, 9), TimeSpan.FromMinutes(1));
        lone.Hear(Compound(Attach("old"), Entry("old", "key", time: 9)));
        lone.Hear(Sync("new", isQuestion: true, Attach("new"), Entry("new", "key")));
        lone.Core.Roster.Release(new(2, 9));
        Assert.That(lone.Core.Context.Networks[TablePool.Net].Unheard.Items.Single().Peer.Name, Is.EqualTo("new"));
    }

    [Test]
    public void A_new_node_at_a_failed_nodes_address_replaces_it([Values] bool hasSameName, [Values("old", "new", null)] string? key)
    {
        var pool = Pool();
        var old = pool.Kill(3);
        var again = pool.Start(host: 3, hasSameName ? old.Name : null);
        if (key is not null)
        {
            // The worst case: it writes at the very time of the old entry.
            again.JoinNetwork();
            again.Core.Context.TableClock.Witness(old.Network!.Own.Rows.Single().Entry.LamportTime - 2);
            again.Set(key, "again");
        }

        pool.UntilAllHave(key is null ? "" : $"{key}=again", 20);
    }

    [Test]
    public void Leaving_a_network_or_the_pool_deletes_the_leavers_entries()
    {
        var pool = Pool();
        pool[2].Set("two", "v");
        pool.UntilAllHave("old=v two=v", 1);
        pool[2].LeaveNetwork();
        Assert.That(pool[2].Core.Rows.Count, Is.Zero);
        pool.UntilAllHave("old=v", 1);
        pool[3].Run(core => core.Roster.Announce(isLeaving: true));
        pool.Until(() => pool[0].Core.Rows.Count + pool[1].Core.Rows.Count == 0, 1, "the other is gone too");
    }

    [Test]
    public void A_missed_leave_comes_with_the_next_bulk_sync([Values(1, 3)] int asked)
    {
        var pool = Pool(GossipProfile.Lan with { ProbeInterval = TimeSpan.FromSeconds(10), PushPullInterval = TimeSpan.FromHours(1) });
        pool.Isolate(pool[0]);
        pool[3].LeaveNetwork();
        pool.Run(3);
        pool.Isolate(null);
        Assert.That(pool[0].Text, Is.EqualTo("old=v"));
        pool[0].Run(core => core.Resync(TablePool.Net, pool[asked].Swim.Self.EndPoint.Address));
        pool.UntilAllHave("", 11);
    }

    [Test]
    public void Who_leaves_a_network_and_is_back_at_once_has_only_its_new_entries([Values(4, 20)] int size, [Values(-1, 0.001, 0.3)] double pause)
    {
        TablePool pool = new(size);
        Array.ForEach(["gone", "kept"], key => pool[0].Set(key, "1"));
        pool[1].Set("other", "1");
        pool.UntilAllHave("gone=1 kept=1 other=1", 2);
        pool[0].LeaveNetwork();
        if (pause > 0)
        {
            pool.Run(pause);
        }

        pool[0].JoinNetwork();
        pool[0].Set("kept", "2");
        pool.UntilAllHave("kept=2 other=1", 5);
        pool.Run(35);
        pool.UntilAllHave("kept=2 other=1", 0);
    }

    [Test]
    public void A_push_pull_that_overtakes_the_goodbye_does_not_undo_it()
    {
        var pool = Pool();
        pool[3].Run(core => core.Roster.Announce(isLeaving: true));
        pool[0].Run(core => core.Merge(pool[3].Core.Attachments.LocalState(isJoin: false)));
        pool.Until(() => pool[0]["old"] is null, 2, "it is gone");
        pool[0].Run(core => core.Merge(pool[3].Core.Attachments.LocalState(isJoin: true)));
        Assert.That(pool[0].Network!.Peers.Count, Is.EqualTo(2));
    }

    /// <summary>Four nodes; the last has an entry.</summary>
    private static TablePool Pool(GossipProfile? profile = null)
    {
        TablePool pool = new(4, profile: profile);
        pool[3].Set("old", "v");
        pool.Run(2);
        pool.UntilAllHave("old=v", 0);
        return pool;
    }

    private static TableNode KillAndHold(TablePool pool)
    {
        var old = pool.Kill(3);
        pool.Nodes.ForEach(node => node.Run(core => core.Roster.Hold(old.Swim.Self.Address, TimeSpan.FromMinutes(1))));
        return old;
    }
}
