using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Firewall;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi;

/// <summary>What the daemon gives to features for making their node parts.</summary>
internal sealed record NodeHost(string NodeId, IOwnedContainers Containers, NodeProblems Problems, ILoggerFactory Loggers)
{
    public required string DataRoot { get; init; }

    /// <summary>A folder that is removed when the node leaves the swarm.</summary>
    public required string SwarmState { get; init; }

    /// <summary>The API socket that serves only what managers may ask of a node.</summary>
    public required string TunnelSocket { get; init; }

    /// <summary>The daemon's setting of that name.</summary>
    public string? FloatingAddressCommand { get; init; }

    /// <summary>Null for a node without a host, as in a test.</summary>
    public HostFirewall? Firewall { get; init; }

    /// <summary>Null if a Docker Engine keeps the volumes.</summary>
    public VolumeStore? Volumes { get; init; }

    /// <summary>Null if a Docker Engine keeps the images.</summary>
    public ImageExchange? Images { get; init; }

    public SharedState Shared { get; } = new();
}
