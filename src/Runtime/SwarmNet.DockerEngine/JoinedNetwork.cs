using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine;

/// <summary>What the engine cannot tell of a container's network, as it is not the engine's: kept beside the container's other files.</summary>
/// <param name="Endpoints">The networks that it is on.</param>
/// <param name="Ports">Its ports that are published on this host.</param>
/// <param name="GatewayInterface">See <see cref="Sandbox.GatewayInterface"/>.</param>
internal sealed record JoinedNetwork(IReadOnlyList<ContainerEndpoint> Endpoints, IReadOnlyList<PortBinding> Ports, string? GatewayInterface = null);
