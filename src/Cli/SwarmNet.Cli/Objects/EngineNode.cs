using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.WireGuard;

namespace SwarmNet.Cli.Objects;

/// <summary>A node, with the members that SwarmNet adds.</summary>
internal sealed class EngineNode : NodeListResponse, IKeepsAnswer
{
    /// <summary>As the engine wrote it, because <c>--pretty</c> prints the nanoseconds.</summary>
    public new string CreatedAt { get; set; } = "";

    /// <summary>Null for a Docker Engine.</summary>
    public Release? SwarmNet { get; set; }

    /// <summary>Only an inspected node of a swarm with WireGuard has it.</summary>
    public Tunnels? WireGuard { get; set; }

    [JsonIgnore]
    public Json Answer { get; set; } = Json.Absent;

    internal sealed record Release(string Version, uint FeatureLevel, bool OwnEngine, string Conditions, string FloatingAddresses);

    internal sealed record Tunnels(string PublicKey, string Addr, bool BehindNAT, bool Relay, List<WireGuardPath> Paths, string Error);
}
