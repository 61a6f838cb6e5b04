using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Entering a swarm that there is. It goes on after the request that asked for it, as in Docker, and may have ended before anybody looks.</summary>
internal sealed partial class Joining(NodePlace place)
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(20);

    /// <summary>A little more than the leader's.</summary>
    private static readonly TimeSpan _trialPatience = TimeSpan.FromSeconds(35);

    private readonly ILogger _logger = place.Loggers.CreateLogger<Joining>();
    private volatile Task _joining = Task.CompletedTask;
    private CancellationTokenSource? _end;

    public bool IsUnderWay => !_joining.IsCompleted;

    /// <summary>Begins within a change of the node's place; whoever asked awaits the task that it leaves.</summary>
    public Task Begin(SwarmJoin request)
    {
        var addresses = place.Resolve(
            request.ListenAddr, request.AdvertiseAddr, request.DataPathAddr, request.RemoteAddrs.Select(HostAddress.Toward).FirstOrDefault(a => a is not null));
        if (!JoinToken.TryParse(request.JoinToken, out var token))
        {
            throw request.JoinToken.Length == 0
                ? new ApiException(400, "A valid join token is necessary to join this cluster: `swarm join-token` on a manager shows it")
                : new ApiException(400, "invalid join token");
        }

        _end?.Dispose();
        _end = CancellationTokenSource.CreateLinkedTokenSource(place.Stopping);
        return _joining = JoinAsync(request, addresses, token, _end.Token);
    }

    /// <summary>Waits for the end, as long as a request may. Throws <see cref="ApiException"/> with what the node says of it.</summary>
    public async Task WaitAsync(Task joining, CancellationToken cancellationToken)
    {
        try
        {
            await joining.WaitAsync(_patience, cancellationToken);

            // A service that is created next can then use this node and finds its volumes. It has joined, whatever comes of this.
            Task[] steps = place.Member is { } member ? [member.Session.Tried, .. member.Parts.Select(part => part.JoinedAsync())] : [];
            await Task.WhenAll(steps)
                .WaitAsync(_trialPatience, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (TimeoutException)
        {
            throw new ApiException(503, SwarmTexts.JoinTimeout);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(503, "the join was given up: this node left the swarm, or its daemon stops");
        }
        catch (RpcException e)
        {
            throw new ApiException(500, $"rpc error: code = {e.StatusCode} desc = {e.Status.Detail}");
        }
        catch (CaException e)
        {
            throw new ApiException(e.Code == StatusCode.Unknown ? 500 : 503, e.Message);
        }
    }

    /// <summary>Gives up. The join forgets the swarm itself, unless it has got in at the last moment.</summary>
    public async Task EndAsync()
    {
        if (_end is { } end && IsUnderWay)
        {
            await end.CancelAsync();
        }

        await _joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task JoinAsync(SwarmJoin request, NodeAddresses addresses, JoinToken token, CancellationToken cancellationToken)
    {
        NodeCertificate? certificate = null;
        try
        {
            certificate = await new CaClient(TimeProvider.System, new Random()) { DataPathAddress = addresses.DataPath }
                .JoinAsync(request.RemoteAddrs, token, request.Availability, cancellationToken);
            var security = NodeSecurity.Create(place.Options.SwarmState, certificate);
            var file = addresses.ToFile(certificate.Identity.NodeRole == NodeRole.Manager) with { JoinAddrs = request.RemoteAddrs };
            var folder = place.Options.SwarmState;
            if (await Additions.EnrolAsync(request.RemoteAddrs, certificate, file.Addresses, folder, cancellationToken) is { } alias)
            {
                // Overlays and gossip use IPv4 in the tunnel, so a host with only IPv6 sends from the alias too.
                file = !file.Addresses.IsIPv6Only ? file
                    : file with { ListenAddr = $"{IPAddress.Any}:{addresses.ListenPort}", LocalAddr = $"{alias}", OwnAddresses = [] };
                file = file with { AdvertiseAddr = $"{new IPEndPoint(alias, addresses.AdvertisePort)}", DataPathAddr = $"{alias}" };
            }

            if (file.IsManager)
            {
                var manager = await place.Manager.OpenAsync(file, security, forceNewCluster: false, cancellationToken);
                await manager.Membership.JoinAsync(request.RemoteAddrs, cancellationToken);
            }

            await place.EnterAsync(file, security, request.RemoteAddrs, isJoining: true, Timeout.InfiniteTimeSpan, cancellationToken);
        }
        catch (Exception e)
        {
            LogFailed(e.Reason());
            await place.ForgetAsync();
            if (certificate is not null)
            {
                await Additions.AbandonJoinAsync(request.RemoteAddrs, certificate);
            }

            throw;
        }
    }

    [LoggerMessage(5011, LogLevel.Error, "Joining failed: {Reason}")]
    private partial void LogFailed(string reason);
}
