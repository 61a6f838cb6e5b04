using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Raft;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Raft;

namespace SwarmNet.Manager;

/// <summary>Follows Raft's leadership: starts the leader's services when a term of this manager begins, and stops them when it ends.</summary>
[SuppressMessage("Design", "CA1001", Justification = "RunAsync disposes the services when their term ends, and before it returns.")]
internal sealed partial class Leadership(
    SwarmManagerOptions options, ManagerIdentity identity, ClusterStore store, RaftNode raft, RaftPeers peers, LeaderLink link, ILogger logger)
{
    private static readonly TimeSpan s_termRetry = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_handOver = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private volatile LeaderServices? _services;
    private volatile ManagerEndpoint? _endpoint;
    private ulong _term;
    private bool _isServing;

    /// <summary>Whether this manager leads, and its services run.</summary>
    public bool IsLeader => _services is not null;

    /// <summary>Ends when this manager has led for the first time.</summary>
    public Task Begun => _begun.Task;

    /// <summary>The port that serves while this manager leads; null until it listens.</summary>
    public ManagerEndpoint? Endpoint => _endpoint;

    public void Serve(ManagerEndpoint endpoint)
    {
        _endpoint = endpoint;
        Refresh();
    }

    /// <summary>Looks at Raft's status again.</summary>
    public void Refresh() => _changes.Writer.TryWrite(true);

    /// <summary>Lets <see cref="RunAsync"/> end.</summary>
    public void Complete() => _changes.Writer.TryComplete();

    /// <summary>One term of this manager's ends before another begins.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        Refresh();
        await foreach (var _ in _changes.Reader.ReadAllAsync(CancellationToken.None))
        {
            var status = raft.Status;
            var leads = status.Role == RaftRole.Leader;
            if (_term != 0 && (!leads || status.Term != _term))
            {
                await EndTermAsync();
            }

            link.Use(leads ? null : peers.Find(status.LeaderId), status.LeaderId);
            if (leads)
            {
                await LeadAsync(status.Term, stopping);
            }
        }

        await EndTermAsync();
    }

    private async Task LeadAsync(ulong term, CancellationToken stopping)
    {
        try
        {
            if (_term == 0)
            {
                _term = term;
                await BeginTermAsync(term, stopping);
            }

            if (_endpoint is { } endpoint && !_isServing)
            {
                await endpoint.LeadAsync(stopping);
                _services!.StartFeatures(endpoint);
                _isServing = true;
            }

            // Who waits for a leader looks again.
            link.Use(null);
            _begun.TrySetResult();
        }
        catch (Exception failure) when (failure is RaftException or StoreException or OperationCanceledException)
        {
            LogTermFailed(term, failure.Message);
            await EndTermAsync();
            _ = LookLaterAsync();
        }
    }

    private async Task BeginTermAsync(ulong term, CancellationToken stopping)
    {
        // Whatever was committed in earlier terms is in the store after this: the leader's first read needs an entry of its own term.
        await raft.ReadIndexAsync(stopping);
        store.Start(new RaftProposer(raft, term));
        await store.UpdateAsync(TakeOffice, stopping);
        _services = new LeaderServices(store, raft, identity.RaftId, options);
        LogLeads(identity.NodeId, term);
    }

    /// <summary>The store says who leads and where. The first leader after <c>--force-new-cluster</c> is the only manager.</summary>
    private void TakeOffice(StoreTransaction transaction)
    {
        foreach (var node in transaction.View.Nodes.All)
        {
            var changed = node.Clone();
            if (node.Id == identity.NodeId)
            {
                changed.ManagerStatus = ClusterBootstrap.ManagerStatusOf(options, identity);
            }
            else if (options.ForceNewCluster && !_begun.Task.IsCompleted)
            {
                changed.Spec.DesiredRole = NodeRole.Worker;
                changed.Role = NodeRole.Worker;
                changed.ManagerStatus = null;
            }
            else if (changed.ManagerStatus is { Leader: true })
            {
                changed.ManagerStatus.Leader = false;
            }

            if (!changed.Equals(node))
            {
                transaction.Update(changed);
            }
        }
    }

    private async Task EndTermAsync()
    {
        if (_term == 0)
        {
            return;
        }

        _term = 0;
        _isServing = false;
        var services = _services;
        _services = null;
        if (_endpoint is { } endpoint)
        {
            using var timeout = new CancellationTokenSource(s_handOver);
            try
            {
                await endpoint.FollowAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                // Streams that do not end are cut off with their connections.
            }
        }

        if (services is not null)
        {
            await services.DisposeAsync();
        }

        await store.StopAsync();
    }

    private async Task LookLaterAsync()
    {
        await Task.Delay(s_termRetry, options.TimeProvider);
        Refresh();
    }

    /// <summary>A leader that stops lets another one lead at once, instead of being missed.</summary>
    public async Task HandOverAsync()
    {
        using var timeout = new CancellationTokenSource(s_handOver);
        try
        {
            var next = (await raft.GetProgressAsync(timeout.Token))
                .Where(peer => peer.NodeId != identity.RaftId && peer is { IsActive: true, IsLearner: false })
                .OrderByDescending(peer => peer.MatchIndex)
                .Select(peer => peer.NodeId)
                .FirstOrDefault();
            if (next != 0)
            {
                await raft.TransferLeadershipAsync(next, timeout.Token);
            }
        }
        catch (Exception failure) when (failure is RaftException or OperationCanceledException)
        {
            // The others elect one when they miss this one.
        }
    }

    [LoggerMessage(2000, LogLevel.Information, "Node {NodeId} leads the swarm in term {Term}.")]
    private partial void LogLeads(string nodeId, ulong term);

    [LoggerMessage(2002, LogLevel.Warning, "The leader's services did not start in term {Term}: {Reason}")]
    private partial void LogTermFailed(ulong term, string reason);
}
