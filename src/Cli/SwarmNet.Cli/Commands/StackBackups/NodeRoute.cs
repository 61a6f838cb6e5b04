using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The paths of a node's own API. The manager that gets the command needs no tunnel to itself.</summary>
internal sealed class NodeRoute(EngineClient client)
{
    public string OwnId => field ??= client.Get<EngineInfo>("/info").Swarm.NodeID;

    public string Of(string nodeId, string path) => nodeId == OwnId ? path : $"/swarmnet/nodes/{Query.Escape(nodeId)}/api{path}";

    public string OfVolume(string nodeId, string volume, string part) => Of(nodeId, $"/swarmnet/volumes/{Query.Escape(volume)}/{part}");
}
