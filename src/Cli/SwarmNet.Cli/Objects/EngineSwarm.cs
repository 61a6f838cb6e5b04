using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Objects;

/// <summary>The answer to <c>GET /swarm</c>.</summary>
internal sealed class EngineSwarm : ClusterInfo, IKeepsAnswer
{
    /// <summary>Null unless the caller is an admin.</summary>
    public JoinTokens? JoinTokens { get; set; }

    [JsonIgnore]
    public Json Answer { get; set; } = Json.Absent;
}
