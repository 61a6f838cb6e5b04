using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Raft;

namespace SwarmNet.Manager.Raft;

/// <summary>This manager as a member of the Raft cluster: joining it, and keeping the other members' addresses.</summary>
public sealed partial class ManagerMembership
{
    /// <summary>What a manager says of itself between its promotion and its vote.</summary>
    public const string NoVote = "This node is becoming a manager and has no vote yet: wait a moment, or use another manager.";

    // An acceptance is void if the node is demoted before it has its vote, and nobody tells it so.
    private const int PollsPerAcceptance = 8;

    private static readonly TimeSpan s_askPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_maxAskPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_askTimeout = TimeSpan.FromSeconds(10);

    private readonly SwarmManager _manager;
    private readonly SwarmManagerOptions _options;
    private readonly RaftNode _raft;
    private readonly RaftConnections _connections;
    private readonly ILogger _logger;
    private ManagerIdentity _identity;

    internal ManagerMembership(
        SwarmManager manager, SwarmManagerOptions options, ManagerIdentity identity, RaftNode raft, RaftConnections connections, ILogger logger) =>
        (_manager, _options, _identity, _raft, _connections, _logger) = (manager, options, identity, raft, connections, logger);

    /// <summary>What <see cref="RoleStateMachine"/> needs to know of this manager.</summary>
    public ManagerFacts Facts => new(
        _identity.RaftId,
        _raft.Status.Role == RaftRole.Leader || IsMember,
        _manager.HasLeader,
        _manager.Completion.IsCompleted,
        _manager.Completion.Exception?.InnerException is RaftLostEntriesException);

    private bool IsMember =>
        _raft.Status.Membership.Voters.Contains(_identity.RaftId)
        && _manager.Store.View.Nodes.Get(_identity.NodeId)?.ManagerStatus is { } status
        && status.RaftId == _identity.RaftId
        && status.Addr == _options.AdvertiseAddr;

    /// <summary>
    /// For a node that enters the swarm as a manager: returns when it is a member with a vote and the others have its address. Listen
    /// before, because the leader calls back. Throws <see cref="RpcException"/> when the leader refuses it, or when it has stopped.
    /// </summary>
    /// <param name="managers">Addresses to ask, beside those of managers that it knows.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task JoinAsync(IReadOnlyList<string> managers, CancellationToken cancellationToken)
    {
        var pause = s_askPause;
        var pollsLeft = 0;

        // In a joint configuration the earlier voters must agree among themselves too, so the new vote does not yet replace one of theirs.
        while (!IsMember || _raft.Status.Membership.IsJoint)
        {
            if (_manager.Completion.IsCompleted)
            {
                var reason = _manager.Completion.Exception?.InnerException?.Message;
                throw RpcError.Unavailable($"The manager stopped before it had joined. {reason}");
            }

            if (IsMember)
            {
                pause = s_askPause;
            }
            else if (pollsLeft > 0)
            {
                pollsLeft--;
            }
            else if (!_manager.IsLeader && await AskToJoinAsync(managers, cancellationToken))
            {
                (pollsLeft, pause) = (PollsPerAcceptance, s_askPause);
            }
            else if (!_manager.IsLeader && pause < s_maxAskPause)
            {
                pause *= 2;
            }

            await Task.Delay(pause, _options.TimeProvider, cancellationToken);
        }
    }

    /// <summary>
    /// Asks the leader once, through one manager after the other, to list this one; false when none could answer. Throws
    /// <see cref="RpcException"/> when the leader refuses.
    /// </summary>
    /// <param name="managers">Addresses to ask, beside those of managers that it knows.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<bool> AskToJoinAsync(IReadOnlyList<string> managers, CancellationToken cancellationToken)
    {
        var own = _manager.Security.Certificate;
        foreach (var address in _connections.Peers.All.Where(peer => peer.NodeId != _identity.NodeId).Select(peer => peer.Addr).Concat(managers).Distinct())
        {
            try
            {
                using var channel = SwarmTls.Channel(address, SwarmRoles.Manager, own.Root, own);
                var request = new RaftJoinRequest { Addr = _options.AdvertiseAddr, RaftId = _identity.RaftId };
                var response = await new Protocol.RaftMembership.RaftMembershipClient(channel).JoinAsync(
                    request, deadline: DateTime.UtcNow + s_askTimeout, cancellationToken: cancellationToken);
                _connections.Peers.Add(response.Members.Select(member => new RaftPeer(member.RaftId, member.NodeId, member.Addr)));
                SavePeers();
                _manager.Leadership.Refresh();
                return true;
            }
            catch (RpcException failure) when (failure.StatusCode is not StatusCode.FailedPrecondition and not StatusCode.InvalidArgument)
            {
                LogNotAsked(address, failure.Reason());
            }
        }

        return false;
    }

    /// <summary>
    /// How far each manager has come that has no vote yet or receives a snapshot, by node ID. Only the leader has figures.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, string>> CatchingUpAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<RaftPeerProgress> progress;
        try
        {
            progress = await _raft.GetProgressAsync(cancellationToken);
        }
        catch (RaftException)
        {
            // This manager has stopped, which its status says.
            progress = [];
        }

        return CatchUpProgress.Of(_manager.Store.View, _raft.Status, progress);
    }

    /// <summary>Keeps the addresses of the others as the store has them, here and in the file that is read before the store is.</summary>
    internal async Task FollowPeersAsync(CancellationToken stopping)
    {
        using var watcher = _manager.Store.Watch(change => change.Kind == StoreEventKind.Resync || change.Subject is Node);
        try
        {
            if (_options.ForceNewCluster)
            {
                // Until this manager has taken office, the store still names the lost ones.
                await _manager.Leadership.Begun.WaitAsync(stopping);
            }

            await TakePeersAsync();
            while (await watcher.Events.WaitToReadAsync(stopping))
            {
                while (watcher.Events.TryRead(out _))
                {
                }

                await TakePeersAsync();
            }
        }
        catch (OperationCanceledException)
        {
        }
    }

    private async Task TakePeersAsync()
    {
        var before = _connections.Peers.All;
        if (!_connections.Peers.Update(_manager.Store.View, _raft.Status.LeaderId))
        {
            return;
        }

        foreach (var gone in before.Except(_connections.Peers.All))
        {
            await _connections.DisconnectAsync(gone.RaftId);
        }

        SavePeers();
        _manager.Leadership.Refresh();
    }

    private void SavePeers()
    {
        try
        {
            _identity = _identity with { Peers = [.. _connections.Peers.All] };
            _identity.Save(_options.StateDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The store has them; the file is for a start without one.
            LogPeersNotSaved(failure.Message);
        }
    }

    [LoggerMessage(2003, LogLevel.Information, "The manager at {Address} could not take this one in: {Reason}")]
    private partial void LogNotAsked(string address, string reason);

    [LoggerMessage(2004, LogLevel.Warning, "The list of managers could not be saved: {Reason}")]
    private partial void LogPeersNotSaved(string reason);
}
