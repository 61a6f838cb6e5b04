using System.Diagnostics;
using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// The Dispatcher service: sessions, heartbeats, assignments, status reports (SwarmKit <c>manager/dispatcher</c>). It belongs to the leader:
/// made and started when leadership begins on a loaded store, stopped when it ends.
/// </summary>
internal sealed partial class DispatcherService : Protocol.Dispatcher.DispatcherBase
{
    /// <summary>Largest description of a node, bytes: it is written to the log at each registration. One with hundreds of plugins and labels has some 20 KiB.</summary>
    private const int MaxDescriptionBytes = 256 << 10;

    private static readonly TimeSpan s_assignmentInterval = TimeSpan.FromMilliseconds(100);

    private readonly ClusterStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Random _random;
    private readonly SessionTable _sessions = new();
    private readonly NetworkDigests _digests = new();
    private readonly StatusBatch _statuses;
    private readonly ReportLimiter _problems;
    private readonly ReportLimiter _resumptions;
    private readonly StreamSignals _signals;
    private readonly NodeLiveness _liveness;
    private readonly NodeCopies _copies;
    private readonly CancellationToken _ended;
    private Task _loops = Task.CompletedTask;

    /// <summary>A dispatcher over a loaded store.</summary>
    /// <param name="store">The store.</param>
    /// <param name="managerId">This manager's node id, noted in the statuses that it writes.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">Spreads heartbeats.</param>
    /// <param name="witness">Knows of dead hosts before their grace is over; null = nobody does.</param>
    /// <param name="logger">Where changes of nodes are told.</param>
    /// <param name="ended">Cancelled when the term is over: every stream ends with Aborted <c>node must disconnect</c>.</param>
    public DispatcherService(ClusterStore store, string managerId, TimeProvider time, Random random, IHostWitness? witness, ILogger logger, CancellationToken ended)
    {
        (_store, _time, _random, _logger, _ended) = (store, time, random, logger, ended);
        _signals = new StreamSignals(_sessions, time, logger)
        {
            Extensions = [.. store.View.Features.Select(feature => feature.ExtendAssignments(store)).OfType<IAssignmentExtension>()],
        };
        _statuses = new StatusBatch(store, managerId, time, logger);
        (_problems, _resumptions) = (new(time), new(time));
        var lostHosts = witness is null ? null : new LostHosts(witness, _sessions, _signals.Sessions);
        _liveness = new NodeLiveness(store, _sessions, lostHosts, time, logger);
        _copies = new NodeCopies(_sessions, _signals.Sessions, _liveness, time);
    }

