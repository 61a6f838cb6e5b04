using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor;

/// <summary>What a node is, and how it runs tasks.</summary>
public sealed record ContainerExecutorOptions
{
    /// <summary>State of this boot: secrets. Where it is no tmpfs, one is mounted for them.</summary>
    public required string RunFolder { get; init; }

    /// <summary>Name of this node; the machine's when null.</summary>
    public string? Hostname { get; init; }

    /// <summary>Between leaving service discovery and the stop signal, for tasks that have networks, where not all nodes say that they have heard of it. Docker waits 2 s.</summary>
    public TimeSpan DrainDelay { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Where it logs.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Where images come from when their registry is away or refuses; null for nowhere. It returns the image's id.</summary>
    public Func<SwarmTask, CancellationToken, Task<string>>? ImageFallback { get; init; }

    /// <summary>
    /// Completes the configuration of a task's container before that is created. It may throw <see cref="TaskException"/>.
    /// </summary>
    internal Func<SwarmTask, ContainerConfig, CancellationToken, Task<ContainerConfig>>? BeforeCreate { get; init; }

    /// <summary>Whether creating a task's container would leave its named volumes as they are.</summary>
    internal Func<SwarmTask, bool> LeavesVolumesAlone { get; init; } =
        task => task.Spec.Container.Mounts.All(mount => mount is not { Type: Mount.Types.MountType.Volume, Source.Length: > 0 });

    /// <summary>Further lines of a task's <c>/etc/hosts</c> that name its addresses.</summary>
    internal Func<SwarmTask, IEnumerable<string>> OwnHosts { get; init; } = _ => [];

    /// <summary>Runs just before a task's container starts. It may throw <see cref="TaskException"/>.</summary>
    internal Func<SwarmTask, CancellationToken, Task>? BeforeStart { get; init; }

    /// <summary>Watches the anonymous volumes of a task that has started, if they belong to its slot.</summary>
    internal Func<SwarmTask, ContainerRecord, IVolumeWatch>? WatchVolumes { get; init; }

    /// <summary>Where it reports warnings for the managers; null for nowhere.</summary>
    public NodeProblems? Problems { get; init; }

    /// <summary>
    /// Takes the place of <see cref="DrainDelay"/>. It returns what went wrong, or an empty text, and throws only when cancelled.
    /// </summary>
    public Func<StoppingTask, CancellationToken, Task<string>>? BeforeSignal { get; init; }

    /// <summary>Gives the controller of a task that is not run as a container, and null for any other task.</summary>
    public Func<SwarmTask, ITaskController?>? OtherController { get; init; }

    /// <summary>Whether the managers can check this node's overlay network before it gets tasks.</summary>
    public bool AnswersProbes { get; init; }

    /// <summary>What this node reports as engine version.</summary>
    public string EngineVersion { get; init; } = "";

    /// <summary>The version of SwarmNet. It differs from the engine's where a Docker Engine runs the containers.</summary>
    public string DaemonVersion { get; init; } = "";

    /// <summary>The engine's drivers, which services may ask for.</summary>
    public IReadOnlyList<PluginDescription> Plugins { get; init; } = [];

    /// <summary>Replaces <see cref="Plugins"/> for an engine whose plugins come and go.</summary>
    public Func<IReadOnlyList<PluginDescription>>? CurrentPlugins { get; init; }

    /// <summary>What this node has beside processors and memory.</summary>
    public IReadOnlyList<GenericResource> GenericResources { get; init; } = [];

    /// <summary>Prefixes that the host reaches beside the swarm's networks; see <see cref="Network.RouteReport"/>.</summary>
    public Func<IReadOnlyList<string>> Routes { get; init; } = () => [];

    /// <summary>Labels of this engine, which may change.</summary>
    public Func<IReadOnlyDictionary<string, string>> Labels { get; init; } = () => new Dictionary<string, string>();

    /// <summary>DNS settings of tasks on the host's network that do not set their own; null for the host's.</summary>
    public ContainerSpec.Types.DNSConfig? Dns { get; init; }
}
