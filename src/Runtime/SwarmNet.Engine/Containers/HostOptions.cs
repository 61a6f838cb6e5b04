using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>What a standalone container can have beside what services can ask for; names as in Docker's <c>HostConfig</c>.</summary>
public sealed record HostOptions
{
    /// <summary>What Docker hides from an unprivileged container.</summary>
    public static IReadOnlyList<string> DefaultMaskedPaths { get; } =
    [
        "/proc/asound", "/proc/acpi", "/proc/kcore", "/proc/keys", "/proc/latency_stats", "/proc/timer_list", "/proc/timer_stats",
        "/proc/sched_debug", "/proc/scsi", "/sys/firmware", "/sys/devices/virtual/powercap",

        // These tell of other processes' activity (moby GHSA-6fw5-f8r9-fgfm).
        "/proc/interrupts", .. ThermalCounters(),
    ];

    /// <summary>What Docker makes read-only for an unprivileged container.</summary>
    public static IReadOnlyList<string> DefaultReadonlyPaths { get; } =
        ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"];

    /// <summary><c>private</c> on a host with cgroup version 2, else <c>host</c>.</summary>
    public static string DefaultCgroupnsMode => Cgroups.IsVersion2 ? "private" : "host";

    /// <summary>
    /// Every capability, every device, no default seccomp filter and no AppArmor profile, and the kernel's settings can be written.
    /// </summary>
    public bool Privileged { get; init; }

    /// <summary>The name of its OCI runtime; empty for the engine's default.</summary>
    public string Runtime { get => field ?? ""; init; }

    /// <summary>Devices of the host, by path or by CDI name.</summary>
    public IReadOnlyList<HostDevice> Devices { get; init; } = [];

    /// <summary>Devices that it may use besides, though it has no files of them: <c>c 189:* rmw</c>, as in cgroup version 1's <c>devices.allow</c>.</summary>
    public IReadOnlyList<string> DeviceCgroupRules { get => field ?? []; init; }

    /// <summary>Those of its file systems in memory that were asked for in the short form: options by folder, to show. They are among its mounts.</summary>
    public IReadOnlyDictionary<string, string> Tmpfs { get => field ?? new Dictionary<string, string>(); init; }

    /// <summary>The containers whose volumes it has, <c>NAME[:ro]</c>, to show. The volumes are among its mounts.</summary>
    public IReadOnlyList<string> VolumesFrom { get => field ?? []; init; }

    /// <summary>
    /// The anonymous volumes that it has from those containers. The last of their users that is removed takes them along.
    /// </summary>
    public IReadOnlyList<string> BorrowedVolumes { get => field ?? []; init; }

    /// <summary>
    /// It was put on the network <c>none</c>, which it must leave before it joins another. One that has left all networks is not.
    /// </summary>
    public bool IsOnNone { get; init; }

    /// <summary>The mode that was asked for, if its endpoints or a disconnection gave it another <see cref="NetworkMode"/>.</summary>
    public string? FirstNetworkMode { get; init; }

    /// <summary>It cannot join a default network with an alias. False for containers of earlier releases, which ignored one.</summary>
    public bool RefusesDefaultAliases { get; init; }

    /// <summary>Ports that it listens on, <c>80/tcp</c>, beside those that its image names.</summary>
    public IReadOnlyList<string> ExposedPorts { get => field ?? []; init; }

    /// <summary>Bytes of <c>/dev/shm</c>; 0 for 64 MiB.</summary>
    public long ShmSize { get; init; }

    /// <summary>Processors that it may use, for example <c>0-2,4</c>; empty for all.</summary>
    public string CpusetCpus { get; init; } = "";

    /// <summary>Memory nodes that it may use; empty for all.</summary>
    public string CpusetMems { get; init; } = "";

    /// <summary>Weight beside others when processors are short, 2 to 262144; 0 for 1024.</summary>
    public long CpuShares { get; init; }

    /// <summary>Microseconds of processor time in each <see cref="CpuPeriod"/>; 0 for none given, -1 for no limit.</summary>
    public long CpuQuota { get; init; }

    /// <summary>Microseconds; 0 for 100 ms.</summary>
    public long CpuPeriod { get; init; }

    /// <summary>Replaces the specification's limit of processes after an update; 0 for no limit.</summary>
    public long? PidsLimit { get; init; }

    /// <summary>Paths that it cannot see; null for <see cref="DefaultMaskedPaths"/>, or for none if it is privileged.</summary>
    public IReadOnlyList<string>? MaskedPaths { get; init; }

    /// <summary>Paths that it cannot write to; null for <see cref="DefaultReadonlyPaths"/>, or for none if it is privileged.</summary>
    public IReadOnlyList<string>? ReadonlyPaths { get; init; }

    /// <summary>Annotations of its OCI bundle.</summary>
    public IReadOnlyDictionary<string, string> Annotations { get => field ?? new Dictionary<string, string>(); init; }

    /// <summary>The initial size of its terminal, rows and then columns; empty for none.</summary>
    public IReadOnlyList<ushort> ConsoleSize { get => field ?? []; init; }

    /// <summary>Runs a health check of the form <c>CMD-SHELL</c>; empty for <c>/bin/sh -c</c>.</summary>
    public IReadOnlyList<string> Shell { get => field ?? []; init; }

    /// <summary>Its parent cgroup, which under systemd is a slice; empty for the engine's.</summary>
    public string CgroupParent { get => field ?? ""; init; }

    /// <summary>The driver of new volumes whose mounts name none; empty for <c>local</c>.</summary>
    public string VolumeDriver { get => field ?? ""; init; }

