using Microsoft.AspNetCore.Http;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.Ca;
using SwarmNet.Manager;
using SwarmNet.Manager.NewNodes;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi;

/// <summary>This node's place in a swarm: what the API routes under /swarm and /info act on (moby <c>daemon/cluster</c>).</summary>
public interface ISwarmNode
{
    /// <summary>Where this node stands now.</summary>
    SwarmNodeStatus Status { get; }

    /// <summary>The manager running on this node; null on a worker, outside a swarm, and while starting.</summary>
    SwarmManager? Manager { get; }

    /// <summary>Completes when <see cref="Manager"/> may have changed since this was read. By default that is after 200 ms.</summary>
    Task ManagerChanged => Task.Delay(200);

    /// <summary>Answers requests that another manager passes on to this node's manager, which leads; set by the API server.</summary>
    RequestDelegate? ForwardedApi { get; set; }

    /// <summary>Starts a new swarm with this node as its manager; the node id. Throws <see cref="ApiException"/>.</summary>
    Task<string> InitAsync(SwarmInit request, CancellationToken cancellationToken);

    /// <summary>Joins an existing swarm; returns when the node has its first session and the result of its overlay check. Throws <see cref="ApiException"/>.</summary>
    Task JoinAsync(SwarmJoin request, CancellationToken cancellationToken);

    /// <summary>Leaves the swarm: stops its tasks, forgets its state. Throws <see cref="ApiException"/>.</summary>
    Task LeaveAsync(bool force, CancellationToken cancellationToken);

    /// <summary>Starts the manager of this node, which is <see cref="LocalNodeState.Locked"/>. Throws <see cref="ApiException"/>: 401 for a wrong key.</summary>
    Task UnlockAsync(UnlockKey key, CancellationToken cancellationToken);

    /// <summary>The features' parts on this node; none outside a swarm.</summary>
    internal IReadOnlyList<INodePart> Parts => [];

    /// <summary>The tunnel below this node's network; null outside a swarm, or in a daemon without one.</summary>
    internal IUnderlay? Underlay => null;

    /// <summary>This node's current certificate; null outside a swarm.</summary>
    NodeCertificate? Certificate => null;

    /// <summary>Whether this node's overlay networks use the fast path; null outside a swarm.</summary>
    FastPathStatus? FastPath => null;

    /// <summary>What has failed in the check at this node's join and is not cured yet; empty for nothing.</summary>
    string Admission => "";

    /// <summary>How this node's manager tries new nodes while it leads; set by the API server.</summary>
    AdmissionTrial? Trial { get; set; }

    /// <summary>Compares this node's network with its kernel, and puts differences right when asked to. Throws <see cref="ApiException"/> outside a swarm.</summary>
    Task<NetworkReport> ExamineNetworkAsync(bool repair, CancellationToken cancellationToken);

    /// <summary>This node's share of the traffic map. Throws <see cref="ApiException"/> outside a swarm.</summary>
    Task<NodeTraffic> ReadTrafficAsync(CancellationToken cancellationToken);

    /// <summary>The swarm's networks that this node uses now: all that a worker knows of them. None outside a swarm.</summary>
    Task<IReadOnlyList<NetworkInUse>> ListNetworksInUseAsync(CancellationToken cancellationToken);
}

/// <summary>Values of <c>LocalNodeState</c>, as the API spells them in lower case.</summary>
public enum LocalNodeState
{
    /// <summary>Not part of a swarm.</summary>
    Inactive,

    /// <summary>Joining.</summary>
    Pending,

    /// <summary>Part of a swarm.</summary>
    Active,

    /// <summary>Stopped by an error.</summary>
    Error,

    /// <summary>Waits for the unlock key.</summary>
    Locked,
}

/// <summary>This node's place in a swarm.</summary>
/// <param name="State">Local state.</param>
/// <param name="NodeId">Node id, empty outside a swarm.</param>
/// <param name="NodeAddr">Advertised IP address, empty outside a swarm.</param>
/// <param name="Error">
/// Why the state is <see cref="LocalNodeState.Error"/>; on an active node, what cuts it off from the swarm (no leader, an expired certificate); else empty.
/// </param>
/// <param name="RemoteManagers">Known managers.</param>
public sealed record SwarmNodeStatus(
    LocalNodeState State, string NodeId, string NodeAddr, string Error, IReadOnlyList<Peer> RemoteManagers);

/// <summary>Body of POST /swarm/init, with the specification already converted.</summary>
public sealed record SwarmInit(
    string ListenAddr,
    string AdvertiseAddr,
    string DataPathAddr,
    uint DataPathPort,
    bool ForceNewCluster,
    bool AutoLockManagers,
    NodeAvailability Availability,
    IReadOnlyList<string> DefaultAddrPool,
    uint SubnetSize,
    ClusterSpec Spec);

/// <summary>Body of POST /swarm/join.</summary>
public sealed record SwarmJoin(
    string ListenAddr,
    string AdvertiseAddr,
    string DataPathAddr,
    IReadOnlyList<string> RemoteAddrs,
    string JoinToken,
    NodeAvailability Availability);
