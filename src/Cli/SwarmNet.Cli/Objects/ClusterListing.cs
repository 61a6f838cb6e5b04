using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Objects;

/// <summary>A list of the whole swarm: the entries of all nodes that have answered, and the nodes that have not.</summary>
internal sealed record ClusterListing<T>(List<T> Items, List<MissingNode> Missing) : IFromAnyNode;
