using SwarmNet.Gossip.Tables;
using static SwarmNet.Gossip.Tests.Tables.Messages;
using static SwarmNet.Gossip.Tests.Tables.TablePool;
using Proto = SwarmNet.Gossip.Protos;

namespace SwarmNet.Gossip.Tests.Tables;

public sealed class BulkSyncTests
{
    [Test]
    public void A_question_is_answered_for_the_networks_it_names_before_the_senders_join_is_known([Values] bool isAttached)
    {
        LoneTables lone = new();
        lone.Meet("peer");
        lone.Core.Entries.Create(Net, Table, "key", [7]);
        if (!isAttached)
        {
            lone.Core.Attachments.Leave(Net);
        }

        lone.Hear(Sync("peer", isQuestion: true));
        lone.Run(0);
        var answer = lone.Answers.Single();
        Assert.That((answer.NodeName, answer.Networks.Single(), Parts(answer).OfType<Proto.TableEvent>().Count()), Is.EqualTo(("self", Net, isAttached ? 1 : 0)));
        lone.Hear(Sync("peer", isQuestion: false));
        lone.Run(1);
        Assert.That(lone.Streams, Has.Count.EqualTo(1), "an answer is not answered");
    }

    [TestCase(2ul, true)]
    [TestCase(3ul, false)]
    public void Nobody_else_is_asked_while_a_large_stream_arrives_from_the_peer_that_was_asked(ulong host, bool isAskedPeer)
    {
        LoneTables lone = new("one", "two", "three");
        for (var second = 0; second < 20; second++)
        {
            lone.Run(0.5);
            lone.Core.Context.Swim.Context.Receiving!(new(host, 50_000));
            lone.Run(0.5);
        }

        Assert.That(lone.Questions.Count(), isAskedPeer ? Is.EqualTo(1) : Is.GreaterThan(3));
    }

    [Test]
    public void A_comparison_gets_no_reply_while_the_tables_arrive([Values] bool isReceiving)
    {
        LoneTables lone = new("one", "two", "three");
        lone.Run(0.5);
        lone.IsStalled = true;
        if (isReceiving)
        {
            lone.Core.Context.Swim.Context.Receiving!(new(2, 50_000));
        }

        var question = new DbWriter().Begin(DbMessage.Comparison).Text(Comparison.NodeField, "three");
        question.Open(Comparison.NetworksField).Text(Comparison.IdField, TablePool.Net).Number(Comparison.TotalField, 1).Close();
        lone.Core.Receive(question.Finish());
        lone.Run(0.5);

        Assert.That(lone.Core.Answers.Lane.Sent, Is.EqualTo(isReceiving ? 0 : 1));
    }

    [Test]
    public void The_last_few_questions_of_unknown_nodes_are_answered_when_these_become_known()
    {
        LoneTables lone = new();
        var names = Enumerable.Range(0, 50).Select(i => $"peer{i}").ToList();
        names.ForEach(name => lone.Hear(Sync(name, isQuestion: true)));
        names.ForEach(name => lone.Meet(name));
        lone.Run(0);
        Assert.That(lone.Answers.Count(), Is.EqualTo(8));
    }

    [Test]
    public void A_few_run_at_a_time_and_answers_do_not_wait_for_questions()
    {
        LoneTables lone = new(Enumerable.Range(0, 50).Select(i => $"peer{i}")) { IsStalled = true };
        lone.Run(9);
        lone.Peers.ToList().ForEach(peer => lone.Hear(Sync(peer, isQuestion: true)));
        lone.Run(0);
        Assert.That((lone.Questions.Count(), lone.Answers.Count()), Is.EqualTo((4, 4)));
        lone.IsStalled = false;
        lone.Run(0);
        Assert.That(lone.Answers.Count(), Is.EqualTo(50));
    }

    [Test]
    public void An_engines_entries_speak_for_their_owners_and_the_others_remain_to_be_asked()
    {
        LoneTables lone = new("engine", "owner", "silent");
        lone.Hear(Sync("engine", isQuestion: true, Entry("owner", "key")));
        Assert.That(lone.Core.Context.Networks[Net].Unheard.Items.Single().Peer.Name, Is.EqualTo("silent"));
    }

    [Test]
    public void What_gossip_has_missed_comes_on_request_or_within_an_interval([Values] bool isRequested)
    {
        TablePool pool = new(4);
        pool.Simulation.Loss = 1;
        pool[1].Set("key", "v");
        pool.Run(1.1);
        pool.Simulation.Loss = 0;
        if (isRequested)
        {
            pool[0].Run(core => Assert.That(core.Resync(Net, pool[1].Swim.Self.EndPoint.Address) && !pool[0].Network!.IsSynced));
        }

        pool.UntilAllHave("key=v", isRequested ? 4 : 32);
    }

    [Test]
    public void Whoever_names_a_network_many_times_or_asks_again_and_again_gets_its_tables_at_a_bounded_rate()
    {
        LoneTables lone = new();
        lone.Meet("hostile");
        lone.Core.Entries.Create(Net, Table, "key", new byte[1 << 20]);
        var question = Sync("hostile", isQuestion: true);
        question.Networks.AddRange(Enumerable.Repeat(Net, 1000));
        for (var i = 0; i < 100; i++)
        {
            lone.Hear(question);
            lone.Run(0.02);
        }

        Assert.That(lone.Answers.Select(answer => answer.CalculateSize()), Is.All.InRange(1 << 20, (1 << 20) + 200));
        Assert.That(lone.Answers.Count(), Is.InRange(16, 25), "2 s at 8 MiB/s, and one second ahead");
    }
}
