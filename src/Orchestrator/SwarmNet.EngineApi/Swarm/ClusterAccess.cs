using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>The part of a manager that the routes need: reads of the store, validated writes.</summary>
/// <param name="Store">The replicated store.</param>
/// <param name="Control">Validated writes.</param>
/// <param name="NodeId">This node.</param>
internal sealed record ClusterAccess(ClusterStore Store, ControlApi Control, string NodeId)
{
    /// <summary>The store now.</summary>
    public StoreView View => Store.View;

    /// <summary>The way to other nodes; null while the manager's port is not open.</summary>
    public NodeTunnels? Tunnels { get; init; }

    /// <summary>The manager of this node. Throws the 503 that tells why there is none.</summary>
    public static ClusterAccess Of(ISwarmNode node) => node.Manager is { } manager
        ? new ClusterAccess(manager.Store, manager.Control, manager.NodeId) { Tunnels = manager.Endpoint?.Items.Get<NodeTunnels>() }
        : throw new ApiException(503, Refusal(node.Status));

    /// <summary>Null instead of the 503.</summary>
    public static ClusterAccess? Find(Func<ClusterAccess> cluster)
    {
        try
        {
            return cluster();
        }
        catch (ApiException)
        {
            return null;
        }
    }

    /// <summary>The writes that the caller of a request may make.</summary>
    public ControlApi ControlFor(ApiRequest request) => request.Caller.Admission is { } admission ? new ControlApi(Store) { Admission = admission } : Control;

    private static string Refusal(SwarmNodeStatus status) => status.State switch
    {
        LocalNodeState.Locked => SwarmTexts.Locked,
        LocalNodeState.Active => SwarmTexts.Worker,
        LocalNodeState.Pending => SwarmTexts.Starting,
        LocalNodeState.Error => SwarmTexts.NotResumed(status.Error),
        _ => SwarmTexts.NoSwarm,
    };
}
