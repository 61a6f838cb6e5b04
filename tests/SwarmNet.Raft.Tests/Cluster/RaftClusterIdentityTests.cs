namespace SwarmNet.Raft.Tests;

/// <summary>Operators' mistakes. A folder without its file <c>identity</c> is that of an earlier release.</summary>
[Parallelizable(ParallelScope.Children), CancelAfter(60_000)]
[Category("Slow")]
public class RaftClusterIdentityTests
{
    [Test]
    public async Task A_founder_that_lost_its_folder_and_founded_again_stops_nobody(
        [Values] bool isOld, CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        members.Change = (_, options) => options with { Members = [members.AddressOf(0)] };
        await members.StartAsync(0, 1, 2);
        await members[1].ProposeAsync(new byte[1], cancellationToken);
        await members[2].ReadIndexAsync(cancellationToken);
        await StopAllAsync(members, isOld);
        Directory.Delete(members.FolderOf(0), recursive: true);

        // Alone, the second member has no leader, so it asks the only one that it finds.
        await members.StartAsync(0, 1);
        await members.UntilLoggedAsync($"{members.AddressOf(1)} ignores the leader at {members.AddressOf(0)}");
        await members.StartAsync(2);
        await members.UntilAsync(() => members[1].Leader is not null);

        Assert.That(await members[1].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(2));
        Assert.That(members[1].ClusterId, Is.EqualTo(members[2].ClusterId).And.Not.EqualTo(members[0].ClusterId));
    }

    [Test]
    public async Task A_folder_of_another_cluster_is_not_admitted([Values] bool isOld, CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        members.Change = (member, options) => options with { Members = [members.AddressOf(member is 0 or 4 ? 0 : 1)] };
        await members.StartAsync(0, 1, 2);
        await members[2].ProposeAsync(new byte[1], cancellationToken);
        await StopAllAsync(members, isOld);
        await members.StartAsync(0);
        Directory.Move(members.FolderOf(2), members.FolderOf(4));

        using CancellationTokenSource giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task start = RaftCluster.StartAsync(members.Options(4), new Tally(), giveUp.Token);
        if (isOld)
        {
            await members.UntilLoggedAsync($"{members.AddressOf(4)} ignores the leader at {members.AddressOf(0)}");
            await giveUp.CancelAsync();
        }

        await Assert.ThatAsync(
            () => start,
            isOld ? Throws.InstanceOf<OperationCanceledException>()
                : Throws.TypeOf<RaftMembershipException>().With.Message.Contains("Correct Directory or Members"));
        Assert.That(members[0].Members, Has.Count.EqualTo(1));
        Directory.Move(members.FolderOf(4), members.FolderOf(2));
        await members.StartAsync(1, 2);
        await members.UntilAsync(() => members[2].Leader is not null);
        Assert.That(await members[2].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(2));
    }

    [Test]
    public async Task ForceNewCluster_acts_once_and_again_after_a_start_without_it(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        ulong first = members[0].ClusterId;
        await StopAllAsync(members);
        bool forces = true;
        members.Change = (member, options) => options with { Members = [members.AddressOf(0)], ForceNewCluster = member == 0 && forces };
        await members.StartAsync(0);
        await members.StartAsync(3, 4);
        ulong second = members[0].ClusterId;
        await members.StopAsync(0);
        await members.LeaderAsync();
        await members[3].ProposeAsync(new byte[1], cancellationToken);

        await members.StartAsync(0);
        await members[0].ReadIndexAsync(cancellationToken);
        Assert.That((members.Machines[0].Commands.Length, members[0].Members.Count), Is.EqualTo((1, 3)));
        await members.UntilLoggedAsync("ignores ForceNewCluster");

        await StopAllAsync(members);
        forces = false;
        await members.StartAsync(0);
        await members.StopAsync(0);
        forces = true;
        await members.StartAsync(0);
        Assert.That(await members[0].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(2));
        Assert.That(new[] { first, second, members[0].ClusterId }, Is.Unique);
    }

    [Test]
    public async Task Former_members_do_not_reach_a_forced_cluster([Values] bool isOld, CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await StopAllAsync(members, isOld);
        members.Change = static (member, options) => options with { ForceNewCluster = member == 0 };
        await members.StartAsync(0);
        await members.StartAsync(1, 2);
        await members.UntilLoggedAsync($"{members.AddressOf(0)} is called as member");
        await members.UntilAsync(() => members[1].Leader is not null);
        await members[1].ProposeAsync(new byte[1], cancellationToken);

        await members.StopAsync(0);
        await members.StartAsync(0);
        Assert.That(await members[0].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(1));
    }

    [Test]
    public async Task A_cluster_that_has_a_majority_is_not_forced(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members.StopAsync(2);
        await members.LeaderAsync();

        await Assert.ThatAsync(
            () => RaftCluster.StartAsync(members.Options(2) with { ForceNewCluster = true }, new Tally(), cancellationToken),
            Throws.TypeOf<RaftMembershipException>().With.Message.Contains("Start without ForceNewCluster"));
        await members.StartAsync(2);
        Assert.That(members[2].Members, Has.Count.EqualTo(3));
    }

    [Test]
    public async Task Three_members_shrunk_to_one_start_again_with_the_same_options(
        [Values] bool isOld, CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members[0].RemoveAsync(members.AddressOf(1), cancellationToken);
        await members[0].RemoveAsync(members.AddressOf(2), cancellationToken);
        await StopAllAsync(members, isOld);

        await members.StartAsync(0);

        Assert.That(await members[0].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(1));
    }

