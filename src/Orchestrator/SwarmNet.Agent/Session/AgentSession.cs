using System.Security.Authentication;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>
/// Keeps this node in touch with a manager (SwarmKit <c>agent.Agent</c> and <c>node</c>): one session after the other with whichever manager
/// answers, and the node's certificate fresh. Losing every manager stops nothing that runs.
/// </summary>
public sealed partial class AgentSession : IStatusReporter, IAsyncDisposable
{
    private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(2);

    // A session that fails sooner does not reset the backoff, so a node that cannot keep one does not flood the managers.
    private static readonly TimeSpan s_stable = TimeSpan.FromSeconds(2);

    private readonly AgentSessionOptions _options;
    private readonly ILogger _logger;
    private readonly RemoteManagers _managers = new();
    private readonly StatusQueue _statuses = new();
    private readonly SessionBackoff _backoff;
    private readonly ManagerWatch _watch;
    private readonly CertificateRenewer _renewer;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _established = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _running;
    private volatile TaskCompletionSource _described = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isConnected;
    private volatile Node? _node;
    private string _sessionId = "";

    private AgentSession(AgentSessionOptions options)
    {
        _options = options;
        _logger = options.Loggers?.CreateLogger<AgentSession>() ?? (ILogger)NullLogger.Instance;
        _backoff = new SessionBackoff(options.Random);
        _watch = new ManagerWatch(options, _managers);
        Contact = new ManagerContact(options.Time);
        _renewer = new CertificateRenewer(
            options.Security, options.RenewalGate, () => [.. _managers.All.Select(options.AddressOf)],
            options.Time, options.Random, _logger);
        var known = RemoteManagersFile.Load(options.StateDirectory, _logger);
        foreach (var peer in known.Concat(options.Managers.Where(address => known.All(peer => peer.Addr != address)).Select(address => new Peer { Addr = address })))
        {
            _managers.Observe(peer, RemoteManagers.Observation);
        }

        _running = Task.WhenAll(
            Task.Run(() => RunSessionsAsync(_stopping.Token)),
            Task.Run(() => RenewAsync(_stopping.Token)),
            new ManagerSearch(options, _managers, () => _isConnected, DescribeAgain, _logger).RunAsync(_stopping.Token),
            Task.WhenAll(options.Features.Select(feature => feature.RunAsync(options, _stopping.Token))));
    }

    /// <summary>Completes with the first session message: the node has joined. Faults only while joining, when the manager's certificate is not good.</summary>
    public Task SessionEstablished => _established.Task;

    /// <summary>Completes when <see cref="Node"/> waits for no result of the overlay check at its join.</summary>
    public Task Tried => _tried.Task;

    /// <summary>Whether there is a session now.</summary>
    public bool IsConnected => _isConnected;

    /// <summary>Why the leader takes this host for a copy of another; null unless it does.</summary>
    public string? Refusal { get; private set; }

    /// <summary>When a leader last answered.</summary>
    public ManagerContact Contact { get; }

    /// <summary>The managers known now, by address.</summary>
    public IReadOnlyList<Peer> Managers => _managers.All;

    /// <summary>This node as the managers have it, by the last message that told; null before the first one.</summary>
    public Node? Node => _node;

    /// <summary>Begins; the first session is had later, see <see cref="SessionEstablished"/>.</summary>
    public static AgentSession Start(AgentSessionOptions options) => new(options);

    /// <summary>The managers that an earlier session over this folder knew last.</summary>
    public static IReadOnlyList<Peer> StoredManagers(string stateDirectory) =>
        [.. RemoteManagersFile.Load(stateDirectory, NullLogger.Instance)];

    /// <inheritdoc/>
    public void Report(string taskId, TaskStatus status) => _statuses.Add(taskId, status);

    /// <summary>The node's description has changed, and the managers are to know that now rather than within 20 s.</summary>
    public void DescribeAgain() => _described.TrySetResult();

    /// <summary>Ends the session and the renewal. Statuses that are unsent then are reported by the next session over the same worker.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
        {
            return;
        }