    /// <summary>Begins a term of leadership; see <see cref="NodeLiveness.StartAsync"/>.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var changes = _store.Watch(change => StreamSignals.Wants(change) || _signals.ConcernsAllNodes(change), ClusterStore.LeaderWatchCapacity);
        await _liveness.StartAsync(cancellationToken);
        _loops = Task.WhenAll(_signals.RouteAsync(changes, _ended), _liveness.WatchHeartbeatsAsync(_ended), _statuses.RunAsync(_ended));
    }

    /// <summary>Finishes the term, which has ended.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _loops;
        await _liveness.StopAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task Session(SessionRequest request, IServerStreamWriter<SessionMessage> messages, ServerCallContext call)
    {
        var nodeId = call.CallerNode();
        await RefuseCopyAsync(nodeId, call);
        using var signal = _signals.Sessions.Subscribe(nodeId);
        var session = await OpenAsync(nodeId, request, call);
        session.CountStream(1);
        try
        {
            await SendMessagesAsync(session, signal, messages, call);
        }
        finally
        {
            session.CountStream(-1);
        }
    }

    private async Task RefuseCopyAsync(string nodeId, ServerCallContext call)
    {
        var address = call.CallerAddress().Address.ToString();
        if (_store.View.Nodes.Get(nodeId) is { } node && await _copies.FindAsync(node, address, call.CancellationToken) is { } copy)
        {
            await _liveness.SetCopyAsync(nodeId, copy, call.CancellationToken);
            throw new RpcException(new Status(
                StatusCode.AlreadyExists, $"Node {nodeId} has {copy.Subject}: {copy.Text}. Remedy: {copy.Remedy}."));
        }
    }

    private async Task SendMessagesAsync(
        NodeSession session, NodeSignals.Signal signal, IServerStreamWriter<SessionMessage> messages, ServerCallContext call)
    {
        var nodeId = session.NodeId;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken, session.Ended, _ended);
        SessionMessage? sent = null;
        while (true)
        {
            var message = SessionMessages.Build(_store.View, nodeId, session.SessionId);
            message?.HeartbeatsAsked = session.BeatsAsked;
            if (message is null && sent is null)
            {
                _sessions.Remove(nodeId);
                throw RpcError.Unavailable("This manager knows no manager's address yet.");
            }

            if (message is not null && (sent is null || SessionMessages.Differ(sent, message, _store.View.Features)))
            {
                await messages.SendAsync(message, ending.Token);
                sent = message;
            }

            await signal.WaitAsync(ending.Token);
        }
    }

    /// <summary>Resumes the session that the node names, or registers it anew; returns once the store says READY.</summary>
    private async Task<NodeSession> OpenAsync(string nodeId, SessionRequest request, ServerCallContext call)
    {
        if (_store.View.Nodes.Get(nodeId) is null)
        {
            throw RpcError.NotFound("node not found");
        }

        if (request.Description?.CalculateSize() is > MaxDescriptionBytes and var size)
        {
            throw RpcError.Invalid($"the node's description has {size} bytes, at most {MaxDescriptionBytes} are stored: give it fewer or shorter labels");
        }

        await _liveness.RefuseIfTooOldAsync(nodeId, request.Description, call.CancellationToken);
        if (_sessions.Find(nodeId, request.SessionId) is { } resumed)
        {
            // It is no registration, but it stores the node's description and problems.
            _sessions.Resume(resumed, _liveness.Now, NodeLiveness.Grace(_liveness.Period));
            await _resumptions.WaitAsync(nodeId, call.CancellationToken);
        }

        var session = _sessions.Find(nodeId, request.SessionId)
            ?? _sessions.Register(nodeId, Identifiers.New(), _liveness.Now, NodeLiveness.Grace(_liveness.Period))
            ?? throw RpcError.Unavailable($"node {nodeId} exceeded rate limit count of registrations");
        try
        {
            await _liveness.MarkReadyAsync(nodeId, request.Description, call.CallerAddress().Address.ToString(), call.CancellationToken);
        }
        catch (StoreException e) when (e.Error == StoreError.DiskFull && request.Description is { DiskProblem.Length: > 0 }
            && session.SessionId == request.SessionId)
        {
            // Most likely it is this leader's own disk. Reporting that must not cost the node its session.
        }

        NodeRegistered(nodeId, session.SessionId, call.CallerAddress());
        return session;
    }

    /// <inheritdoc/>
    public override async Task<HeartbeatResponse> Heartbeat(HeartbeatRequest request, ServerCallContext call)
    {
        var session = _sessions.Get(call.CallerNode(), request.SessionId);
        var period = Spread(_liveness.Period);
        var response = new HeartbeatResponse { Period = Google.Protobuf.WellKnownTypes.Duration.FromTimeSpan(period) };
        var grace = NodeLiveness.Grace(period);
        if (_liveness.IsStrained)
        {
            // A node that waits longer for an answer also turns to another manager later.
            response.Patience = Google.Protobuf.WellKnownTypes.Duration.FromTimeSpan(NodeLiveness.Patience);
            grace += NodeLiveness.Patience - SessionTable.AgentTimeout;
        }

        if (request.IsLeaving)
        {
            _liveness.Leave(session);
        }
        else
        {
            _sessions.Beat(session, _liveness.Now, grace, period, request.BeatsOnRequest);
        }

        if (request.DigestsWanted.Count > 0 && _store.Load.Pause == TimeSpan.Zero
            && _digests.TryGet(_store.View, _liveness.Now) is { } digests)
        {
            foreach (var networkId in request.DigestsWanted.Take(AddressDigest.MaxNetworks))
            {
                response.NetworkDigests[networkId] = digests.GetValueOrDefault(networkId);
            }
        }

        if (_copies.HasEnded(_store.View.Nodes.Get(session.NodeId)))
        {
            await _liveness.SetCopyAsync(session.NodeId, null, call.CancellationToken);
        }

        if (request.Problems is { } reported)
        {
            await _problems.WaitAsync(session.NodeId, call.CancellationToken);
            await _liveness.SetProblemsAsync(call.CallerNode(), reported.Problems, call.CancellationToken);
        }

        return response;
    }

    /// <inheritdoc/>
    public override async Task Assignments(AssignmentsRequest request, IServerStreamWriter<AssignmentsMessage> messages, ServerCallContext call)
    {
        var nodeId = call.CallerNode();
        var session = _sessions.Get(nodeId, request.SessionId);
        using var signal = _signals.Assignments.Subscribe(nodeId);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken, session.Ended, _ended);
        var assignments = new AssignmentSet(nodeId, [.. _signals.Extensions.Select(extension => extension.Open(nodeId))]);
        var pace = new Pace(_time, s_assignmentInterval);

        // A node removes what a COMPLETE set lacks. The dispatcher only exists on a loaded store, so the first message may go at once.
        while (true)
        {
            // This look covers what was signalled so far.
            signal.TryTake();
            var view = _store.View;
            var message = assignments.Next(view);
            var hasNewTopic = signal.Follow(assignments.Topics);
            if (hasNewTopic && !ReferenceEquals(view, _store.View))
            {
                // The topic may have changed during the look.
                signal.Raise();
            }

            if (message is not null)
            {
                Debug.Assert(_store.View.Cluster is not null, "an empty store must not empty nodes");
                await messages.SendAsync(message, ending.Token);
                await Task.Delay(pace.Sent(), _time, ending.Token);
            }

            await signal.WaitAsync(ending.Token);
        }
    }

    /// <summary>Answers when the statuses are stored: what was answered the node forgets.</summary>
    public override async Task<UpdateTaskStatusResponse> UpdateTaskStatus(UpdateTaskStatusRequest request, ServerCallContext call)
    {
        var nodeId = call.CallerNode();
        _sessions.Get(nodeId, request.SessionId);
        var view = _store.View;
        if (request.Updates.Any(update => view.Tasks.Get(update.TaskId) is { } task && task.NodeId != nodeId))
        {
            throw RpcError.Denied("cannot update a task not assigned this node");
        }

        // A task that the store forgot already is no mistake of the node's.
        var statuses = request.Updates.Where(update => update.Status is not null && view.Tasks.Get(update.TaskId) is not null)
            .Select(update => KeyValuePair.Create(update.TaskId, update.Status.Limited()));
        await _statuses.AddAsync([.. statuses]).WaitAsync(call.CancellationToken);
        return new UpdateTaskStatusResponse();
    }

    private TimeSpan Spread(TimeSpan period)
    {
        lock (_random)
        {
            return HeartbeatSlots.Pause(period, _liveness.Now, _random.NextDouble());
        }
    }

    [LoggerMessage(2101, LogLevel.Information, "Node {NodeId} has a session ({SessionId}) from {Peer}.")]
    private partial void NodeRegistered(string nodeId, string sessionId, IPEndPoint? peer);
}
