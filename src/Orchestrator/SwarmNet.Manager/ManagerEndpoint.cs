using System.Collections.Frozen;
using System.Net;
using System.Text.Json;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Ca;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Logs;
using SwarmNet.Manager.Raft;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager;

/// <summary>
/// A manager's port 2377, over mutual TLS: Raft's connections by their ALPN name, Health, and the leader's services, which a manager that does not
/// lead passes on to the one that does. Every manager listens all the time; a term of leadership begins and ends on top of that.
/// </summary>
public sealed class ManagerEndpoint : IAsyncDisposable
{
    /// <summary>Where the Engine API begins for requests that a manager passes on.</summary>
    public const string ApiPath = "/swarmnet.api";

    private readonly ManagerEndpointOptions _options;
    private readonly FrozenDictionary<string, string[]> _roles;
    private readonly ILogger _logger;
    private readonly CallerLimits _limits;
    private readonly OpenConnections _connections;
    private readonly WebApplication _app;
    private volatile ManagerTerm? _term;
    private int _stopped;

    private ManagerEndpoint(ManagerEndpointOptions options)
    {
        _options = options;
        _roles = CallRoles.With(options.Store.View.Features);
        _logger = options.Loggers?.CreateLogger<ManagerEndpoint>() ?? (ILogger)NullLogger.Instance;
        _limits = new CallerLimits(options.Time);
        _connections = new OpenConnections(options.Certificate);
        var protocols = new OrderedDictionary<string, ConnectionDelegate>(
            RaftProtocols.All.Select(name => KeyValuePair.Create(name, _connections.Connect(AcceptRaftAsync))));
        _app = ManagerHost.Build(this, _logger, listen =>
        {
            listen.Use(new HandshakeQueue(options.Store, options.Time).Connect);
            listen.UseSwarmTls(options.Certificate, options.AcceptRaft is null ? null : protocols);
            listen.Use(_limits.Connect);
            listen.Use(_connections.Connect);
        });
        _app.Use(IdentifyAsync);
        _app.UseRouting();
        _app.Use(AdmitAsync);
        ManagerHost.MapServices(_app, options.Store.View.Features);
    }

    /// <summary>Output of tasks anywhere in the swarm; null on a manager that does not lead.</summary>
    public LogBrokerService? Logs => _term?.Logs;

    /// <summary>What features keep with this port, by type.</summary>
    public IFeatureCollection Items { get; } = new FeatureCollection();

    /// <summary>What this port was started with.</summary>
    public ManagerEndpointOptions Options => _options;

    /// <summary>Null on a manager that does not lead.</summary>
    internal ManagerTerm? CurrentTerm => _term;

    internal ManagerTerm Term => _term ?? throw new RpcException(NotLeader);

    /// <summary>The address listened on, with the real port.</summary>
    public IPEndPoint LocalEndPoint { get; private set; } = null!;

    /// <summary>Listens. Throws <see cref="IOException"/> when the address is taken.</summary>
    public static async Task<ManagerEndpoint> StartAsync(ManagerEndpointOptions options, CancellationToken cancellationToken)
    {
        var endpoint = new ManagerEndpoint(options);
        try
        {
            await endpoint._app.StartAsync(cancellationToken);
        }
        catch (Exception failure)
        {
            await endpoint.DisposeAsync();
            if (failure.InnerException is AddressInUseException)
            {
                throw new IOException($"The manager cannot listen on {options.ListenEndPoint}: address already in use. End the process that listens there.", failure);
            }

            throw;
        }

        var address = endpoint._app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();
        endpoint.LocalEndPoint = new IPEndPoint(options.ListenEndPoint.Address, BindingAddress.Parse(address).Port);
        return endpoint;
    }

    /// <summary>Begins a term of leadership on a loaded, writable store. Throws <see cref="StoreException"/> when it is over already.</summary>
    public async Task LeadAsync(CancellationToken cancellationToken)
    {
        if (_options.Store.View.Cluster is null)
        {
            throw new InvalidOperationException("The store is not loaded: it has no cluster object.");
        }

        _term = await ManagerTerm.StartAsync(this, _logger, cancellationToken);
    }

    /// <summary>Ends the connections whose certificates the root of this manager's own no longer vouches for.</summary>
    public void ReviewConnections() => _connections.Review();