    /// <summary><c>host</c> or <c>private</c>; empty for <see cref="DefaultCgroupnsMode"/>.</summary>
    public string CgroupnsMode { get => field ?? ""; init; }

    /// <summary>Fields of the API request that are shown as they were sent: JSON by field name. The engine only stores them.</summary>
    public IReadOnlyDictionary<string, string> Sent { get => field ?? new Dictionary<string, string>(); init; }

    /// <summary>Domain of its host name.</summary>
    public string Domainname { get; init; } = "";

    /// <summary>Standard input ends when the first client that was attached to it leaves.</summary>
    public bool StdinOnce { get; init; }

    /// <summary>The network that it is on: <c>default</c>, <c>bridge</c>, <c>host</c>, <c>none</c>, <c>container:ID</c>, or a network's name.</summary>
    public string NetworkMode { get; init; } = "default";

    /// <summary>What is wanted of its end of a network, by the network's name.</summary>
    public IReadOnlyDictionary<string, EndpointRequest> Networks { get; init; } = new Dictionary<string, EndpointRequest>();

    /// <summary>Ports that are published on the host.</summary>
    public IReadOnlyList<PortBinding> Ports { get; init; } = [];

    /// <summary>When it is started again.</summary>
    public RestartPolicy RestartPolicy { get; init; } = new();

    /// <summary>It is removed when it has ended.</summary>
    public bool AutoRemove { get; init; }

    /// <summary><c>host</c> for the host's PID namespace, <c>container:NAME</c> for a running container's; empty for its own.</summary>
    public string PidMode { get; init; } = "";

    /// <summary>
    /// Its IPC namespace and <c>/dev/shm</c>: its own (empty or <c>private</c>), its own that others may join (<c>shareable</c>), its own
    /// without <c>/dev/shm</c> (<c>none</c>), the host's (<c>host</c>), or a running, shareable container's (<c>container:NAME</c>).
    /// </summary>
    public string IpcMode { get; init; } = "";

    /// <summary><c>host</c> for the host's name; empty for its own.</summary>
    public string UTSMode { get; init; } = "";

    /// <summary>Names or ids of the networks on which it is to have an interface, that of its mode first.</summary>
    public IReadOnlyList<string> NetworkKeys() => NetworkMode is "none" or "host" || NetworkMode.StartsWith("container:", StringComparison.Ordinal) ? []
        : [.. Networks.Keys.Prepend(NetworkMode == "default" ? "bridge" : NetworkMode).Distinct()];

    /// <summary>What is wanted of its end of a network.</summary>
    /// <param name="keys">The network's name, and its id.</param>
    public EndpointRequest RequestOf(params ReadOnlySpan<string> keys)
    {
        foreach (var key in keys)
        {
            if (Networks.TryGetValue(key, out var request))
            {
                return request;
            }
        }

        // It may be named by a short id, of ten digits or more.
        var id = keys.Length > 1 ? keys[1] : "";
        return Networks.FirstOrDefault(network => network.Key.Length >= 10 && id.StartsWith(network.Key, StringComparison.Ordinal)).Value
            ?? new EndpointRequest();
    }

    private static IEnumerable<string> ThermalCounters() => !Directory.Exists("/sys/devices/system/cpu") ? []
        : Directory.GetDirectories("/sys/devices/system/cpu", "cpu*").Select(cpu => cpu + "/thermal_throttle").Where(Directory.Exists);
}

/// <summary>What is wanted of a container's end of a network.</summary>
public sealed record EndpointRequest
{
    /// <summary>Further names on that network.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>IPv4 address; empty for a free one.</summary>
    public string IPv4Address { get; init; } = "";

    /// <summary>IPv6 address, where the network has such; empty for one that follows from the IPv4 address.</summary>
    public string IPv6Address { get => field ?? ""; init; }

    /// <summary>The network with the highest one provides the default gateway.</summary>
    public long GatewayPriority { get; init; }

    /// <summary>Ethernet address; empty for one that follows from the IPv4 address.</summary>
    public string MacAddress { get => field ?? ""; init; }

    /// <summary>Names that others have there for this container alone.</summary>
    public IReadOnlyList<ContainerLink> Links { get => field ?? []; init; }
}

/// <summary>A container's own name for another one.</summary>
/// <param name="Container">The other's name or id.</param>
/// <param name="Alias">What this one calls it.</param>
public sealed record ContainerLink(string Container, string Alias)
{
    /// <summary>The other's host name, which resolves too; may be empty.</summary>
    public string Hostname { get => field ?? ""; init; }
}

/// <summary>A port of a container on its host.</summary>
/// <param name="ContainerPort">Where the container listens.</param>
/// <param name="Protocol"><c>tcp</c>, <c>udp</c> or <c>sctp</c>.</param>
/// <param name="HostIp">The host's address; empty for all.</param>
/// <param name="HostPort">The host's port; 0 for a free one.</param>
public sealed record PortBinding(ushort ContainerPort, string Protocol, string HostIp, ushort HostPort)
{
    /// <summary>The end of a range from <see cref="HostPort"/>, of which each start takes one free port; 0 without a range.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public ushort LastHostPort { get; init; }
}

/// <summary>When a container is started again.</summary>
/// <param name="Name"><c>no</c> (or empty), <c>on-failure</c>, <c>always</c> or <c>unless-stopped</c>.</param>
/// <param name="MaximumRetryCount">Of <c>on-failure</c>; 0 for no limit.</param>
public sealed record RestartPolicy(string Name = "no", int MaximumRetryCount = 0);
