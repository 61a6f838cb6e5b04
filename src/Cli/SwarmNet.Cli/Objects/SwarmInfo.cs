using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>The member <c>Swarm</c> of <c>GET /info</c>, with the texts that SwarmNet's features add.</summary>
internal sealed class SwarmInfo : Info
{
    public string Admission { get; set; } = "";

    public string FormerManagers { get; set; } = "";

    public string WireGuard { get; set; } = "";

    public string FastPath { get; set; } = "";

    public string FastPathTraffic { get; set; } = "";
}
