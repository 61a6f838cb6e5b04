using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Objects;

/// <summary>
/// An entry of a list of images. <c>Created</c> is in Unix seconds. Only a list of the whole swarm has <c>NodeID</c> and <c>Node</c>.
/// </summary>
internal sealed record ImageSummary(
    string Id,
    List<string> RepoTags,
    List<string> RepoDigests,
    long Created,
    long Size,
    long SharedSize,
    long Containers,
    IDictionary<string, string> Labels,
    string NodeID,
    string Node) : IImage, IFromAnyNode, IOfNode;
