namespace SwarmNet.Raft.Tests;

/// <summary>What is slow at one member delays what is read and acknowledged there, and no heartbeat: both members of these clusters are needed for a majority.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public class RaftNodeWaitingTests
{
    private static readonly ulong[] s_two = [1, 2];

    private readonly ManualTicks _time = new();

    [Test, CancelAfter(30_000)]
    public async Task A_slow_command_costs_no_leadership([Values] bool atLeader, CancellationToken cancellationToken)
    {
        using ManualResetEventSlim open = new(true);
        using SemaphoreSlim entered = new(0);
        void OnApply(ulong index)
        {
            entered.Release();
            open.Wait(cancellationToken);
        }

        await using NodeCluster cluster = new(cancellationToken) { Time = _time };
        await cluster.StartAsync(1, cluster.Options(1, bootstrap: true, s_two), new RecordingMachine { OnApply = OnApply });
        await cluster.StartAsync(2, cluster.Options(2, bootstrap: true, s_two));
        RaftNode leader = await cluster.LeadAsync(atLeader ? 1ul : 2);
        ulong term = leader.Status.Term;
        open.Reset();
        Task<ulong> write = leader.ProposeAsync("slow"u8.ToArray(), cancellationToken).AsTask();
        await cluster.UntilAsync(() => entered.CurrentCount > 0, "the command is being applied");
        await PassTimeAsync(cluster.Nodes[2], cancellationToken);
        Task<ulong> read = cluster.Nodes[1].ReadIndexAsync(cancellationToken).AsTask();
        await PassTimeAsync(cluster.Nodes[2], cancellationToken);
        Assert.That(read.IsCompleted, Is.False, "the read sees the command");
        Assert.That(write.IsCompleted, Is.EqualTo(!atLeader), "acknowledged is applied");
        open.Set();
        Assert.That(await read, Is.GreaterThanOrEqualTo(await write));
        Assert.That(cluster.Nodes.Values.Select(node => node.Status.Term), Is.All.EqualTo(term), "no election");
    }

    [Test, CancelAfter(30_000)]
    public async Task A_follower_waits_for_no_heartbeat_when_it_reads_or_the_leader_is_eager([Values] bool eager, CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken) { Time = _time };
        foreach (ulong id in (ulong[])[1, 2, 3])
        {
            await cluster.StartAsync(id, cluster.Options(id, bootstrap: true, [1, 2, 3]) with { EagerCommit = eager });
        }

        RaftNode leader = await cluster.LeadAsync(1);

        // From here on no time passes.
        for (int i = 0; i < 50; i++)
        {
            ulong index = await leader.ProposeAsync(new byte[1], cancellationToken);
            await (eager
                ? cluster.WithoutTicksUntilAsync(() => cluster.Machines[3].Applied.ContainsKey(index))
                : cluster.Nodes[3].ReadIndexAsync(cancellationToken).AsTask());
            Assert.That(cluster.Machines[3].Applied, Does.ContainKey(index));
        }
    }

    [Test, CancelAfter(30_000)]
    public async Task What_a_follower_has_gathered_is_applied_with_the_next_heartbeat_or_when_it_is_much([Values] bool isMuch, CancellationToken cancellationToken)
    {
        using TempFolder folder = new();
        RecordingMachine machine = new();
        await using RaftNode node = await RaftNode.OpenAsync(
            new RaftNodeOptions { Directory = folder, NodeId = 2, Voters = s_two, Bootstrap = true, TimeProvider = _time }, machine, cancellationToken);
        RaftMessage append = new() { Type = RaftMessageType.AppendEntries, From = 1, To = 2, Term = 1, Commit = 1 };
        node.TryReceive(append with { Entries = new LogEntry[] { new(1, 1, EntryType.Command, new byte[isMuch ? 16 << 10 : 1]) } });
        while (!machine.Applied.ContainsKey(1))
        {
            await Task.Delay(5, cancellationToken);
            node.TryReceive(isMuch ? append with { LogIndex = 1, LogTerm = 1 } : append with { Type = RaftMessageType.Heartbeat });
        }
    }

    [Test, CancelAfter(30_000)]
    public async Task Who_hears_of_the_status_may_take_long(CancellationToken cancellationToken)
    {
        using ManualResetEventSlim open = new(false);
        using SemaphoreSlim entered = new(0);
        await using NodeCluster cluster = new(cancellationToken) { Time = _time };
        await cluster.StartAsync(s_two);
        await cluster.LeadAsync(1);
        cluster.Nodes[1].StatusChanged += _ =>
        {
            entered.Release();
            open.Wait(cancellationToken);
        };
        ulong term = (await cluster.LeadAsync(2)).Status.Term;
        await entered.WaitAsync(cancellationToken);
        await PassTimeAsync(cluster.Nodes[2], cancellationToken);
        Assert.That(cluster.Nodes.Values.Select(node => node.Status.Term), Is.All.EqualTo(term), "no election");
        open.Set();
    }

    [Test, CancelAfter(30_000)]
    public async Task A_snapshot_that_is_read_slowly_costs_no_leadership(CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken) { SnapshotEntries = 5, Time = _time };
        using SlowReads files = new();
        await cluster.StartAsync(1, OptionsWith(cluster, files));
        await cluster.StartAsync(2, cluster.Options(2, bootstrap: true, s_two));
        RaftNode leader = await cluster.LeadAsync(1);
        for (int i = 0; i < 20; i++)
        {
            await leader.ProposeAsync(new byte[1], cancellationToken);
        }

        ulong last = await leader.TakeSnapshotAsync(cancellationToken);
        ulong term = leader.Status.Term;
        files.Close();
        await cluster.JoinAsync(3);
        await leader.ChangeMembershipAsync([new MembershipChange(MembershipChangeType.AddLearner, 3)], cancellationToken);
        await cluster.UntilAsync(() => files.IsWaiting, "the snapshot is being read");
        await PassTimeAsync(cluster.Nodes[2], cancellationToken);
        await leader.ProposeAsync("meanwhile"u8.ToArray(), cancellationToken);
        Assert.That(s_two.Select(id => cluster.Nodes[id].Status.Term), Is.All.EqualTo(term), "no election");
        files.Open();
        await cluster.UntilAsync(() => cluster.Machines[3].Restores > 0 && cluster.Machines[3].Applied.Keys.Max() > last, "it has all");
    }

    [Test, CancelAfter(30_000)]
    public async Task What_waits_for_the_state_machine_is_bounded_in_bytes(CancellationToken cancellationToken)
    {
        using ManualResetEventSlim open = new(true);
        using SemaphoreSlim entered = new(0);
        await using NodeCluster cluster = new(cancellationToken);
        RaftNodeOptions options = new() { Directory = cluster.FolderOf(7), NodeId = 7, Bootstrap = true, MaxPendingBytes = 10_000 };
        RaftNode node = await cluster.StartAsync(7, options, new RecordingMachine
        {
            OnApply = _ =>
            {
                entered.Release();
                open.Wait(cancellationToken);
            },
        });
        open.Reset();
        Task<ulong> first = node.ProposeAsync(new byte[9_936], cancellationToken).AsTask();
        await entered.WaitAsync(cancellationToken);
        // An answer: the node's thread has been through its inbox since.
        await node.GetProgressAsync(cancellationToken);
        RaftMessage append = new() { Type = RaftMessageType.AppendEntries, From = 8, To = 7, Entries = new LogEntry[] { new(1, 9, EntryType.Command, default) } };
        Assert.That(node.TryReceive(append), Is.False);
        Assert.That(node.TryReceive(append with { Type = RaftMessageType.Heartbeat, Entries = default }));
        Task<ulong> second = node.ProposeAsync(new byte[1], cancellationToken).AsTask();
        open.Set();
        Assert.That(await second, Is.EqualTo(await first + 1), "it waited");
    }

    [Test, CancelAfter(30_000)]
    public async Task A_snapshot_is_due_after_so_many_bytes(CancellationToken cancellationToken)
    {
        using TempFolder folder = new();
        RaftNodeOptions options = new() { Directory = folder, NodeId = 7, Bootstrap = true, SnapshotBytes = 10_000 };
        await using RaftNode node = await RaftNode.OpenAsync(options, new RecordingMachine(), cancellationToken);
        for (int i = 0; i < 3; i++)
        {
            await node.ProposeAsync(new byte[3_000], cancellationToken);
        }

        await node.GetProgressAsync(cancellationToken);
        Assert.That(Directory.GetFiles(folder.Of("snapshots")), Has.Length.EqualTo(1), "the first one, of nothing");
        await node.ProposeAsync(new byte[3_000], cancellationToken);
        while (Directory.GetFiles(folder.Of("snapshots"), "*.snap").Length == 1)
        {
            await Task.Delay(1, cancellationToken);
        }
    }

    private static RaftNodeOptions OptionsWith(NodeCluster cluster, IFileSystem files) => new()
    {
        Directory = cluster.FolderOf(1),
        NodeId = 1,
        Voters = s_two,
        Bootstrap = true,
        Transport = cluster.Network,
        Seed = 1,
        SnapshotEntries = cluster.SnapshotEntries,
        TimeProvider = cluster.Time,
        Files = files,
    };

    // Several election timeouts, tick by tick: at each, a read shows that both have answered a heartbeat.
    private async Task PassTimeAsync(RaftNode node, CancellationToken cancellationToken)
    {
        for (int i = 0; i < 30; i++)
        {
            _time.Tick();
            await node.ReadIndexAsync(cancellationToken);
        }
    }
}
