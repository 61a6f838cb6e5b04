using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>A node, with the members that SwarmNet adds.</summary>
internal sealed class EngineNode : NodeListResponse
{
    /// <summary>As the engine wrote it, because <c>--pretty</c> prints the nanoseconds.</summary>
    public new string CreatedAt { get; set; } = "";

    /// <summary>Null for a Docker Engine.</summary>
    public Release? SwarmNet { get; set; }

    internal sealed record Release(string Version, uint FeatureLevel, bool OwnEngine, string Conditions, string FloatingAddresses);
}
