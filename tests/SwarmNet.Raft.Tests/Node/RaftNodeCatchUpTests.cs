namespace SwarmNet.Raft.Tests;

/// <summary>Node 1 leads alone, with a snapshot of 1 MB and no log before it, and node 2 joins as a learner.</summary>
public class RaftNodeCatchUpTests
{
    private const int HeldBackFrom = 100_000;

    private static readonly string s_large = new('x', 1_000_000);

    [Test, CancelAfter(30_000)]
    public async Task A_member_gets_one_snapshot_although_newer_ones_are_taken_and_reports_its_progress(CancellationToken token)
    {
        await using NodeCluster cluster = new(token) { SnapshotEntries = 0, Time = new ManualTicks() };
        RaftPeerProgress progress = await JoinHalfwayAsync(cluster, token);
        Assert.That(progress.SnapshotTotalBytes, Is.GreaterThan(s_large.Length));

        Task<ulong> read = cluster.Nodes[2].ReadIndexAsync(token).AsTask();
        RaftUnavailableException behind = (await Assert.ThrowsAsync<RaftUnavailableException>(() => cluster.TickDuringAsync(read)))!;
        Assert.That(behind.IsCatchingUp);
        Assert.That(behind.Message, Does.Contain("a leader that has a majority").And.Contain($" of {progress.SnapshotTotalBytes} bytes"));

        await ReplaceSnapshotAsync(cluster, token);
        Assert.That(await FinishAsync(cluster), Is.EqualTo(new[] { 2 }), "the snapshot that it began");
    }

    [Test, CancelAfter(30_000)]
    public async Task A_transfer_does_not_keep_a_file_of_a_retired_key(CancellationToken token)
    {
        await using NodeCluster cluster = new(token) { SnapshotEntries = 0, Time = new ManualTicks() };
        await JoinHalfwayAsync(cluster, token);
        await cluster.Nodes[1].AddDataKeyAsync(new byte[32], token);
        await cluster.Nodes[1].DropOlderDataKeysAsync(token);
        Assert.That(await FinishAsync(cluster), Is.EqualTo(new[] { 3 }), "the snapshot with the new key");
    }

    [Test, CancelAfter(30_000)]
    public async Task A_transfer_does_not_keep_a_replaced_file_on_a_full_disk(CancellationToken token)
    {
        await using NodeCluster cluster = new(token) { SnapshotEntries = 0, Time = new ManualTicks() };
        FailingFiles files = new();
        await JoinHalfwayAsync(cluster, token, files);
        await ReplaceSnapshotAsync(cluster, token);
        await cluster.WriteAsync("no space for its snapshot");
        files.WritesLeft = 0;
        await Assert.ThrowsAsync<RaftDiskFullException>(() => cluster.Nodes[1].TakeSnapshotAsync(token).AsTask());
        Assert.That(await FinishAsync(cluster), Is.EqualTo(new[] { 6 }), "the newest snapshot on the disk");
    }

    [Test, CancelAfter(30_000)]
    public async Task By_default_a_member_gets_a_new_snapshot_instead_of_an_old_one_and_a_long_log(CancellationToken token)
    {
        await using NodeCluster cluster = new(token) { Time = new ManualTicks() };
        await StartLeaderAsync(cluster, new RaftNodeOptions
        {
            Directory = cluster.FolderOf(1),
            NodeId = 1,
            Bootstrap = true,
            Transport = cluster.Network,
            TimeProvider = cluster.Time,
        }, token);
        await cluster.WriteAsync(s_large + s_large);
        await cluster.JoinAsync(2);
        await cluster.ChangeAsync(new MembershipChange(MembershipChangeType.AddLearner, 2));
        Assert.That(await FinishAsync(cluster), Has.One.GreaterThanOrEqualTo(4), "entry 4 is the write after the old snapshot");
    }

    // After a restart, the log begins at the snapshot.
    private static async Task StartLeaderAsync(NodeCluster cluster, RaftNodeOptions options, CancellationToken token)
    {
        await cluster.StartAsync(1, options);
        await cluster.WriteAsync(s_large);
        await cluster.Nodes[1].TakeSnapshotAsync(token);
        await cluster.StopAsync(1);
        await cluster.StartAsync(1, options);
    }

    private static async Task<RaftPeerProgress> JoinHalfwayAsync(NodeCluster cluster, CancellationToken token, IFileSystem? files = null)
    {
        await cluster.StartAsync(1, cluster.Options(1, bootstrap: true, [1]) with { SnapshotBytes = 1, Files = files ?? HostSystem.Files });
        await cluster.WriteAsync(s_large);
        await cluster.Nodes[1].TakeSnapshotAsync(token);
        cluster.Network.Drops = static message => message is { Type: RaftMessageType.InstallSnapshot, Offset: >= HeldBackFrom };
        await cluster.JoinAsync(2);
        await cluster.ChangeAsync(new MembershipChange(MembershipChangeType.AddLearner, 2));
        while (true)
        {
            if ((await cluster.Nodes[1].GetProgressAsync(token))[1] is { SnapshotReceivedBytes: >= HeldBackFrom } progress)
            {
                return progress;
            }

            await Task.Delay(5, token);
        }
    }

    private static async Task ReplaceSnapshotAsync(NodeCluster cluster, CancellationToken token)
    {
        for (int i = 0; i < 3; i++)
        {
            await cluster.Nodes[1].ProposeAsync("later"u8.ToArray(), token);
            await cluster.Nodes[1].TakeSnapshotAsync(token);
        }
    }

    /// <summary>Lets the learner catch up, and returns the indices of the snapshots that it has received.</summary>
    private static async Task<int[]> FinishAsync(NodeCluster cluster)
    {
        cluster.Network.Drops = null;
        ulong last = await cluster.WriteAsync("last");
        await cluster.UntilAsync(() => cluster.Nodes[2].Status.AppliedIndex >= last, "the learner has everything");
        Assert.That(cluster.Machines[2].Applied, Is.EqualTo(cluster.Machines[1].Applied));
        return [.. Directory.GetFiles(Path.Combine(cluster.FolderOf(2), "snapshots"), "*.snap")
            .Select(static path => Convert.ToInt32(Path.GetFileNameWithoutExtension(path), 16)).Where(static index => index > 0)];
    }
}
