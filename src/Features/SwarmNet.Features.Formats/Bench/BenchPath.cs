namespace SwarmNet.Features.Bench;

/// <summary>A way that traffic takes.</summary>
/// <param name="Name">In flags and reports.</param>
/// <param name="Baseline">The path that it is compared with, or empty.</param>
/// <param name="Description">For the report.</param>
/// <param name="From">The role of the task that sends; empty for the client's host.</param>
/// <param name="To">The role of the task that receives; empty for a host.</param>
/// <param name="IsLocal">Whether it stays on the client's node.</param>
internal sealed record BenchPath(string Name, string Baseline, string Description, string From, string To, bool IsLocal = false)
{
    public const string Client = "client";
    public const string Server = "server";
    public const string Neighbor = "neighbor";
    public const string Published = "published";
    public const string EncryptedClient = "encrypted-client";
    public const string EncryptedServer = "encrypted-server";

    public static BenchPath Host { get; } = new("host", "", "host to host, on the hosts' own network", "", "");

    public static BenchPath Overlay { get; } = new("task", "host", "task to task, on an overlay network", Client, Server);

    public static BenchPath Vip { get; } = new("vip", "host", "task to a service's VIP", Client, Server);

    public static BenchPath Mesh { get; } = new("mesh", "host", "host to a published port on the task's node", "", Published);

    public static BenchPath Encrypted { get; } =
        new("encrypted", "host", "task to task, on an encrypted overlay network", EncryptedClient, EncryptedServer);

    public static BenchPath Loopback { get; } = new("loopback", "", "within the client's host", "", "", IsLocal: true);

    public static BenchPath SameHost { get; } =
        new("same-host", "loopback", "task to task on the client's node", Client, Neighbor, IsLocal: true);

    public static BenchPath Dns { get; } = new("dns", "", "a task asks its resolver for a service", Client, "", IsLocal: true);

    public static IReadOnlyList<BenchPath> All { get; } = [Host, Overlay, Vip, Mesh, Encrypted, Loopback, SameHost, Dns];
}