    [Test]
    public async Task A_copy_does_not_take_the_place_of_a_running_member([Values] bool leads, CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members.StopAsync(2);
        Copy(members.FolderOf(2), members.FolderOf(3));
        await members.StartAsync(2);
        await members[0].TransferLeadershipAsync(members.AddressOf(leads ? 2 : 0), cancellationToken);

        await Assert.ThatAsync(() => members.StartAsync(3), Throws.TypeOf<RaftMembershipException>().With.Message.Contains("is a copy"));
        Assert.That(members[0].Members.Select(static member => member.Address), Has.None.EqualTo(members.AddressOf(3)));
    }

    [Test]
    public async Task A_restored_folder_stops_its_member_and_no_other(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members.StopAsync(2);
        Copy(members.FolderOf(2), members.FolderOf(3));
        await members.StartAsync(2);
        await members[2].ProposeAsync(new byte[1], cancellationToken);
        await members[2].ProposeAsync(new byte[1], cancellationToken);
        await members.StopAsync(2);
        members.Change = (_, options) => options with { Directory = members.FolderOf(3) };

        await Assert.ThatAsync(
            async () =>
            {
                await members.StartAsync(2);
                await members[2].Completion.WaitAsync(cancellationToken);
            },
            Throws.TypeOf<RaftLostEntriesException>().With.Message.Contains("Keep the folder"));
        Assert.That(await members[0].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(3));
    }

    [Test]
    public async Task A_backup_from_when_the_founder_was_alone_does_not_lead_beside_the_cluster(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        members.Change = (_, options) => options with { Members = [members.AddressOf(0)] };
        await members.StartAsync(0);
        await members.StopAsync(0);
        Copy(members.FolderOf(0), members.FolderOf(3));
        await members.StartAsync(0, 1, 2);
        await members.StopAsync(0);
        await members.LeaderAsync();

        members.Change = (_, options) => options with { Directory = members.FolderOf(3) };
        await Assert.ThatAsync(() => members.StartAsync(0), Throws.TypeOf<RaftMembershipException>().With.Message.Contains("old backup"));
    }

    [Test]
    public async Task A_call_for_one_member_is_not_sent_to_another_at_its_address(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        members.Change = static (_, options) => options with { Members = [options.Address] };
        await members.StartAsync(0);
        using CancellationTokenSource stopping = new();
        CallClient calls = new(members.Options(1), stopping.Token);

        await Assert.ThatAsync(
            () => calls.CallAsync((members.AddressOf(0), 2), CallKind.Propose, ClusterEntry.OfCommand(1, 1, [1]), cancellationToken),
            Throws.TypeOf<RaftUnavailableException>());
        await Assert.ThatAsync(
            () => calls.CallAsync((members.AddressOf(0), 0), CallKind.IsMember, BitConverter.GetBytes(2ul), cancellationToken),
            Throws.TypeOf<RaftMembershipException>(),
            "an earlier release would take a no for its removal");
        Assert.That(members.Machines[0].Commands, Is.Empty);
        await stopping.CancelAsync();
        await calls.Completion;
    }

    [Test]
    public async Task A_member_finds_a_leader_that_came_or_moved_while_it_was_stopped(
        [Values] bool moves, CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members.StartAsync(3, 4);
        await members.StopAsync(2);
        if (moves)
        {
            await members.StopAsync(4);
            Directory.Move(members.FolderOf(4), members.FolderOf(5));
        }

        await members.StartAsync(5);
        await members[5].TransferLeadershipAsync(members.AddressOf(5), cancellationToken);
        await members[5].ProposeAsync(new byte[1], cancellationToken);

        await members.StartAsync(2);

        await members.UntilAsync(() => members.Machines[2].Commands.Length == 1);
        Assert.That(members[2].Members.Select(static member => member.Address), Has.Member(members.AddressOf(5)));
    }

    [Test]
    public async Task A_newcomer_does_not_choose_between_two_clusters(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        members.Change = static (member, options) => member < 2 ? options with { Members = [options.Address] } : options;
        await members.StartAsync(0, 1);

        await Assert.ThatAsync(
            () => members.StartAsync(2), Throws.TypeOf<RaftMembershipException>().With.Message.Contains("which cluster"));
    }

    [Test]
    public async Task A_member_without_the_ID_learns_it_and_a_damaged_file_is_kept(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        await members.StartAsync(0, 1, 2);
        await members.StopAsync(2);
        string path = Path.Combine(members.FolderOf(2), "identity");
        await File.WriteAllTextAsync(path, "damaged", cancellationToken);
        await Assert.ThatAsync(() => members.StartAsync(2), Throws.TypeOf<RaftDamagedException>().With.Message.Contains(path));
        Assert.That(await File.ReadAllTextAsync(path, cancellationToken), Is.EqualTo("damaged"));

        File.Delete(path);
        await members.StartAsync(2);
        await members.UntilAsync(() => members[2].ClusterId != 0);
        Assert.That(members[2].ClusterId, Is.EqualTo(members[0].ClusterId));
    }

    [Test]
    public void The_address_book_keeps_a_limited_number_of_former_members()
    {
        Dictionary<ulong, string> book = Enumerable.Range(1, 100).ToDictionary(static id => (ulong)id, static id => $"host{id}:1");

        book = IdentityRules.BookWith(book, new RaftMembership([1]), (1, "host1:1"), (200, "new:1"));

        Assert.That(book.Keys, Has.Count.EqualTo(IdentityRules.MaxFormerMembers + 2).And.SupersetOf(new ulong[] { 1, 100, 200 }));
    }

    private static async Task StopAllAsync(TestMembers members, bool asEarlierRelease = false)
    {
        int[] running = [.. members.Running.Keys];
        await Task.WhenAll(running.Select(members.StopAsync));
        foreach (int member in asEarlierRelease ? running : [])
        {
            File.Delete(Path.Combine(members.FolderOf(member), "identity"));
        }
    }

    private static void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }
}
