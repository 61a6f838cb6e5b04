namespace SwarmNet.Cluster.Tests.Streams;

internal enum Flow
{
    /// <summary>The command starts a process that prints the payload.</summary>
    Printed,

    /// <summary>The command starts a process that stores its input, and prints it too.</summary>
    Echoed,

    /// <summary>The command attaches to a task, which prints the payload once it has.</summary>
    Attached,

    /// <summary>The command follows the log of a task that prints the payload.</summary>
    Followed,

    /// <summary>The command prints the payload from a log.</summary>
    Logged,

    /// <summary>The command prints a tar archive.</summary>
    Download,

    /// <summary>The command reads a tar archive.</summary>
    Upload,
}

[Flags]
internal enum Needs
{
    Nothing = 0,
    DirectRoute = 1,
    Manager = 2,
    OurClient = 4,
    OwnEngine = 8,
}

/// <summary>
/// A command that carries a stream. In its line, BOX is a container that runs, SERVICE that container's service, TASK the case's own
/// container, SCRIPT the process's shell command, OPTIONS those of a new container, and ID the case's name.
/// </summary>
internal sealed record StreamCommand(string Name, Flow Flow, string Line, Needs Needs = Needs.Nothing)
{
    public const string WebSocket = "websocket";

    private const Needs OurManager = Needs.Manager | Needs.OurClient;

    public static StreamCommand[] All { get; } =
    [
        new("exec", Flow.Printed, "exec BOX SCRIPT"),
        new("exec-t", Flow.Printed, "exec -t BOX SCRIPT"),
        new("exec-i", Flow.Echoed, "exec -i BOX SCRIPT"),
        new("service-exec", Flow.Printed, "service exec SERVICE SCRIPT", OurManager),
        new("project-exec", Flow.Echoed, "project exec -T box SCRIPT", OurManager | Needs.OwnEngine),
        new("run", Flow.Printed, "run OPTIONS IMAGE SCRIPT", Needs.DirectRoute),
        new("run-t", Flow.Printed, "run -t OPTIONS IMAGE SCRIPT", Needs.DirectRoute),
        new("run-i", Flow.Echoed, "run -i OPTIONS IMAGE SCRIPT", Needs.DirectRoute),
        new("start-a", Flow.Printed, "start -a ID", Needs.DirectRoute),
        new("project-run", Flow.Printed, "project run --rm -T box SCRIPT", OurManager | Needs.OwnEngine),
        new("project-run-i", Flow.Echoed, "project run --rm -T box SCRIPT", OurManager | Needs.OwnEngine),
        new("service-run", Flow.Printed, "service run --quiet SERVICE -- SCRIPT", OurManager),
        new("service-run-i", Flow.Echoed, "service run --quiet -i SERVICE -- SCRIPT", OurManager),
        new("attach", Flow.Attached, "attach --no-stdin TASK"),
        new(WebSocket, Flow.Attached, "", Needs.DirectRoute | Needs.OurClient),
        new("logs-f", Flow.Followed, "logs -f TASK"),
        new("logs", Flow.Logged, "logs BOX"),
        new("service-logs", Flow.Logged, "service logs --raw SERVICE", Needs.Manager),
        new("cp-out", Flow.Download, "cp BOX:/bin/busybox -"),
        new("export", Flow.Download, "export BOX"),
        new("save", Flow.Download, "save IMAGE", Needs.DirectRoute),
        new("volume-export", Flow.Download, "volume export --node HOME stored-HOME", OurManager | Needs.OwnEngine),
        new("cp-in", Flow.Upload, "cp - BOX:/work"),
        new("import", Flow.Upload, "import - localhost/ID", Needs.DirectRoute),
        new("load", Flow.Upload, "load", Needs.DirectRoute),
        new("volume-import", Flow.Upload, "volume import --node HOME ID", OurManager | Needs.OwnEngine),
    ];

    public bool Fits(Route route, string client) =>
        (route.IsDirect || !Needs.HasFlag(Needs.DirectRoute))
        && (route.ReachesManager || !Needs.HasFlag(Needs.Manager))
        && (client == "swarm" || !Needs.HasFlag(Needs.OurClient))
        && (route.Engine == "own" || !Needs.HasFlag(Needs.OwnEngine));
}
