using System.Net;

namespace SwarmNet.Agent.Network;

/// <summary>A network of the swarm as one node has it.</summary>
/// <param name="Network">How a manager described it.</param>
/// <param name="Containers">The node's own containers in it.</param>
/// <param name="Nodes">Data-path addresses of the nodes that have endpoints in it, the node's own first.</param>
/// <param name="Services">What serves in it on all nodes, each with the data-path address of its node.</param>
public sealed record NetworkInUse(
    Protocol.Network Network,
    IReadOnlyList<ContainerInNetwork> Containers,
    IReadOnlyList<IPAddress> Nodes,
    IReadOnlyList<(NetworkEndpoint Endpoint, IPAddress Node)> Services);

/// <summary>A container's interface in a network.</summary>
/// <param name="ContainerId">The container.</param>
/// <param name="Name">The task's full name.</param>
/// <param name="EndpointId">64 hexadecimal digits.</param>
/// <param name="MacAddress">Six bytes with colons.</param>
/// <param name="Address">IPv4 address with prefix length.</param>
/// <param name="Address6">IPv6 address with prefix length; empty = none.</param>
public sealed record ContainerInNetwork(string ContainerId, string Name, string EndpointId, string MacAddress, string Address, string Address6);
