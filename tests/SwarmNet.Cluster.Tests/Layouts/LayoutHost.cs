namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>A host as <c>swarm lab status --format json</c> shows it.</summary>
internal sealed record LayoutHost(string Name, string Address, string AdvertiseAddr, string? DataPathAddr)
{
    /// <summary>The address flags of <c>swarm init</c> and <c>swarm join</c>.</summary>
    public string[] Flags =>
        ["--advertise-addr", AdvertiseAddr, .. DataPathAddr is null ? [] : (string[])["--data-path-addr", DataPathAddr]];
}
