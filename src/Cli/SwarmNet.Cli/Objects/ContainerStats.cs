using Docker.DotNet.Models;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Objects;

internal sealed class ContainerStats : ContainerStatsResponse, IFromAnyNode, IOfNode
{
    public string Node { get; set; } = "";
}
