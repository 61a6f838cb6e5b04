using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace SwarmNet.Raft.Tests;

[Parallelizable(ParallelScope.Children), CancelAfter(60_000)]
public class RaftClusterTests
{
    [Test]
    public async Task Each_member_takes_proposals_and_returns_what_was_applied(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        Assert.That(members[0].Members.Select(static member => (member.Address, member.IsVoter)), Is.EqualTo(Enumerable.Range(0, 3).Select(i => (members.AddressOf(i), true))));
        int[] results = await Task.WhenAll(Enumerable.Range(0, 300).Select(i => members[i % 3].ProposeAsync(BitConverter.GetBytes(i), cancellationToken).AsTask()));
        for (int member = 0; member < 3; member++)
        {
            await members[member].ReadIndexAsync(cancellationToken);
            byte[][] commands = members.Machines[member].Commands;
            Assert.That(commands, Has.Length.EqualTo(300));
            Assert.That(results.Select(result => BitConverter.ToInt32(commands[result - 1])), Is.EqualTo(Enumerable.Range(0, 300)), "each got its own result");
        }
    }

    [Test]
    public async Task It_goes_on_without_its_leader_and_after_a_stop_of_all(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members[1].ProposeAsync(new byte[1], cancellationToken);
        int first = await members.LeaderAsync();
        RaftCluster<int> stopped = members[first];
        await members.StopAsync(first);
        Assert.That(async () => await stopped.ProposeAsync(new byte[1], cancellationToken), Throws.InstanceOf<RaftProposalLostException>());
        int second = await members.LeaderAsync();
        int third = 3 - first - second;
        Assert.That(await members[third].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(2));
        await members.StopAsync(second);
        await members.StopAsync(third);

        members.Change = static (_, options) => options with { ElectionTicks = 3 };
        await members.StartAsync(first);
        Assert.That(
            async () => await members[first].ProposeAsync(new byte[1], cancellationToken),
            Throws.InstanceOf<RaftUnavailableException>().With.Message.Contains("a majority must run"));
        await members.StopAsync(first);
        members.Change = static (_, options) => options;
        await members.StartAsync(first, third);
        await members.LeaderAsync();
        Assert.That(await members[first].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(3));
    }

    [Test]
    public async Task A_newcomer_that_knows_one_follower_gets_a_snapshot_and_a_vote_and_is_found_in_the_log(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        members.Change = (member, options) => options with
        {
            Members = member == 3 ? [members.AddressOf(2)] : options.Members,
            SnapshotBytes = 1000,
            DataKeys = [SHA256.HashData([(byte)member])],
        };
        await members.StartAsync(0, 1, 2);
        byte[] large = RandomNumberGenerator.GetBytes(2_500_000);
        await members[await members.LeaderAsync()].ProposeAsync(large, cancellationToken);
        await members[await members.LeaderAsync()].TakeSnapshotAsync(cancellationToken);
        await members.StartAsync(3);
        Assert.That(members.Machines[3].Restores, Is.Positive);
        Assert.That(members.Machines[3].Commands.Single().SequenceEqual(large));
        Assert.That(members[3].Members.Select(static member => member.IsVoter), Is.EqualTo(new[] { true, true, true, true }));

        await members[3].RemoveAsync(members.AddressOf(2), cancellationToken);
        Assert.That(
            async () => await members[3].RemoveAsync(members.AddressOf(2), cancellationToken),
            Throws.InstanceOf<RaftMembershipException>().With.Message.Contains("No member is at"));
        await members[1].ReadIndexAsync(cancellationToken);
        await Task.WhenAll(members.Running.Keys.Select(members.StopAsync));
        await members.StartAsync(1, 3);
        await members.LeaderAsync();
        Assert.That(await members[3].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(2), "neither has the other's address from its options");
    }

    [Test]
    public async Task The_founder_that_has_lost_its_folder_founds_no_second_cluster_and_comes_back_as_another(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        Task founding = members.StartAsync(0);
        await members.UntilLoggedAsync($"{members.AddressOf(0)} waits: There is no connection");
        Assert.That(Directory.Exists(members.FolderOf(0)), Is.False, "the others may have a cluster");
        await Task.WhenAll(founding, members.StartAsync(1, 2));
        await members[0].ProposeAsync(new byte[1], cancellationToken);
        ulong lost = members[0].Status.NodeId;
        await members.StopAsync(0);
        Directory.Delete(members.FolderOf(0), recursive: true);
        await members.StartAsync(0);
        Assert.That(members.Machines[0].Commands, Has.Length.EqualTo(1));
        Assert.That(members[0].Members.Select(member => member.NodeId == lost), Is.EqualTo(new[] { false, false, false }));
    }

