using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using SwarmNet.Ca;
using SwarmNet.Manager;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>This manager's connections to the Engine API of other nodes. Opening one needs a leader; one that is open needs its two ends only.</summary>
public sealed class NodeTunnels : IDisposable
{
    /// <summary>Most tunnels of one manager to one node, open or waited for.</summary>
    public const int MaxPerNode = 128;

    /// <summary>Most tunnels of one manager.</summary>
    public const int Max = 1024;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    // A request is lost if the node's session or the leader's term ends while it is under way.
    private static readonly TimeSpan s_repeat = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string NodeId, string Id), TunnelStream> _tunnels = [];
    private readonly ManagerEndpointOptions _options;
    private readonly Func<IPEndPoint> _ownPort;
    private readonly Func<TunnelBrokerService?> _ownBroker;
    private GrpcChannel? _channel;
    private NodeCertificate? _channelCertificate;
    private bool _isDisposed;

    internal NodeTunnels(ManagerEndpointOptions options, Func<IPEndPoint> ownPort, Func<TunnelBrokerService?> ownBroker) =>
        (_options, _ownPort, _ownBroker) = (options, ownPort, ownBroker);

    /// <summary>Has a node call back, within 10 s. The caller disposes the connection, and may close its half of the socket before.</summary>
    /// <exception cref="RpcException">PermissionDenied when the swarm allows less than <paramref name="needs"/>; else why the node ("it") is out of reach.</exception>
    public async Task<NetworkStream> OpenAsync(string nodeId, ReachLevel needs, CancellationToken cancellationToken)
    {
        var request = new RequestTunnelRequest { Id = Identifiers.New(), NodeId = nodeId, Needs = needs };
        var tunnel = Add((nodeId, request.Id));
        using var deadline = new CancellationTokenSource(s_patience, _options.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            while (!tunnel.Claimed.Task.IsCompleted)
            {
                ending.Token.ThrowIfCancellationRequested();
                await RequestAsync(request, ending.Token);
                await tunnel.Claimed.Task.WaitAsync(s_repeat, _options.Time, ending.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return tunnel;
        }
        catch
        {
            await tunnel.DisposeAsync();
            cancellationToken.ThrowIfCancellationRequested();
            if (deadline.IsCancellationRequested)
            {
                throw new RpcException(new Status(
                    StatusCode.DeadlineExceeded, $"it did not call back within {s_patience.TotalSeconds} s: its daemon must run, and reach this manager's port {_ownPort().Port}"));
            }

            throw;
        }
    }

    /// <summary>Cuts all tunnels.</summary>
    public void Dispose()
    {
        List<TunnelStream> open;
        lock (_lock)
        {
            _isDisposed = true;
            open = [.. _tunnels.Values];
        }

        _channel?.Dispose();
        open.ForEach(tunnel => tunnel.Dispose());
    }

    /// <summary>The tunnel that was asked of this node, once; null for any other.</summary>
    internal TunnelStream? Claim(string nodeId, string id)
    {
        lock (_lock)
        {
            return _tunnels.TryGetValue((nodeId, id), out var tunnel) && tunnel.Claimed.TrySetResult() ? tunnel : null;
        }
    }

    private async Task RequestAsync(RequestTunnelRequest request, CancellationToken cancellationToken)
    {
        if (_ownBroker() is { } broker)
        {
            broker.Request(_options.Certificate().Identity.NodeId, request);
        }
        else
        {
            await Broker().RequestTunnelAsync(request, cancellationToken: cancellationToken);
        }
    }

    private TunnelStream Add((string NodeId, string Id) key)
    {
        lock (_lock)
        {
            ThrowIfStopping();
            if (_tunnels.Count >= Max || _tunnels.Keys.Count(other => other.NodeId == key.NodeId) >= MaxPerNode)
            {
                throw new RpcException(new Status(
                    StatusCode.ResourceExhausted, $"a manager carries at most {MaxPerNode} requests to one node and {Max} in all: end some terminals or followed logs"));
            }

            var tunnel = _tunnels[key] = TunnelStream.Create();
            tunnel.Closed.Register(() =>
            {
                lock (_lock)
                {
                    _tunnels.Remove(key);
                }
            });
            return tunnel;
        }
    }

    /// <summary>By this manager's own port, which finds the leader, or waits for one, as for any node's call.</summary>
    private TunnelBroker.TunnelBrokerClient Broker()
    {
        lock (_lock)
        {
            ThrowIfStopping();
            var certificate = _options.Certificate();
            if (!ReferenceEquals(certificate, _channelCertificate))
            {
                var port = _ownPort();
                var isAny = port.Address.Equals(IPAddress.Any) || port.Address.Equals(IPAddress.IPv6Any);
                var address = isAny ? new IPEndPoint(IPAddress.Loopback, port.Port) : port;
                _channel?.Dispose();
                _channel = SwarmTls.Channel(address.ToString(), SwarmRoles.Manager, certificate.Root, certificate);
                _channelCertificate = certificate;
            }

            return new TunnelBroker.TunnelBrokerClient(_channel);
        }
    }

    private void ThrowIfStopping()
    {
        if (_isDisposed)
        {
            throw RpcError.Unavailable("this manager is stopping");
        }
    }
}
