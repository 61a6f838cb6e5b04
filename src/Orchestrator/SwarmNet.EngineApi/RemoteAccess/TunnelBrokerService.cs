using System.Threading.Channels;
using Grpc.Core;
using SwarmNet.Manager;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Passes managers' requests for tunnels on to the nodes, for one term of leadership. The policy is decided here, where the store is never behind.</summary>
internal sealed class TunnelBrokerService(ClusterStore store, CancellationToken ended) : TunnelBroker.TunnelBrokerBase
{
    private const int MaxQueued = 4 * NodeTunnels.MaxPerNode;

    private readonly Lock _lock = new();

    // Also of nodes that do not listen yet, as all after an election.
    private readonly Dictionary<string, Channel<TunnelRequest>> _queues = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override async Task ListenTunnelRequests(ListenTunnelRequestsRequest request, IServerStreamWriter<TunnelRequest> responseStream, ServerCallContext context)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, ended);
        await foreach (var wanted in TakeOver(context.CallerNode()).ReadAllAsync(ending.Token))
        {
            await responseStream.SendAsync(wanted, ending.Token);
        }
    }

    /// <inheritdoc/>
    public override Task<RequestTunnelResponse> RequestTunnel(RequestTunnelRequest request, ServerCallContext context)
    {
        Request(context.CallerNode(), request);
        return Task.FromResult(new RequestTunnelResponse());
    }

    /// <summary>Asks the node to call that manager back. A refusal is an <see cref="RpcException"/>.</summary>
    public void Request(string managerId, RequestTunnelRequest request)
    {
        var view = store.View;

        // A demoted node still has its certificate.
        if (view.Nodes.Get(managerId) is not { Role: NodeRole.Manager, ManagerStatus.Addr: { Length: > 0 } address })
        {
            throw RpcError.Denied("only managers reach other nodes");
        }

        if (ReachPolicy.Refusal(view.Cluster?.Spec, request.Needs) is { } refusal)
        {
            throw RpcError.Denied(refusal);
        }

        if (Obstacle(view.Nodes.Get(request.NodeId)) is { } obstacle)
        {
            throw RpcError.Precondition(obstacle);
        }

        lock (_lock)
        {
            var queue = _queues.GetValueOrDefault(request.NodeId) ?? (_queues[request.NodeId] = NewQueue());
            queue.Writer.TryWrite(new TunnelRequest { Id = request.Id, ManagerAddr = address });
        }
    }

    private static string? Obstacle(Node? node) => node switch
    {
        null => "it is not in this swarm",
        { Status.State: NodeState.Down } => "it is down",
        { Description: null } => "it has not finished joining",
        { Description.OpensTunnels: false } => "it runs Docker Engine or an earlier version, which managers cannot query: use its own socket",
        _ => null,
    };

    private static Channel<TunnelRequest> NewQueue() => Channel.CreateBounded<TunnelRequest>(new BoundedChannelOptions(MaxQueued) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <summary>A new queue with what waits in the old one, whose listener may be on a connection that is dead and not yet known to be.</summary>
    private ChannelReader<TunnelRequest> TakeOver(string nodeId)
    {
        var queue = NewQueue();
        lock (_lock)
        {
            if (_queues.TryGetValue(nodeId, out var old))
            {
                old.Writer.Complete();
                while (old.Reader.TryRead(out var waiting))
                {
                    queue.Writer.TryWrite(waiting);
                }
            }

            _queues[nodeId] = queue;
        }

        return queue.Reader;
    }
}
