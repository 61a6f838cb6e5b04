using System.Text.Json.Serialization;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// What is stored of a container: <c>container.json</c> in its folder. Lists and texts that files of earlier versions lack come as null out of them, whatever
/// initial value they have here: what is added has its default in its getter.
/// </summary>
internal sealed record ContainerFile
{
    public required string Id { get; init; }

    public required ContainerConfig Config { get; init; }

    public required string ImageId { get; init; }

    public required DateTimeOffset Created { get; init; }

    public IReadOnlyList<string> Command { get; init; } = [];

    public IReadOnlyList<string> Environment { get; init; } = [];

    public IReadOnlyList<string> ExposedPorts { get => field ?? []; init; }

    /// <summary>The variables that links have ever put into its bundle. Each start removes them, and adds those that still apply.</summary>
    public IReadOnlyList<string> LinkVariableNames { get => field ?? []; init; }

    /// <summary>The OCI runtime that it keeps for life; null for the built-in choice.</summary>
    public string? RuntimePath { get; init; }

    public string Hostname { get; init; } = "";

    public string WorkingFolder { get; init; } = "";

    public string User { get; init; } = "";

    /// <summary>Labels, the image's among them.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Layer folders for overlayfs, highest first, separated by colons.</summary>
    public string Lower { get; init; } = "";

    /// <summary>Parts of volumes that the shim binds before the start: for each its folder in the container's, the volume's folder, the path in that.</summary>
    public IReadOnlyList<string> Subpaths { get; init; } = [];

    public IReadOnlyList<MountPoint> MountPoints { get; init; } = [];

    /// <summary>Path of the network namespace; empty for the host's.</summary>
    public string NetworkNamespace { get; init; } = "";

    /// <summary>See <see cref="Sandbox.GatewayInterface"/>.</summary>
    public string GatewayInterface { get; init; } = "";

    public IReadOnlyList<ContainerEndpoint> Endpoints { get; init; } = [];

    /// <summary>It may have interfaces that <see cref="Endpoints"/> does not tell of yet.</summary>
    public bool IsChangingNetworks { get; init; }

    public IReadOnlyList<PortBinding> Ports { get; init; } = [];

    /// <summary>The container's cgroup in every hierarchy.</summary>
    public required string Cgroup { get; init; }

    /// <summary>Number of the signal that asks it to end.</summary>
    public int StopSignal { get; init; }

    /// <summary>Boot in which it was started: process ids of another boot mean nothing.</summary>
    public string BootId { get; init; } = "";

    public DateTimeOffset? StartedAt { get; init; }

    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>When the run before the latest start began; null if there was none.</summary>
    public DateTimeOffset? PreviousStartedAt { get; init; }

    /// <summary>When that run ended.</summary>
    public DateTimeOffset? PreviousFinishedAt { get; init; }

    /// <summary>The runtime refused the latest start of this standalone container, so the previous run is still its last.</summary>
    public bool IsStartRefused { get; init; }

    /// <summary>When its program last began; null if it never has.</summary>
    [JsonIgnore]
    public DateTimeOffset? RanAt => IsStartRefused ? PreviousStartedAt : StartedAt;

    /// <summary>When its program last ended; null if it never has, or runs.</summary>
    [JsonIgnore]
    public DateTimeOffset? EndedAt => IsStartRefused ? PreviousFinishedAt : FinishedAt;

    public int ExitCode { get; init; }

    public string Error { get; init; } = "";

    /// <summary>The kernel ended one of its processes for want of memory.</summary>
    public bool IsOutOfMemory { get; init; }

    /// <summary>With <see cref="IsOutOfMemory"/>: its own limit was not the cause.</summary>
    public bool WasBelowMemoryLimit { get; init; }

    /// <summary>How many of its processes the kernel has killed for memory since its last start.</summary>
    public long OomKills { get; init; }

    /// <summary>How often its policy has started it again after an exit, since a request or the engine's start did.</summary>
    public int Restarts { get; init; }

    /// <summary>How long its policy waited before the latest start; null if that start was requested.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? RestartDelay { get; init; }

    /// <summary>Somebody has stopped it: no policy starts it again before somebody else does.</summary>
    public bool IsStopped { get; init; }

    /// <summary>
    /// Its bundle, and its shim if it has one, are those of state format 1. That shim is a shell script which writes <c>io/pid</c> instead
    /// of <c>io/started</c>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsFromFormat1 { get; init; }
}

/// <summary>Serializers made at build time.</summary>
[JsonSerializable(typeof(ContainerFile))]
internal sealed partial class ContainerFileJson : JsonSerializerContext;