        await _stopping.CancelAsync();
        await _running;
        _established.TrySetCanceled();
        _tried.TrySetCanceled();
        _stopping.Dispose();
    }

    /// <summary>Ends the session and tells the manager that the node leaves the swarm or is shut down, so that it is not missed first. Who cannot be told finds out.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        await DisposeAsync();
        if (_sessionId.Length == 0)
        {
            return;
        }

        await ReportEndedTasksAsync(cancellationToken);
        try
        {
            var request = new HeartbeatRequest { SessionId = _sessionId, IsLeaving = true };
            await AskManagerAsync(
                channel => new Dispatcher.DispatcherClient(channel).HeartbeatAsync(request, deadline: DateTime.UtcNow + s_farewell, cancellationToken: cancellationToken).ResponseAsync,
                cancellationToken);
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            SessionEnded(_logger, "", $"no manager knows that this node leaves: {failure.Reason()}");
        }
    }

    /// <summary>Calls one of the managers, beside the session. Throws <see cref="RpcException"/>, also when none is known.</summary>
    internal async Task<T> AskManagerAsync<T>(Func<GrpcChannel, Task<T>> call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var peer = SelectManager();
        var certificate = _options.Security.Certificate;
        var address = _options.AddressOf(peer ?? throw new RpcException(new Status(StatusCode.Unavailable, "no manager is known")));
        using var channel = SwarmTls.Channel(address, SwarmRoles.Manager, certificate.Root, certificate);
        return await call(channel);
    }

    /// <summary>The end of the session cuts off the last reports. A task whose end was among them would stay listed as running.</summary>
    private async Task ReportEndedTasksAsync(CancellationToken cancellationToken)
    {
        var deadline = DateTime.UtcNow + s_farewell;
        var updates = _options.Host.TaskStatuses.Where(task => task.Value.State > TaskState.Running)
            .Select(task => new UpdateTaskStatusRequest.Types.TaskStatusUpdate { TaskId = task.Key, Status = task.Value.Limited() });
        try
        {
            foreach (var batch in updates.Chunk(StatusQueue.MaxBatch))
            {
                var request = new UpdateTaskStatusRequest { SessionId = _sessionId, Updates = { batch } };
                await AskManagerAsync(
                    channel => new Dispatcher.DispatcherClient(channel)
                        .UpdateTaskStatusAsync(request, deadline: deadline, cancellationToken: cancellationToken).ResponseAsync,
                    cancellationToken);
            }
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            SessionEnded(_logger, "", $"no manager knows how this node's last tasks ended: {failure.Reason()}");
        }
    }

    private Peer? SelectManager()
    {
        lock (_options.Random)
        {
            return _managers.Select(_options.Random, _watch.IsSuspected);
        }
    }

    private async Task RunSessionsAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested && !_established.Task.IsFaulted)
        {
            await RunSessionAsync(cancellationToken);
            try
            {
                await Task.Delay(_backoff.Next(), _options.Time, cancellationToken);
            }
            catch (OperationCanceledException)
            {
            }
        }
    }

    private async Task RunSessionAsync(CancellationToken cancellationToken)
    {
        if (SelectManager() is not { } peer)
        {
            SessionEnded(_logger, "", "no manager is known");
            return;
        }

        // A new certificate or root needs a new connection; until then the old session goes on undisturbed.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var changed = _described = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void OnCertificateChanged(NodeCertificate _) => changed.TrySetResult();
        _options.Security.Changed += OnCertificateChanged;
        var (began, hasFailed) = (0L, false);
        try
        {
            using var connection = new SessionConnection(
                _options.AddressOf(peer), _options.Security.Certificate, _options.Host, _statuses, _options.Logs, _options.Features,
                _options.Time, _logger, OnMessageAsync)
            {
                Digests = _options.Digests,
                Contact = Contact,
                Problems = _options.Problems,
            };
            var session = connection.RunAsync(_sessionId, ending.Token);
            var lost = _watch.UntilLostAsync(peer, connection.AnswersAsync, ending.Token);
            var first = await Task.WhenAny(session, changed.Task, lost);
            await ending.CancelAsync();
            await Task.WhenAll(session, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _sessionId = connection.SessionId;
            await first;
            if (first == lost)
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "Gossip has lost the manager's host, and it does not answer."));
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled }
            && cancellationToken.IsCancellationRequested)
        {
        }
        catch (Exception failure)
        {
            hasFailed = true;
            OnSessionFailed(peer, failure);
        }
        finally
        {
            _options.Security.Changed -= OnCertificateChanged;
            if (_isConnected && (!hasFailed || _options.Time.GetElapsedTime(began) >= s_stable))
            {
                _backoff.Reset();
            }

            _isConnected = false;
        }

        async ValueTask OnMessageAsync(SessionMessage message, CancellationToken token)
        {
            if (!_isConnected)
            {
                (_isConnected, Refusal) = (true, null);
                Contact.IsRemoved = false;
                began = _options.Time.GetTimestamp();
                _managers.ObserveIfKnown(peer, RemoteManagers.Observation);
                SessionBegan(_logger, peer.Addr, message.SessionId);
            }

            await TakeMessageAsync(message, token);
            _established.TrySetResult();
        }
    }

    private async ValueTask TakeMessageAsync(SessionMessage message, CancellationToken cancellationToken)
    {
        if (_managers.Replace(message.Managers))
        {
            SaveManagers();
        }

        await _options.Host.OnSessionMessageAsync(message, cancellationToken);
        var certificate = _options.Security.Certificate;
        if (message.Node?.Certificate?.Status?.State == IssuanceStatus.Types.State.IssuanceRotate
            || (message.Node?.Spec is { } spec && spec.DesiredRole != certificate.Identity.NodeRole))
        {
            _renewer.Ask();
        }

        _node = message.Node ?? _node;
        if (_node?.Admission is not { Fault: "" })
        {
            _tried.TrySetResult();
        }

        if (!message.RootCa.IsEmpty && !message.RootCa.Span.SequenceEqual(certificate.Root.Pem.Span))
        {
            TakeRoot(message.RootCa.Memory);
        }
    }

    private void SaveManagers()
    {
        try
        {
            RemoteManagersFile.Save(_options.StateDirectory, _managers.All);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A full disk must not cost the session; the next start has an older list.
            ManagersNotSaved(_logger, failure.Message);
        }
    }

    /// <summary>A changed root is taken only if it vouches for this node's own certificate too.</summary>
    private void TakeRoot(ReadOnlyMemory<byte> pem)
    {
        try
        {
            _options.Security.Update(certificate => certificate.WithRoot(TrustRoot.Parse(pem.Span)));
            RootChanged(_logger);
        }
        catch (CaException refusal)
        {
            RootRefused(_logger, refusal.Message);
        }
    }

    private void OnSessionFailed(Peer peer, Exception failure)
    {
        _managers.ObserveIfKnown(peer, -RemoteManagers.Observation);
        SessionEnded(_logger, peer.Addr, failure.Reason());
        Refusal = failure is RpcException { StatusCode: StatusCode.AlreadyExists } copy ? copy.Status.Detail : Refusal;
        Contact.IsRemoved |= IsRemoval(failure);
        _renewer.LookAtClock();
        if (_options.IsJoining && !_established.Task.IsCompleted && IsTlsFailure(failure))
        {
            _established.TrySetException(new CaException($"rpc error: code = {StatusCode.Unavailable} desc = {failure.Reason()}", StatusCode.Unavailable, failure));
        }
    }

    /// <summary>SwarmKit's protocol has no code for this, and managers of all releases use these words.</summary>
    private static bool IsRemoval(Exception failure) => failure is RpcException { StatusCode: StatusCode.PermissionDenied } refusal
        && refusal.Status.Detail.Contains("was removed from swarm", StringComparison.Ordinal);

    private static bool IsTlsFailure(Exception? failure) => failure is not null && (failure is AuthenticationException || IsTlsFailure(failure.InnerException));

    private async Task RenewAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _renewer.RunAsync(cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }
    }

    [LoggerMessage(4200, LogLevel.Information, "Session {SessionId} with the manager at {Address}.")]
    private static partial void SessionBegan(ILogger logger, string address, string sessionId);

    [LoggerMessage(4201, LogLevel.Warning, "The session with the manager at \"{Address}\" ended: {Reason}")]
    private static partial void SessionEnded(ILogger logger, string address, string reason);

    [LoggerMessage(4207, LogLevel.Warning, "The list of managers could not be saved: {Reason}")]
    private static partial void ManagersNotSaved(ILogger logger, string reason);

    [LoggerMessage(4205, LogLevel.Information, "The swarm's root CA has changed.")]
    private static partial void RootChanged(ILogger logger);

    [LoggerMessage(4206, LogLevel.Warning, "The manager sent a root CA that does not vouch for this node, and it was not taken: {Reason}")]
    private static partial void RootRefused(ILogger logger, string reason);
}
