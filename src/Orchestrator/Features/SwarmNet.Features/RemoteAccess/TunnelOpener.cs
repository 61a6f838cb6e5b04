using System.Net.Sockets;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;

namespace SwarmNet.Features.RemoteAccess;

/// <summary>Calls back the managers that want this node's Engine API. Requests come with a session; the tunnels outlive it.</summary>
internal sealed partial class TunnelOpener(string socketPath, ILogger logger) : INodePart, ISessionFeature
{
    private const int MaxTunnels = 512;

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
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancellationToken);
            await using var api = new NetworkStream(socket);
            var certificate = options.Security.Certificate;
            var address = options.AddressOf(new Peer { Addr = request.ManagerAddr });
            using var channel = SwarmTls.Channel(address, SwarmRoles.Manager, certificate.Root, certificate);
            using var call = new Tunnel.TunnelClient(channel).Carry(cancellationToken: cancellationToken);
            await call.RequestStream.WriteAsync(new TunnelChunk { Id = request.Id }, cancellationToken);
            await TunnelPump.RunAsync(api, call.ResponseStream, call.RequestStream, cancellationToken);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // Whatever it was, the other tunnels go on.
            NotOpened(logger, request.ManagerAddr, failure.Reason());
        }
    }

    [LoggerMessage(7100, LogLevel.Warning, "The manager at {Address} asked for this node's API, and could not be called back: {Reason}")]
    private static partial void NotOpened(ILogger logger, string address, string reason);
}
