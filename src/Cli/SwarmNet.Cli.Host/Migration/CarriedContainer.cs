using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Migration;

/// <summary>A standalone container of Docker that is created again in the daemon. The journal stores it.</summary>
/// <param name="Name">Its name in both engines.</param>
/// <param name="DockerId">The ID of the original.</param>
/// <param name="DockerImage">The ID of its image in Docker.</param>
/// <param name="Request">The body of <c>POST /containers/create</c>. An image without a name still has Docker's ID there.</param>
/// <param name="Networks">The bodies of <c>POST /networks/create</c> for its local networks.</param>
/// <param name="Bridges">The links of Docker's bridge networks among them.</param>
/// <param name="MustRun">False if it was failing and restarting under Docker too.</param>
/// <param name="Replaces">The ID of the stopped copy that an earlier migration has left under this name.</param>
internal sealed record CarriedContainer(
    string Name, string DockerId, string DockerImage, JsonObject Request, List<JsonObject> Networks, List<string> Bridges, bool MustRun,
    string? Replaces)
{
    /// <summary>Marks a copy with its original's ID. A label would be seen by the proxies and tools that select containers.</summary>
    public const string Annotation = "swarmnet/migrated-from";

    /// <summary>The ID of the original; empty for a container that is no copy.</summary>
    public static string OriginOf(ContainerDetails? container) => (container?.HostConfig.Annotations).ValueOf(Annotation);

    public bool UsesImageById() => (string?)Request["Image"] == DockerImage;

    /// <summary>The ports of the host that it asks for, such as <c>80/tcp</c>.</summary>
    public IEnumerable<string> PublishedPorts() =>
        from port in Request["HostConfig"]?["PortBindings"] as JsonObject ?? []
        from binding in port.Value as JsonArray ?? []
        select $"{binding?["HostPort"]}/{port.Key.Split('/').ElementAtOrDefault(1) ?? "tcp"}";
}
