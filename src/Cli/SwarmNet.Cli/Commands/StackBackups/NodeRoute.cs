using SwarmNet.Cli.Client;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The paths of a node's own API. The manager that gets the command needs no tunnel to itself.</summary>
internal sealed class NodeRoute(EngineClient client)
{
    public string OwnId => field ??= client.Get<EngineInfo>("/info").Swarm.NodeID;

    public string Of(string nodeId, string path) => nodeId == OwnId ? path : ClusterCalls.AtNode(nodeId, path);

    public CallOptions To(string nodeId) => new(nodeId == OwnId ? null : nodeId);
}
