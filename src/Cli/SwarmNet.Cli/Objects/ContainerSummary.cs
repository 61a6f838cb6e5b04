using Docker.DotNet.Models;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Objects;

/// <summary>
/// An entry of a list of containers. <c>Created</c> is in Unix seconds. Only a list of the whole swarm has <c>NodeID</c> and <c>Node</c>.
/// </summary>
internal sealed record ContainerSummary(
    string Id,
    List<string> Names,
    string Image,
    string ImageID,
    string Command,
    long Created,
    string State,
    string Status,
    long SizeRw,
    long SizeRootFs,
    IDictionary<string, string> Labels,
    List<PortSummary> Ports,
    List<MountPoint> Mounts,
    NetworkSettings NetworkSettings,
    string NodeID,
    string Node) : IFromAnyNode, IOfNode;