    /// <summary>Ends the term, if there is one: streams end with Aborted <c>node must disconnect</c>.</summary>
    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        if (_term is { } term)
        {
            _term = null;
            await term.StopAsync(cancellationToken);
            term.Dispose();
        }
    }

    /// <summary>Ends the term, lets other calls finish, and stops listening.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        try
        {
            await FollowAsync(cancellationToken);
        }
        finally
        {
            await _app.StopAsync(cancellationToken);
        }
    }

    /// <summary>Stops, with five seconds of patience.</summary>
    public async ValueTask DisposeAsync()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            await StopAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            // Whoever is still connected is cut off below.
        }

        await _app.DisposeAsync();
    }

    /// <summary>Throws <see cref="RpcException"/> if an open stream would be refused now, or the manager that passes it on.</summary>
    internal void AuthorizeAgain(ServerCallContext call)
    {
        var http = call.GetHttpContext();
        var decision = http.Request.Headers.ContainsKey(ForwardedCall.Header) && !IsKnownManager(http)
            ? ForwardingRefusal(http)
            : Authorizer.Check(_roles, call.Method, call.Caller(), _options.Store.View.Cluster);
        if (decision.StatusCode != StatusCode.OK)
        {
            throw new RpcException(decision);
        }
    }

    /// <summary>Finds out who asks, which a manager may say of somebody else, and holds everybody to a limit. The Engine API leaves here.</summary>
    private async Task IdentifyAsync(HttpContext http, RequestDelegate next)
    {
        var isForwarded = http.Request.Headers.TryGetValue(ForwardedCall.Header, out var header);
        if (http.Request.Path.StartsWithSegments(ApiPath, out var rest))
        {
            await InvokeApiAsync(http, rest, isForwarded);
            return;
        }

        var caller = ForwardedCall.Of(http);
        if (_options.AdvertisedAddress is { } advertised && caller.Caller == _options.Certificate().Identity)
        {
            caller = caller with { Address = new IPEndPoint(advertised, caller.Address.Port) };
        }

        if (isForwarded)
        {
            if (!IsManager(caller.Caller) || ForwardedCall.Parse(header) is not { } call)
            {
                RefuseForwarded(http);
                return;
            }

            caller = call;
        }

        http.Features.Set(caller);
        await _limits.InvokeAsync(http, caller, () => next(http));
    }

    /// <summary>
    /// Lets a call of ours through to its service, if its caller may make it and this manager leads; passes it on to the leader otherwise. That one decides
    /// again who may make it, but takes the rest of the request as a manager's.
    /// </summary>
    private async Task AdmitAsync(HttpContext http, RequestDelegate next)
    {
        if (http.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is not { Method.FullName: var path })
        {
            // Answered Unimplemented, or no gRPC at all.
            await next(http);
            return;
        }

        // Stock managers forward calls under this key. Taken for the manager's own call it would be a way around the roles.
        var caller = http.Features.GetRequiredFeature<ForwardedCall>();
        var decision = http.Request.Headers.ContainsKey("forwarded_cert")
            ? Authorizer.Denied("forwarded calls are not accepted by this manager")
            : Authorizer.Check(_roles, path, caller.Caller, _options.Store.View.Cluster);
        if (decision.StatusCode != StatusCode.OK)
        {
            http.Refuse(decision);
            return;
        }

        var isForwarded = http.Request.Headers.ContainsKey(ForwardedCall.Header);
        var started = _options.Time.GetTimestamp();
        Task changed;
        do
        {
            changed = Changed;
            if (_term is not null || http.GetEndpoint()!.Metadata.GetMetadata<ManagerHost.ServedByFollowers>() is not null)
            {
                if (isForwarded && !IsKnownManager(http))
                {
                    RefuseForwarded(http);
                    return;
                }

                await next(http);
                return;
            }

            if (!isForwarded && await TryForwardAsync(http, path, caller))
            {
                return;
            }
        }
        while (await IsChangedAsync(changed, started, http.RequestAborted));
        http.Refuse(NotLeader);
    }

    /// <summary>
    /// The Engine API, for managers: one passes on what its own clients ask and only the leader can do, to whom it takes for the leader. It goes no further
    /// from here, and what a manager passes on for somebody else never is such a request: a stranger's would arrive as a manager's.
    /// </summary>
    private async Task InvokeApiAsync(HttpContext http, PathString rest, bool isForwarded)
    {
        if (isForwarded || !IsManager(http.Features.Get<PeerIdentity>()))
        {
            await RefuseApiAsync(http);
            return;
        }

        var started = _options.Time.GetTimestamp();
        while (true)
        {
            var changed = Changed;
            if (_term is not null && _options.Api() is { } api)
            {
                if (!IsKnownManager(http))
                {
                    await RefuseApiAsync(http);
                    return;
                }

                http.Request.Path = rest;
                await api(http);
                return;
            }

            if (!await IsChangedAsync(changed, started, http.RequestAborted))
            {
                await AnswerUnavailableAsync(http, StoreException.NotLeader().Message);
                return;
            }
        }
    }

    // A manager that was just demoted does not know it yet. Its client has done nothing wrong, and may ask another.
    private Task RefuseApiAsync(HttpContext http)
    {
        if (http.Features.Get<PeerIdentity>() is { } peer && HasManagerCertificate(peer) && !IsManager(peer))
        {
            return AnswerUnavailableAsync(http, "This node has been demoted, and nothing was done: use another manager.");
        }

        http.Response.StatusCode = StatusCodes.Status403Forbidden;
        return Task.CompletedTask;
    }

    private static Task AnswerUnavailableAsync(HttpContext http, string reason)
    {
        http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        http.Response.ContentType = "application/json";
        var message = JsonEncodedText.Encode($"rpc error: code = Unavailable desc = {reason}");
        return http.Response.WriteAsync($"{{\"message\":\"{message}\"}}\n", http.RequestAborted);
    }

    private static Status NotLeader => new(StatusCode.Unavailable, StoreException.NotLeader().Message);

    private Task Changed => _options.Leader?.Changed ?? Task.CompletedTask;

    private Task<bool> IsChangedAsync(Task changed, long started, CancellationToken cancellationToken) =>
        _options.Leader?.IsChangedAsync(changed, started, cancellationToken) ?? Task.FromResult(false);

    private async Task<bool> TryForwardAsync(HttpContext http, string path, ForwardedCall caller)
    {
        try
        {
            return _options.Leader is { } leader && await leader.TryForwardCallAsync(http, path, caller);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException && !http.Response.HasStarted)
        {
            http.Refuse(new Status(StatusCode.Unavailable, $"The leader was lost while it had the call: {failure.Message}"));
            return true;
        }
    }

    private async Task AcceptRaftAsync(ConnectionContext connection)
    {
        // The list of peers decides the rest. The store of a manager that is behind may still have today's leader as a worker.
        if (connection.Features.Get<PeerIdentity>() is { } peer && HasManagerCertificate(peer))
        {
            await _options.AcceptRaft!(connection.Transport.Input, peer, connection.ConnectionClosed);
        }
    }

    private bool HasManagerCertificate(PeerIdentity peer) =>
        peer.Role == SwarmRoles.Manager
        && peer.ClusterId == _options.Certificate().Identity.ClusterId
        && _options.Store.View.Cluster?.BlacklistedCertificates.ContainsKey(peer.NodeId) != true;

    // A demoted node may still have its old certificate. A newcomer's store knows nobody yet.
    private bool IsManager(PeerIdentity? peer) =>
        peer is not null && HasManagerCertificate(peer) && _options.Store.View.Nodes.Get(peer.NodeId) is not { Role: NodeRole.Worker };

    /// <summary>As <see cref="IsManager"/> for a leader, whose store knows every node: a certificate from before a restore names one that it does not.</summary>
    private bool IsKnownManager(HttpContext http) =>
        http.Features.Get<PeerIdentity>() is { } peer && IsManager(peer) && _options.Store.View.Nodes.Get(peer.NodeId) is { Role: NodeRole.Manager };

    /// <summary>Refuses a call that was passed on by somebody who may not. Whoever asked a manager that was just demoted finds another one.</summary>
    private static void RefuseForwarded(HttpContext http) => http.Refuse(ForwardingRefusal(http));

    private static Status ForwardingRefusal(HttpContext http) => http.Features.Get<PeerIdentity>()?.Role == SwarmRoles.Manager
        ? new Status(StatusCode.Unavailable, "The manager that passed this call on is not one any more: ask another")
        : new Status(StatusCode.PermissionDenied, "Permission denied: only managers of this swarm pass calls on");
}
