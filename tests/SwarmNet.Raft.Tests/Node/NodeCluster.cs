using System.Collections.Concurrent;
using System.Text;

namespace SwarmNet.Raft.Tests;

/// <summary>Nodes of this process on real folders and a network of method calls.</summary>
internal sealed class NodeCluster(CancellationToken cancellationToken) : IAsyncDisposable
{
    private readonly TempFolder _folder = new();

    public InMemoryNetwork Network { get; } = new();

    public Dictionary<ulong, RaftNode> Nodes { get; } = [];

    public ConcurrentDictionary<ulong, RecordingMachine> Machines { get; } = [];

    public int SnapshotEntries { get; init; } = 10_000;

    public int SegmentBytes { get; init; } = 16 << 20;

    /// <summary>
    /// With <see cref="ManualTicks"/>, time passes only while a method of this class waits, and no faster than the slowest node takes it.
    /// A thread that is late then costs no leadership, and what a test asks of a node directly cannot run out of time.
    /// </summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public string FolderOf(ulong id) => _folder.Of($"{id}");

    /// <summary>Starts the first voters.</summary>
    public async Task StartAsync(params ulong[] voters)
    {
        foreach (ulong id in voters)
        {
            await StartAsync(id, Options(id, bootstrap: true, voters));
        }
    }

    /// <summary>Starts a node that waits to be taken in, or that was stopped.</summary>
    public Task<RaftNode> JoinAsync(ulong id) => StartAsync(id, Options(id, bootstrap: false, []));

    public async Task<RaftNode> StartAsync(ulong id, RaftNodeOptions options, RecordingMachine? machine = null)
    {
        Machines[id] = machine ?? new RecordingMachine();
        RaftNode node = await RaftNode.OpenAsync(options, Machines[id], cancellationToken);
        Nodes[id] = node;
        Network.Attach(node);
        return node;
    }

    public async Task StopAsync(ulong id)
    {
        Network.Detach(id);
        Nodes.Remove(id, out RaftNode? node);
        await node!.DisposeAsync();
    }

    public RaftNodeOptions Options(ulong id, bool bootstrap, ulong[] voters, bool force = false) => new()
    {
        Directory = FolderOf(id),
        NodeId = id,
        Voters = voters,
        Bootstrap = bootstrap,
        Join = !bootstrap && !force,
        ForceNewCluster = force,
        Transport = Network,
        Seed = (int)id,
        TickInterval = TimeSpan.FromMilliseconds(20),
        SnapshotEntries = SnapshotEntries,
        SegmentBytes = SegmentBytes,
        TimeProvider = Time,
    };

    /// <summary>The leader that all running members follow.</summary>
    public async Task<RaftNode> LeaderAsync()
    {
        RaftNode? leader = null;
        await UntilAsync(() => (leader = Nodes.Values.FirstOrDefault(IsLeaderOfAll)) is not null, "one leader");
        return leader!;
    }

    /// <summary>Makes this voter the leader that all follow. It needs <see cref="ManualTicks"/>.</summary>
    public async Task<RaftNode> LeadAsync(ulong id)
    {
        RaftNode leader = await LeaderAsync();
        if (leader != Nodes[id])
        {
            await leader.TransferLeadershipAsync(id, cancellationToken);
            await WithoutTicksUntilAsync(() => IsLeaderOfAll(Nodes[id]));
        }

        return Nodes[id];
    }

    /// <summary>Proposes at whoever leads, until it is acknowledged; the text must be applied once or, after a lost leadership, more often.</summary>
    public async Task<ulong> WriteAsync(string text)
    {
        while (true)
        {
            try
            {
                RaftNode leader = await LeaderAsync();
                Task<ulong> write = leader.ProposeAsync(Encoding.UTF8.GetBytes(text), cancellationToken).AsTask();
                await TickDuringAsync(write);
                return await write;
            }
            catch (RaftException exception) when (exception is RaftNotLeaderException or RaftBusyException or RaftProposalLostException)
            {
                await Task.Delay(5, cancellationToken);
            }
        }
    }

    /// <summary>Changes the membership at whoever leads; a new leader takes changes only after its first commit.</summary>
    public async Task ChangeAsync(params MembershipChange[] changes)
    {
        while (true)
        {
            try
            {
                await TickDuringAsync((await LeaderAsync()).ChangeMembershipAsync(changes, cancellationToken).AsTask());
                return;
            }
            catch (RaftException exception) when (exception is RaftNotLeaderException or RaftBusyException)
            {
                await Task.Delay(5, cancellationToken);
            }
        }
    }

    public async Task UntilAsync(Func<bool> condition, string what)
    {
        try
        {
            for (int round = 1; !condition(); round++)
            {
                await Task.Delay(5, cancellationToken);
                if (Time is ManualTicks && round % 4 == 0 && !condition())
                {
                    await TickAsync();
                }
            }
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"not in time: {what}; " + string.Join("; ", Nodes.Values.Select(node => node.Status)));
        }
    }

    public async Task WithoutTicksUntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Task.Delay(5, cancellationToken);
        }
    }

    /// <summary>Awaits something that may need time to pass.</summary>
    public async Task TickDuringAsync(Task work)
    {
        while (Time is ManualTicks && await Task.WhenAny(work, Task.Delay(20, cancellationToken)) != work)
        {
            await TickAsync();
        }

        await work;
    }

    /// <summary>Gives one tick of <see cref="ManualTicks"/>, and returns when every node has taken it and the messages it caused.</summary>
    public async Task TickAsync()
    {
        ((ManualTicks)Time).Tick();

        // The first answer comes no earlier than the turn that takes the tick, and the second after that turn has sent its messages.
        // The third comes after the receiver has taken them.
        for (int round = 0; round < 3; round++)
        {
            foreach (RaftNode node in Nodes.Values)
            {
                await node.GetProgressAsync(cancellationToken);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RaftNode node in Nodes.Values)
        {
            await node.DisposeAsync();
        }

        _folder.Dispose();
    }

    private bool IsLeaderOfAll(RaftNode node) => node.Status.Role == RaftRole.Leader && Nodes.Values.All(other =>
        !node.Status.Membership.Contains(other.Status.NodeId) || (other.Status.LeaderId == node.Status.NodeId && other.Status.Term == node.Status.Term));
}
