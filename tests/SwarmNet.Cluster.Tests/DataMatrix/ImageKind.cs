namespace SwarmNet.Cluster.Tests.DataMatrix;

/// <summary>What an image does with its <c>VOLUME</c>. Both of its releases have their number in <c>/src/release</c>.</summary>
/// <param name="Name">A part of the service's name.</param>
/// <param name="Volume">The path that the image declares.</param>
/// <param name="Start">What it runs before it serves.</param>
internal sealed record ImageKind(string Name, string Volume, string Start)
{
    private const string WritesOnce = "[ -e /data/id ] || echo $HOSTNAME >/data/id";

    public static ImageKind[] All { get; } =
    [
        new("scratch", "/tmp", "echo $$ >/tmp/app.pid; echo session >/tmp/session"),
        new("lock", "/tmp", "[ ! -e /tmp/app.lock ]; : >/tmp/app.lock"),
        new("installer", "/html", "[ -e /html/release ] || busybox cp -r /src/. /html") { Served = "/html/release" },
        new("server", "/data", WritesOnce) { HasData = true },
        new("database", "/data", $"echo 15 >/data/PG_VERSION; {WritesOnce}") { HasData = true },
    ];

    public bool HasData { get; init; }

    /// <summary>The file with the release that it serves.</summary>
    public string Served { get; init; } = "/src/release";

    public string ImageOf(int release) => $"localhost/with{Volume.Replace('/', '-')}:{release}";
}
