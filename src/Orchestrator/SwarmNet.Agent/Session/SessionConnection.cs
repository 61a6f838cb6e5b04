using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>
/// One session with one manager, from registration to its end: the session stream and, beside it on the same connection, heartbeats,
/// assignments, status reports, log subscriptions and the features. Whichever of them fails ends all.
/// </summary>
internal sealed partial class SessionConnection : IDisposable
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxPatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_reportRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_descriptionPeriod = TimeSpan.FromSeconds(20);

    // Many nodes open their sessions at once after an election. The connection itself must still be made within 5 s.
    private static readonly TimeSpan s_openingTimeout = TimeSpan.FromSeconds(20);

    private readonly GrpcChannel _channel;
    private readonly GrpcChannel _bulk;
    private readonly IReadOnlyList<ISessionFeature> _features;
    private readonly Dispatcher.DispatcherClient _dispatcher;
    private readonly IAgentHost _host;
    private readonly StatusQueue _statuses;
    private readonly TimeProvider _time;
    private readonly NodeCertificate _certificate;
    private readonly LogPublisher _logs;
    private readonly ILogger _logger;
    private readonly Func<SessionMessage, CancellationToken, ValueTask> _onMessage;
    private long _patienceTicks = s_openingTimeout.Ticks;

    public SessionConnection(
        string address,
        NodeCertificate certificate,
        IAgentHost host,
        StatusQueue statuses,
        ILogSource? logs,
        IReadOnlyList<ISessionFeature> features,
        TimeProvider time,
        ILogger logger,
        Func<SessionMessage, CancellationToken, ValueTask> onMessage)
    {
        (_certificate, _host, _statuses, _time, _logger, _onMessage) = (certificate, host, statuses, time, logger, onMessage);

        // Assignments carry secrets and configs: whatever fits, as a stock agent takes it.
        _channel = SwarmTls.Channel(address, SwarmRoles.Manager, certificate.Root, certificate, maxResponseBytes: int.MaxValue);
        (_features, _bulk) = (features, SwarmTls.Channel(address, SwarmRoles.Manager, certificate.Root, certificate));
        _dispatcher = new Dispatcher.DispatcherClient(_channel);
        _logs = new LogPublisher(new LogBroker.LogBrokerClient(_channel), certificate.Identity.NodeId, logs, time, logger);
    }

    public DigestExchange? Digests { get; init; }

    public required ManagerContact Contact { get; init; }

    /// <inheritdoc cref="AgentSessionOptions.Problems"/>
    public required NodeProblems Problems { get; init; }

    /// <summary>The id that the manager gave, or the previous one until it has.</summary>
    public string SessionId { get; private set; } = "";

    /// <summary>
    /// Runs the session. Returns when the node's description has changed, so that a new session should begin; otherwise throws what ended it.
    /// </summary>
    public async Task RunAsync(string previousSessionId, CancellationToken cancellationToken)
    {
        SessionId = previousSessionId;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var description = Describe();
        var registered = description.Clone();
        registered.Problems.Add(Problems.Current);
        using var session = _dispatcher.Session(
            new SessionRequest { Description = registered, SessionId = previousSessionId }, cancellationToken: ending.Token);
        var messages = session.ResponseStream;
        var first = await FirstMessageAsync(messages, ending.Token);
        SessionId = first.SessionId;

        // The first message sets the node's network up, which can take longer than the manager waits for a heartbeat.
        var heartbeats = HeartbeatAsync(ending.Token);
        try
        {
            await _onMessage(first, ending.Token);
        }
        catch
        {
            await ending.CancelAsync();
            await heartbeats.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        foreach (var (taskId, status) in _host.TaskStatuses)
        {
            _statuses.AddOlder(taskId, status);
        }

        Task[] parts =
        [
            // Before the assignments, whose tasks may need them.
            .. _features.Select(feature => RunFeatureAsync(feature, ending.Token)),
            ReadMessagesAsync(messages, first.HeartbeatsAsked, ending.Token),
            heartbeats,
            AssignmentsAsync(ending.Token),
            ReportAsync(ending.Token),
            _logs.RunAsync(ending.Token),
            WatchDescriptionAsync(description, ending.Token),
            ProblemReporter.RunAsync(Problems, registered.Problems, list => ReportAsync(list, ending.Token), _time, ending.Token),
        ];
        var ended = await Task.WhenAny(parts);
        await ending.CancelAsync();
        await Task.WhenAll(parts).ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        await ended;
    }

    /// <summary>Whether the manager answers a heartbeat within a second. A refusal is an answer.</summary>
    public async Task<bool> AnswersAsync(CancellationToken cancellationToken)
    {
        try
        {
            var request = new HeartbeatRequest { SessionId = SessionId, BeatsOnRequest = true };
            await _dispatcher.HeartbeatAsync(request, deadline: DateTime.UtcNow + s_probeTimeout, cancellationToken: cancellationToken);
            return true;
        }
        catch (RpcException failure)
        {
            return failure.StatusCode is not (StatusCode.DeadlineExceeded or StatusCode.Unavailable);
        }
    }

    public void Dispose()
    {
        _channel.Dispose();
        _bulk.Dispose();
    }

    private async Task RunFeatureAsync(ISessionFeature feature, CancellationToken cancellationToken)
    {
        try
        {
            await feature.RunSessionAsync(_channel, _bulk, cancellationToken);
        }
        catch (RpcException refused) when (refused.StatusCode == StatusCode.Unimplemented)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }

    private NodeDescription Describe()
    {
        var description = _host.Describe().Clone();
        description.TlsInfo = _certificate.TlsInfo;
        foreach (var feature in _features)
        {
            feature.Describe(description);
        }

        return description;
    }

    private async Task<SessionMessage> FirstMessageAsync(IAsyncStreamReader<SessionMessage> messages, CancellationToken cancellationToken)
    {
        try
        {
            var isOpen = await messages.MoveNext(cancellationToken).WaitAsync(s_openingTimeout, _time, cancellationToken);
            return isOpen ? messages.Current : throw Ended("session");
        }
        catch (TimeoutException)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, "The manager did not open the session within 20 s."));
        }
    }

    private async Task ReadMessagesAsync(IAsyncStreamReader<SessionMessage> messages, uint heartbeatsAsked, CancellationToken cancellationToken)
    {
        await foreach (var message in messages.ReadAllAsync(cancellationToken))
        {
            if (message.HeartbeatsAsked != heartbeatsAsked)
            {
                heartbeatsAsked = message.HeartbeatsAsked;
                await BeatAsync(request => _dispatcher.HeartbeatAsync(request, Options(cancellationToken)).ResponseAsync);
            }

            await _onMessage(message, cancellationToken);
        }

        throw Ended("session");
    }

    // The first beat goes at once: it shows the manager that the way back works.
    private async Task HeartbeatAsync(CancellationToken cancellationToken)
    {
        using var stream = new HeartbeatStream(_channel, cancellationToken);
        while (true)
        {
            var response = await BeatAsync(request => stream.BeatAsync(request, new TimeSpan(Volatile.Read(ref _patienceTicks))));
            var period = response.Period?.ToTimeSpan() ?? TimeSpan.Zero;
            await Task.Delay(period > TimeSpan.Zero ? period : s_callTimeout, _time, cancellationToken);
        }
    }

    private async Task<HeartbeatResponse> BeatAsync(Func<HeartbeatRequest, Task<HeartbeatResponse>> send)
    {
        var request = new HeartbeatRequest { SessionId = SessionId, BeatsOnRequest = true, DigestsWanted = { Digests?.TakeQuestion() ?? [] } };
        var sentAt = _time.GetTimestamp();
        var response = await send(request);
        var patience = response.Patience?.ToTimeSpan() ?? TimeSpan.Zero;
        Volatile.Write(ref _patienceTicks, Math.Clamp(patience.Ticks, s_callTimeout.Ticks, s_maxPatience.Ticks));
        Contact.Answered(sentAt, response.Period?.ToTimeSpan() ?? TimeSpan.Zero);
        if (response.NetworkDigests.Count > 0)
        {
            Digests?.Answer(response.NetworkDigests);
        }

        return response;
    }

    private async Task AssignmentsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            using var assignments = _dispatcher.Assignments(new AssignmentsRequest { SessionId = SessionId }, cancellationToken: cancellationToken);
            string? applied = null;
            while (true)
            {
                var message = await assignments.ResponseStream.MoveNext(cancellationToken) ? assignments.ResponseStream.Current : throw Ended("assignments");
                if (message.Type == AssignmentsMessage.Types.Type.Incremental && message.AppliesTo != applied)
                {
                    // A message is missing in between: begin anew with a COMPLETE set.
                    break;
                }

                await _host.ApplyAsync(message, cancellationToken);
                applied = message.ResultsIn;
            }
        }
    }

    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _statuses.GatherAsync(_time, cancellationToken);
            var batch = await _statuses.TakeAsync(cancellationToken);
            try
            {
                await SendAsync(batch, cancellationToken);
                continue;
            }
            catch (RpcException refusal) when (refusal.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                // Not stored: the leader's disk is full, or too few managers are there. If it is the connection, the heartbeat ends the session.
                _statuses.GiveBack(batch);
                StatusesNotTaken(_logger, batch.Count, refusal.Reason());
            }
            catch
            {
                _statuses.GiveBack(batch);
                throw;
            }

            await Task.Delay(s_reportRetry, _time, cancellationToken);
        }
    }

    private async Task SendAsync(List<KeyValuePair<string, TaskStatus>> batch, CancellationToken cancellationToken)
    {
        var request = new UpdateTaskStatusRequest { SessionId = SessionId };
        request.Updates.AddRange(batch.Select(
            status => new UpdateTaskStatusRequest.Types.TaskStatusUpdate { TaskId = status.Key, Status = status.Value }));
        try
        {
            await _dispatcher.UpdateTaskStatusAsync(request, Options(cancellationToken));
        }
        catch (RpcException refusal) when (refusal.StatusCode == StatusCode.PermissionDenied)
        {
            // One of them is no task of this node's any more. Alone it is dropped; it must not hold up the others.
            foreach (var status in batch.Count > 1 ? batch : [])
            {
                await SendAsync([status], cancellationToken);
            }
        }
    }

    private Task<HeartbeatResponse> ReportAsync(NodeProblemList problems, CancellationToken cancellationToken)
    {
        var request = new HeartbeatRequest { SessionId = SessionId, BeatsOnRequest = true, Problems = problems };
        return _dispatcher.HeartbeatAsync(request, Options(cancellationToken)).ResponseAsync;
    }

    private async Task WatchDescriptionAsync(NodeDescription registered, CancellationToken cancellationToken)
    {
        do
        {
            await Task.Delay(s_descriptionPeriod, _time, cancellationToken);
        }
        while (Describe().Equals(registered));
    }

    private CallOptions Options(CancellationToken cancellationToken) =>
        new(deadline: DateTime.UtcNow.AddTicks(Volatile.Read(ref _patienceTicks)), cancellationToken: cancellationToken);

    private static RpcException Ended(string stream) => new(new Status(StatusCode.Unavailable, $"The manager ended the {stream} stream."));

    [LoggerMessage(4208, LogLevel.Warning, "The manager did not store {Count} task statuses; they are reported again: {Reason}")]
    private static partial void StatusesNotTaken(ILogger logger, int count, string reason);
}
