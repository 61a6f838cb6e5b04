using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi;

/// <summary>What an answer is about, when features are asked what they add to it.</summary>
internal abstract record ApiTopic
{
    /// <summary>A request has changed a service or a network.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Earlier">The store before the change.</param>
    /// <param name="Later">The store after it.</param>
    /// <param name="Before">The object as it was; null for a new one.</param>
    /// <param name="After">The object as it is; null for a removed one.</param>
    public sealed record Change(ApiRequest Request, StoreView Earlier, StoreView Later, IMessage? Before, IMessage? After) : ApiTopic
    {
        /// <summary>The specification in the request, if it has a whole one. A rollback stores another.</summary>
        public IMessage? Requested { get; init; }
    }

    /// <summary>The section <c>SwarmNet</c> of a node.</summary>
    public sealed record NodeSection(Node Node) : ApiTopic;

    /// <summary>The section <c>ServiceStatus</c> of a service.</summary>
    public sealed record StatusSection(StoreView View, Service Service, ServiceTaskCounts Counts) : ApiTopic;

    /// <summary>The section <c>Swarm</c> of <c>GET /info</c>. The manager is null on other nodes.</summary>
    public sealed record SwarmSection(SwarmNodeStatus Status, ClusterAccess? Manager) : ApiTopic;

    /// <summary>One of this node's volumes. Only the bytes count, which are added to its size.</summary>
    public sealed record LocalVolume(string Name) : ApiTopic;

    /// <summary>This node's build cache.</summary>
    public sealed record BuildCache : ApiTopic;
}
