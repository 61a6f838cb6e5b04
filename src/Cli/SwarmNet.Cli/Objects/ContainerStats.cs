using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

internal sealed class ContainerStats : ContainerStatsResponse, IFromAnyNode;
