using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Session;
using SwarmNet.Agent.Storage;
using SwarmNet.Agent.Tasks;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi;

/// <summary>The core of a node that is in a swarm.</summary>
internal sealed record RunningNode(
    HostAddresses Addresses,
    NodeNetwork Network,
    IUnderlay? Underlay,
    NodeGossip Gossip,
    ContainerExecutor Executor,
    TaskDatabase Database,
    Worker Worker,
    AgentSession Session,
    IReadOnlyList<INodePart> Parts);
