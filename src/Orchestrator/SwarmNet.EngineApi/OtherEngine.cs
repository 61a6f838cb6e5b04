using SwarmNet.DockerEngine;

namespace SwarmNet.EngineApi;

/// <summary>An engine on the same host that has its containers, images, volumes and local networks: what is asked about these is passed on to it.</summary>
/// <param name="SocketPath">Where it answers.</param>
/// <param name="Version">Its version.</param>
/// <param name="ApiVersion">The newest version of the API that it speaks, for example <c>1.41</c>; clients are told no newer one.</param>
public sealed record OtherEngine(string SocketPath, string Version, string ApiVersion)
{
    /// <summary>What it has of ours, for which its own answers are completed; null for nothing.</summary>
    public DockerContainers? Containers { get; init; }
}
