using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>What commands other than <c>info</c> read of <c>GET /info</c>.</summary>
internal sealed record EngineInfo(string ID, string Name, string Architecture, string DockerRootDir, Info Swarm);
