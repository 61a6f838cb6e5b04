using Grpc.Core;
using SwarmNet.Manager.History;
using SwarmNet.Manager.NewNodes;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Upgrades;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>The states of nodes: who is ready and who is down.</summary>
internal sealed partial class DispatcherService
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(250);

    private Task _loops = Task.CompletedTask;

    /// <summary>
    /// Begins a term of leadership: nodes that are not down become UNKNOWN until they come back, with twice the usual grace. Returns once
    /// that is stored.
    /// </summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var changes = _store.Watch(change => change.Kind == StoreEventKind.Resync || change.Subject is Node or Cluster or SwarmTask or Secret or Config
            || ServiceNameIndex.Differ(change.Before as Service, change.After as Service));
        foreach (var node in _store.View.Nodes.All)
        {
            if (node.Status?.State != NodeState.Down)
            {
                _sessions.Expect(node.Id, Now, 2 * Grace(Period));
            }
        }

        await _store.UpdateBatchAsync(
            [.. _store.View.Nodes.All.Where(node => node.Status?.State != NodeState.Down).Select(node => node.Id)],
            (transaction, id) => SetState(
                transaction, id, NodeState.Unknown, "Node moved to \"unknown\" state due to leadership change in cluster"),
            cancellationToken);
        _loops = Task.WhenAll(
            RouteAsync(changes, _ended), WatchHeartbeatsAsync(_ended), _statuses.RunAsync(_ended));
    }

    /// <summary>
    /// Finishes the term, which has ended: nodes with a session become DISCONNECTED, which moves no tasks, and look for another manager.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _loops;
        try
        {
            await _store.UpdateBatchAsync(
                _sessions.Nodes,
                (transaction, id) => SetState(transaction, id, NodeState.Disconnected, "node is currently trying to find new manager"),
                cancellationToken);
        }
        catch (StoreException)
        {
            // Leadership is lost already: the next leader makes them UNKNOWN.
        }
    }

    /// <summary>Turns changes of the store into "look again" for the streams that they concern.</summary>
    private async Task RouteAsync(StoreWatcher changes, CancellationToken cancellationToken)
    {
        using (changes)
        {
            try
            {
                await foreach (var change in changes.Events.ReadAllAsync(cancellationToken))
                {
                    Route(change);
                }
            }
            catch (OperationCanceledException)
            {
            }
        }
    }

    private void Route(in StoreEvent change)
    {
        switch (change.Subject)
        {
            case SwarmTask task:
                _assignmentSignals.Raise(task.NodeId);
                if (change.Before is SwarmTask before && before.NodeId != task.NodeId)
                {
                    _assignmentSignals.Raise(before.NodeId);
                }

                break;
            case Node node:
                if (change.Kind == StoreEventKind.Removed)
                {
                    _sessions.Remove(node.Id);
                    if (node.RemovalReason.Length > 0)
                    {
                        NodeRemoved(node.Id, Why.Wording.Name(node), node.RemovalReason);
                    }
                }

                if (ManagerAddress(change.Before) != ManagerAddress(change.After))
                {
                    _sessionSignals.RaiseAll();
                }
                else
                {
                    _sessionSignals.Raise(node.Id);
                }

                break;
            case Cluster:
                _sessionSignals.RaiseAll();
                break;
            default:
                // Secrets and configs (a task may have waited for one), names of services, and Resync.
                _assignmentSignals.RaiseAll();
                if (change.Kind == StoreEventKind.Resync)
                {
                    _sessionSignals.RaiseAll();
                }

                break;
        }
    }

    private static string ManagerAddress(Google.Protobuf.IMessage? node) => (node as Node)?.ManagerStatus?.Addr ?? "";

    private async Task WatchHeartbeatsAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(s_tick, _time, cancellationToken);
                _lostHosts?.Look(_store.View, Now, s_tick, Period);
                var expired = _sessions.TakeExpired(Now);
                _lostHosts?.Testify(_store.View, expired);
                try
                {
                    await _store.UpdateBatchAsync(expired, MarkDown, cancellationToken);
                    _lostHosts?.GiveUp(_store.View);
                }
                catch (Exception failure) when (failure is not OperationCanceledException)
                {
                    // Expected again, so that the next tick that can write takes them down.
                    foreach (var session in expired)
                    {
                        _sessions.Expect(session.NodeId, Now, Grace(Period));
                    }

                    NodesNotMarked(expired.Count, failure.Message);
                }
            }
        }
        catch (OperationCanceledException)
        {
        }
    }

    private void MarkDown(StoreTransaction transaction, NodeSession session)
    {
        // It may have come back between the tick and this transaction.
        if (_sessions.IsRegistered(session.NodeId))
        {
            return;
        }

        var isShutDown = transaction.View.Nodes.Get(session.NodeId)?.Description?.IsShuttingDown == true;
        var reason = isShutDown ? "the host was shut down"
            : session.HasLeft ? "the node has left the swarm"
            : session.IsLost ? "heartbeat failure: the host answers neither gossip nor the leader"
            : session.IsExpected ? "heartbeat failure for node in \"unknown\" state"
            : "heartbeat failure";
        var evidence = isShutDown ? NodeOutage.Types.Evidence.ShutDown : session.HasLeft ? NodeOutage.Types.Evidence.Left : session.Evidence;
        var outage = new NodeOutage { DownAt = transaction.Now, Evidence = evidence, AfterElection = session.IsExpected };
        SetState(transaction, session.NodeId, NodeState.Down, reason, outage);
        NodeDown(session.NodeId, reason);
    }

    /// <summary>The reason is also written into the status of a node that is down, where <c>why</c> and <c>doctor</c> show it.</summary>
    private async Task RefuseIfTooOldAsync(string nodeId, NodeDescription? description, CancellationToken cancellationToken)
    {
        var view = _store.View;
        if (view.Nodes.Get(nodeId) is not { } node || FeatureGate.RefusalOfSession(view, node, description) is not { } refusal)
        {
            return;
        }

        await _store.UpdateAsync(
            transaction =>
            {
                if (transaction.View.Nodes.Get(nodeId) is { Status.State: NodeState.Down })
                {
                    SetState(transaction, nodeId, NodeState.Down, refusal);
                }
            },
            cancellationToken);
        throw new RpcException(new Status(StatusCode.InvalidArgument, refusal));
    }

    private Task MarkReadyAsync(string nodeId, NodeDescription? description, string address, CancellationToken cancellationToken) => _store.UpdateAsync(
        transaction =>
        {
            if (transaction.View.Nodes.Get(nodeId) is not { } stored)
            {
                return;
            }

            var node = stored.Clone();
            node.Description = description ?? node.Description;
            NodeRoutes.Bound(node.Description);
            node.Admission = AdmissionRules.AtSession(transaction.View, stored, node.Description, address);
            node.Status = new NodeStatus { State = NodeState.Ready, Addr = address, Message = AdmissionRules.Message(node.Admission) };
            node.Certificate?.PreviousDigest = Google.Protobuf.ByteString.Empty;
            NodeOutages.End(node, transaction.Now);
            if (!node.Equals(stored))
            {
                transaction.Update(node);
            }
        },
        cancellationToken);

    private static void SetState(StoreTransaction transaction, string nodeId, NodeState state, string message, NodeOutage? outage = null)
    {
        if (transaction.View.Nodes.Get(nodeId) is not { } stored || (stored.Status?.State == state && stored.Status.Message == message))
        {
            return;
        }

        var node = stored.Clone();
        node.Status ??= new NodeStatus();
        node.Status.State = state;
        node.Status.Message = message;
        if (outage is not null && stored.Status?.State != NodeState.Down)
        {
            NodeOutages.Begin(node, outage);
        }

        transaction.Update(node);
    }
}
