using SwarmNet.Engine.Containers.Receivers;

namespace SwarmNet.Engine.Containers;

/// <summary>A container at a moment: a snapshot.</summary>
public sealed record ContainerRecord
{
    /// <summary>64 hexadecimal digits.</summary>
    public required string Id { get; init; }

    /// <summary>What it was made from.</summary>
    public required ContainerConfig Config { get; init; }

    /// <summary>Name without a slash.</summary>
    public string Name => Config.Name;

    /// <summary>The image as it was asked for.</summary>
    public string Image => Config.Spec.Image;

    /// <summary>The image's id, <c>sha256:…</c>.</summary>
    public string ImageId { get; init; } = "";

    /// <summary>The process's arguments, the program first.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>What its configuration and its image say of its environment: <c>NAME=value</c>, or <c>NAME</c> for a variable that it shall not have.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    /// <summary>Ports that it listens on, <c>80/tcp</c>, its image's among them.</summary>
    public IReadOnlyList<string> ExposedPorts { get; init; } = [];

    /// <summary>Host name inside.</summary>
    public string Hostname { get; init; } = "";

    /// <summary>Working folder.</summary>
    public string WorkingFolder { get; init; } = "";

    /// <summary>The user as named by the configuration or image.</summary>
    public string User { get; init; } = "";

    /// <summary>Labels, the image's among them.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>When it was made.</summary>
    public DateTimeOffset Created { get; init; }

    /// <summary>When it was last started; null before.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>When it last ended; null before, and while it runs.</summary>
    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>When it had last ended before its latest start; null if that was its first.</summary>
    public DateTimeOffset? PreviousFinishedAt { get; init; }

    /// <summary>Where it is in its life.</summary>
    public required ContainerState State { get; init; }

    /// <summary>True when its first process is there, paused or not.</summary>
    public bool IsRunning => State is ContainerState.Running or ContainerState.Paused;

    /// <summary>Process id on the host; 0 when it does not run.</summary>
    public int Pid { get; init; }

    /// <summary>Exit code; meaningful once exited.</summary>
    public int ExitCode { get; init; }

    /// <summary>Why it did not start, else empty.</summary>
    public string Error { get; init; } = "";

    /// <summary>The kernel ended one of its processes for want of memory.</summary>
    public bool IsOutOfMemory { get; init; }

    /// <summary>With <see cref="IsOutOfMemory"/>: its own limit was not the cause.</summary>
    internal bool WasBelowMemoryLimit { get; init; }

    /// <summary>How many of its processes the kernel has killed for memory since its last start; 0 if its engine does not count.</summary>
    internal long OomKills { get; init; }

    /// <summary>How often its restart policy has started it since somebody did.</summary>
    public int Restarts { get; init; }

    /// <summary><c>starting</c>, <c>healthy</c> or <c>unhealthy</c>, which it also is once stopped; empty without a health check.</summary>
    public string Health { get; init; } = "";

    /// <summary>The last runs of its health check.</summary>
    public IReadOnlyList<HealthProbe> HealthProbes { get; init; } = [];

    /// <summary>Health checks that failed in a row.</summary>
    public int HealthFailures { get; init; }

    /// <summary>What it has mounted beside what every container has.</summary>
    public IReadOnlyList<MountPoint> MountPoints { get; init; } = [];

    /// <summary>Its ends of networks.</summary>
    public IReadOnlyList<ContainerEndpoint> Endpoints { get; init; } = [];

    /// <summary>See <see cref="Sandbox.GatewayInterface"/>.</summary>
    public string GatewayInterface { get; init; } = "";

    /// <summary>Path of its network namespace while it runs; empty on the host's network.</summary>
    public string NetworkNamespace { get; init; } = "";

    /// <summary>Ports that are published on the host now.</summary>
    public IReadOnlyList<PortBinding> Ports { get; init; } = [];

    /// <summary>Folder of the files that it has changed, in overlayfs's form; empty where there is none.</summary>
    public string ChangesFolder { get; init; } = "";

    /// <summary>What its log options keep with each line: labels, variables and tag.</summary>
    public IReadOnlyDictionary<string, string> LogAttributes => LogSource.AttributesOf(this);

    /// <summary>Folder of its log files; empty when its log driver keeps none.</summary>
    public string LogFolder { get; init; } = "";
}
