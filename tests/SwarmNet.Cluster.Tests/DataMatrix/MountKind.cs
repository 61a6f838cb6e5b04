namespace SwarmNet.Cluster.Tests.DataMatrix;

/// <summary>A way in which a service keeps files in <c>/data</c>.</summary>
/// <param name="Name">A part of the service's name.</param>
/// <param name="Row">Its row in the manual's table.</param>
/// <param name="Mount">As <c>--mount</c> takes it, without the target. NAME is the service, and FOLDER a folder of its own.</param>
internal sealed record MountKind(string Name, string Row, string? Mount)
{
    private const string Volume = "A volume with data";
    private const string Bind = "A writable bind mount, or a volume with `o=bind`";

    public static MountKind Named { get; } = new("named", Volume, "type=volume,source=NAME");

    public static MountKind Shared { get; } = Named with { Name = "shared", HasReader = true };

    public static MountKind OfImage { get; } = new("image", Volume, null) { Image = "localhost/declares" };

    public static MountKind Bound { get; } = new("bind", Bind, "type=bind,source=FOLDER");

    public static MountKind[] All { get; } =
    [
        Named, Shared, OfImage, Bound,
        new("slots", Volume, "type=volume,source=NAME-{{.Task.Slot}}") { Replicas = 2 },
        new("anonymous", Volume, "type=volume"),
        new("device", Bind, "type=volume,source=NAME,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=FOLDER"),
        new("memory", "`tmpfs`", "type=tmpfs"),
    ];

    public string Image { get; init; } = "localhost/plain";

    public int Replicas { get; init; } = 1;

    /// <summary>Whether a second service reads the volume.</summary>
    public bool HasReader { get; init; }

    public string Program { get; init; } = "trap exit TERM; sleep 1d & wait";

    /// <summary>Stores <c>$1</c>. A lab's hosts see the same folders, so each writes to a bound one under its own name.</summary>
    public string Write { get; init; } = "echo $1 >/data/value$HOST";

    public string Read { get; init; } = "cat /data/value$HOST 2>/dev/null || true";

    public bool IsOfHost => Row == Bind;
}