    [Test]
    public async Task While_members_come_and_go_no_result_is_wrong_and_no_command_is_applied_twice(CancellationToken cancellationToken)
    {
        Random random = new(TestSeed.Next());
        await using TestMembers members = new(cancellationToken) { Change = static (_, options) => options with { SnapshotEntries = 50, SegmentBytes = 8192 } };
        await members.StartAsync(0, 1, 2);
        ConcurrentDictionary<int, int> acknowledged = [];
        ConcurrentBag<int> refused = [];
        int last = 0;
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task writers = Task.WhenAll(Enumerable.Range(0, 6).Select(writer => Task.Run(() => WriteAsync(writer % 3), cancellationToken)));
        for (int round = 0; round < 4; round++)
        {
            int member = round == 0 ? await members.LeaderAsync() : random.Next(3);
            await members.StopAsync(member);
            await MoreAsync();
            if (round == 2)
            {
                Directory.Delete(members.FolderOf(member), recursive: true);
            }

            await members.StartAsync(member);
            await MoreAsync();
        }

        await stop.CancelAsync();
        await writers;
        await members.LeaderAsync();
        foreach ((int member, RaftCluster<int> cluster) in members.Running)
        {
            await cluster.ReadIndexAsync(cancellationToken);
            int[] commands = [.. members.Machines[member].Commands.Select(static command => BitConverter.ToInt32(command))];
            Assert.That(commands.Distinct().Count(), Is.EqualTo(commands.Length));
            Assert.That(acknowledged.Where(write => commands.ElementAtOrDefault(write.Value - 1) != write.Key), Is.Empty);
            Assert.That(commands.Intersect(refused), Is.Empty);
        }

        Task MoreAsync()
        {
            int goal = acknowledged.Count + 150;
            return members.UntilAsync(() => acknowledged.Count >= goal);
        }

        async Task WriteAsync(int member)
        {
            while (!stop.IsCancellationRequested)
            {
                int command = Interlocked.Increment(ref last);
                try
                {
                    RaftCluster<int> cluster = members.Running.GetValueOrDefault(member) ?? throw new RaftUnavailableException("stopped");
                    acknowledged[command] = await cluster.ProposeAsync(BitConverter.GetBytes(command), cancellationToken);
                }
                catch (RaftException exception)
                {
                    if (exception is not RaftProposalLostException or RaftStoppedException)
                    {
                        refused.Add(command);
                    }

                    await Task.Delay(5, cancellationToken);
                }
            }
        }
    }

    [Test]
    public async Task A_member_moves_with_its_folder(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        ulong id = members[2].Status.NodeId;
        await members.StopAsync(2);
        Directory.Move(members.FolderOf(2), members.FolderOf(3));
        await members.StartAsync(3);
        Assert.That(await members[3].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(1));
        Assert.That(members[3].Members, Has.Count.EqualTo(3).And.Member(new RaftClusterMember(members.AddressOf(3), id, IsVoter: true)));
    }

    [Test]
    public async Task A_survivor_forces_a_cluster_of_its_own(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members[1].ProposeAsync(new byte[1], cancellationToken);
        await Task.WhenAll(members.Running.Keys.Select(members.StopAsync));
        members.Change = static (_, options) => options with { Members = [options.Address], ForceNewCluster = true };
        await members.StartAsync(1);
        Assert.That(await members[1].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(2));
    }

    [Test]
    public async Task A_follower_that_waits_for_its_disk_still_answers_heartbeats(CancellationToken cancellationToken)
    {
        using ManualResetEventSlim open = new(true);
        string? waiting = null;
        await using TestMembers members = new(cancellationToken);
        IFileSystem slow = HostSystem.FilesWith(_ =>
        {
            waiting = open.IsSet ? null : Thread.CurrentThread.Name;
            open.Wait(cancellationToken);
        });
        members.Change = (member, options) => options with { Members = options.Members.Take(2).ToArray(), Files = member == 1 ? slow : options.Files };
        await members.StartAsync(0, 1);

        // The connection's thread leaves the write to the disk's when a heartbeat has the node's turn just then.
        for (bool isOwnThread = false; !isOwnThread;)
        {
            await members[0].ProposeAsync(new byte[1], cancellationToken);
            open.Reset();
            Task<int> write = members[0].ProposeAsync(new byte[1], cancellationToken).AsTask();
            await members.UntilAsync(() => waiting is not null);
            isOwnThread = waiting == "raft-peer";
            await members[0].ReadIndexAsync(cancellationToken);
            Assert.That(write.IsCompleted, Is.False, "one of two disks");
            open.Set();
            await write;
        }
    }

    [Test]
    public async Task A_proposal_at_a_leader_that_goes_is_lost_and_not_sent_again(CancellationToken cancellationToken)
    {
        using ManualResetEventSlim open = new(true);
        await using TestMembers members = new(cancellationToken);
        members.Change = (member, options) =>
            member == 0 ? options with { Files = HostSystem.FilesWith(_ => open.Wait(cancellationToken)) } : options;
        await members.StartAsync(0, 1, 2);
        open.Reset();
        Task<int> write = members[1].ProposeAsync(new byte[1], cancellationToken).AsTask();
        await members.UntilAsync(() => members.Machines[1].Commands.Length == 1);

        // Its stop waits for its disk: like a frozen one it says nothing, and closes nothing.
        Task stop = members.StopAsync(0);
        Assert.That(async () => await write, Throws.InstanceOf<RaftProposalLostException>().With.Message.Contains("outcome is unknown"));
        open.Set();
        await stop;
        await members.LeaderAsync();
        Assert.That(await members[1].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(2));
    }
}
