using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Threading.Channels;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Calls back the managers that want this node's Engine API. Requests come with a session; the tunnels outlive it.</summary>
internal sealed partial class TunnelOpener(string socketPath, ILogger logger) : INodePart, ISessionFeature
{
    private const int MaxTunnels = 512;

    private static readonly TimeSpan s_reuseTimeout = TimeSpan.FromSeconds(1);

    private readonly IdleChannels _idle = new();
    private readonly ConcurrentDictionary<string, bool> _carried = new(StringComparer.Ordinal);
    private readonly Channel<TunnelRequest> _requests = Channel.CreateBounded<TunnelRequest>(new BoundedChannelOptions(MaxTunnels) { FullMode = BoundedChannelFullMode.DropOldest });

    public void Describe(NodeDescription description) => description.OpensTunnels = true;

    /// <summary>Carries tunnels until cancelled.</summary>
    public async Task RunAsync(AgentSessionOptions options, CancellationToken cancellationToken)
    {
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = MaxTunnels, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(_requests.Reader.ReadAllAsync(cancellationToken), atOnce, (request, token) => CarryAsync(options, request, token))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Takes requests until the session ends.</summary>
    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        var broker = new TunnelBroker.TunnelBrokerClient(control);
        using var listening = broker.ListenTunnelRequests(new ListenTunnelRequestsRequest(), cancellationToken: cancellationToken);
        await foreach (var request in listening.ResponseStream.ReadAllAsync(cancellationToken))
        {
            _requests.Writer.TryWrite(request);
        }
    }

    private async ValueTask CarryAsync(AgentSessionOptions options, TunnelRequest request, CancellationToken cancellationToken)
    {
        // A manager repeats its request until the call arrives. A slow node must not call several times at once.
        if (!_carried.TryAdd(request.Id, true))
        {
            return;
        }

        try
        {
            var target = new Target(request.Id, options.AddressOf(new Peer { Addr = request.ManagerAddr }), options.Security.Certificate);
            var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var reusing = Task.CompletedTask;
            if (_idle.Take(target.Address, target.Certificate) is { } idle)
            {
                reusing = CallAsync(target, idle, answered, cancellationToken);
                Task decided = Task.WhenAny(answered.Task, reusing);
                await decided.WaitAsync(s_reuseTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            // An idle connection may have died unnoticed. If it is only slow, the manager accepts whichever call comes first.
            if (!answered.Task.IsCompleted)
            {
                var channel = SwarmTls.Channel(target.Address, SwarmRoles.Manager, target.Certificate.Root, target.Certificate);
                await CallAsync(target, channel, new TaskCompletionSource(), cancellationToken);
            }

            await reusing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // Whatever it was, the other tunnels go on.
            NotOpened(logger, request.ManagerAddr, failure.Reason());
        }
        finally
        {
            _carried.TryRemove(request.Id, out _);
        }
    }

    /// <summary>Takes over the channel. A connection carries one tunnel at a time, so that none holds up another.</summary>
    private async Task CallAsync(Target target, GrpcChannel channel, TaskCompletionSource answered, CancellationToken cancellationToken)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancellationToken);
            await using var api = new NetworkStream(socket);
            using var call = new Tunnel.TunnelClient(channel).Carry(cancellationToken: cancellationToken);
            await call.RequestStream.WriteAsync(new TunnelChunk { Id = target.TunnelId }, cancellationToken);

            // They come with the manager's first bytes, before which the API says nothing.
            await call.ResponseHeadersAsync;
            answered.SetResult();
            await TunnelPump.RunAsync(api, call.ResponseStream, call.RequestStream, cancellationToken);
        }
        catch
        {
            channel.Dispose();
            throw;
        }

        _ = _idle.KeepAsync(target.Address, target.Certificate, channel, cancellationToken);
    }

    [LoggerMessage(7100, LogLevel.Warning, "The manager at {Address} asked for this node's API, and could not be called back: {Reason}")]
    private static partial void NotOpened(ILogger logger, string address, string reason);

    private sealed record Target(string TunnelId, string Address, NodeCertificate Certificate);
}
