using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>Everything that the runtime's <c>config.json</c> is made of, once all names are resolved.</summary>
internal sealed record OciBundle
{
    public required ContainerConfig Config { get; init; }

    public required string RootPath { get; init; }

    public required string Hostname { get; init; }

    public required string CgroupPath { get; init; }

    public required IReadOnlyList<string> Command { get; init; }

    public required IReadOnlyList<string> Environment { get; init; }

    public required string WorkingFolder { get; init; }

    public required ContainerUser User { get; init; }

    public required IReadOnlyList<OciMount> Mounts { get; init; }

    /// <summary>What mounts that receive or send propagation need of the root; null without such mounts.</summary>
    public string? RootPropagation { get; init; }

    /// <summary>Whether this kernel can limit memory.</summary>
    public bool HasMemoryCgroup { get; init; } = true;

    /// <summary>Whether this kernel accounts for swap.</summary>
    public required bool HasSwapLimit { get; init; }

    /// <summary>Whether the host has only the version 2 cgroup hierarchy.</summary>
    public required bool IsCgroup2 { get; init; }

    public required HostConfinement Confinement { get; init; }

    /// <summary>Devices of the host beside those that every container has.</summary>
    public IReadOnlyList<OciDevice> Devices { get; init; } = [];

    /// <summary>This node's, for what the container does not limit itself.</summary>
    public IReadOnlyList<ContainerSpec.Types.Ulimit> DefaultUlimits { get; init; } = [];

    private ContainerSpec Spec => Config.Spec;

    private HostOptions Host => Config.Host;

    private IReadOnlyList<string> Capabilities => Host.Privileged ? ContainerCapabilities.Everything() : ContainerCapabilities.Of(Spec.CapabilityAdd, Spec.CapabilityDrop);

    /// <summary>The document (OCI runtime-spec <c>config.md</c>) with Docker's defaults; its network namespace comes with the sandbox.</summary>
    public JsonObject ToJson() => new()
    {
        ["ociVersion"] = "1.0.2",
        ["process"] = Process(Command, Spec.Tty),
        ["root"] = new JsonObject { ["path"] = RootPath, ["readonly"] = Spec.ReadOnly },
        ["hostname"] = Host.UTSMode == "host" ? null : Hostname,
        ["domainname"] = Host.Domainname.Length > 0 ? Host.Domainname : null,
        ["mounts"] = new JsonArray([.. Mounts.Select(m => (JsonNode)new JsonObject
        {
            ["destination"] = m.Destination, ["type"] = m.Type, ["source"] = m.Source, ["options"] = Strings(m.Options),
        })]),
        ["annotations"] = new JsonObject(Host.Annotations.Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value))),
        ["linux"] = Linux(),
    };

    /// <summary>The process part alone, for further processes of the container.</summary>
    public JsonObject Process(IEnumerable<string> command, bool hasTerminal = false)
    {
        var process = new JsonObject
        {
            ["user"] = User.ToJson(),
            ["args"] = Strings(command),
            ["env"] = Strings(Environment),
            ["cwd"] = WorkingFolder,
            ["capabilities"] = CapabilitySets(Capabilities),
            ["noNewPrivileges"] = Spec.Privileges?.NoNewPrivileges ?? false,
            ["rlimits"] = Rlimits(Spec, DefaultUlimits),
            ["oomScoreAdj"] = Spec.OomScoreAdj,
        };
        SetTerminal(process, hasTerminal, Host.ConsoleSize);
        if (!Host.Privileged && Confinement.AppArmorOf(Spec.Privileges) is { } profile)
        {
            process["apparmorProfile"] = profile;
        }

        return process;
    }

    /// <summary>
    /// For every user: at execve(2) the kernel takes them from all but root, except those that the program's file grants.
    /// </summary>
    public static JsonObject CapabilitySets(IReadOnlyList<string> names) =>
        new() { ["bounding"] = Strings(names), ["effective"] = Strings(names), ["permitted"] = Strings(names) };

    public static JsonArray Rlimits(ContainerSpec spec, IEnumerable<ContainerSpec.Types.Ulimit> defaults) =>
        new([.. spec.Ulimits.UnionBy(defaults, u => u.Name).Select(u => (JsonNode)new JsonObject
        {
            ["type"] = "RLIMIT_" + u.Name.ToUpperInvariant(), ["soft"] = (ulong)u.Soft, ["hard"] = (ulong)u.Hard,
        })]);

    public static void SetTerminal(JsonObject process, bool hasTerminal, IReadOnlyList<ushort> size)
    {
        process["terminal"] = hasTerminal;
        if (hasTerminal && size is [var rows, var columns] && rows + columns > 0)
        {
            process["consoleSize"] = new JsonObject { ["height"] = rows, ["width"] = columns };
        }
    }

    public static JsonArray Strings(IEnumerable<string> values) => new([.. values.Select(v => (JsonNode)JsonValue.Create(v)!)]);

    private static JsonObject Device(bool allow, string access, string? type = null, long? major = null, long? minor = null)
    {
        var device = new JsonObject { ["allow"] = allow, ["access"] = access };
        if (type is not null)
        {
            device["type"] = type;
        }

        if (major is not null)
        {
            device["major"] = major;
        }

        if (minor is not null)
        {
            device["minor"] = minor;
        }

        return device;
    }

    private JsonObject Linux()
    {
        var namespaces = new JsonArray(Namespace("mount"));
        foreach (var (type, mode) in new[] { ("pid", Host.PidMode), ("ipc", Host.IpcMode), ("uts", Host.UTSMode) })
        {
            if (mode != "host")
            {
                namespaces.Add((JsonNode)Namespace(type));
            }
        }

        if (Host.CgroupnsMode.Length > 0 ? Host.CgroupnsMode == "private" : IsCgroup2)
        {
            namespaces.Add((JsonNode)Namespace("cgroup"));
        }

        var sysctls = new JsonObject();
        if (Host.Domainname.Length > 0 && Host.UTSMode != "host")
        {
            // crun before 1.7 and runc before 1.2 ignore the field "domainname".
            sysctls["kernel.domainname"] = Host.Domainname;
        }

        foreach (var (name, value) in Spec.Sysctls)
        {
            sysctls[name] = value;
        }

        var linux = new JsonObject
        {
            ["namespaces"] = namespaces,
            ["cgroupsPath"] = CgroupPath,
            ["sysctl"] = sysctls,
            ["resources"] = Resources(),
            ["maskedPaths"] = Strings(Host.MaskedPaths ?? (Host.Privileged ? [] : HostOptions.DefaultMaskedPaths)),
            ["readonlyPaths"] = Strings(Host.ReadonlyPaths ?? (Host.Privileged ? [] : HostOptions.DefaultReadonlyPaths)),
            ["devices"] = new JsonArray([.. Devices.Select(d => (JsonNode)d.ToNode())]),
        };
        if (RootPropagation is not null)
        {
            linux["rootfsPropagation"] = RootPropagation;
        }

        // A privileged container is only filtered by a profile that it names. A task's specification may name the default for no reason.
        var isNamed = Spec.Privileges?.Seccomp is { } named && (Config.Owner.Length == 0 || !named.Profile.IsEmpty);
        if ((!Host.Privileged || isNamed) && Confinement.SeccompOf(Spec.Privileges, Capabilities) is { } filter)
        {
            // The runtime applies it to further processes of the container, too.
            linux["seccomp"] = filter;
        }

        return linux;
    }

    private static JsonObject Namespace(string type) => new() { ["type"] = type };

    private JsonObject Resources()
    {
        var resources = new JsonObject
        {
            ["devices"] = Host.Privileged ? new JsonArray(Device(true, "rwm")) : new JsonArray(
            [
                Device(false, "rwm"),
                Device(true, "m", "c"), Device(true, "m", "b"), // mknod only
                Device(true, "rwm", "c", 1, 3), Device(true, "rwm", "c", 1, 5), Device(true, "rwm", "c", 1, 7), // null, zero, full
                Device(true, "rwm", "c", 1, 8), Device(true, "rwm", "c", 1, 9), // random, urandom
                Device(true, "rwm", "c", 5, 0), Device(true, "rwm", "c", 5, 1), Device(true, "rwm", "c", 5, 2), // tty, console, ptmx
                Device(true, "rwm", "c", 136), // pts
                .. Devices.Select(d => Device(true, d.Access, d.Type, d.Major, d.Minor)),
                .. Host.DeviceCgroupRules.Select(OciDevice.ParseRule).Select(r => Device(true, r.Access, r.Type, r.Major, r.Minor)),
            ]),
        };
        var (limits, reservations) = (Config.Resources.Limits, Config.Resources.Reservations);
        var memory = new JsonObject();
        if (limits?.MemoryBytes > 0)
        {
            memory["limit"] = HasMemoryCgroup ? limits.MemoryBytes
                : throw new ContainerException($"a memory limit needs the memory cgroup, which this node lacks: {Cgroups.MemoryRemedy}");
            if (HasSwapLimit)
            {
                // Docker: as much swap as memory unless the service says otherwise; the number is their sum.
                memory["swap"] = Config.Resources.SwapBytes switch
                {
                    null => 2 * limits.MemoryBytes,
                    -1 => -1,
                    var swap => limits.MemoryBytes + swap.Value,
                };
            }
        }

        if (reservations?.MemoryBytes > 0)
        {
            memory["reservation"] = reservations.MemoryBytes;
        }

        if (Config.Resources.MemorySwappiness is { } swappiness and >= 0)
        {
            memory["swappiness"] = !IsCgroup2 ? swappiness
                : throw new ContainerException("memory swappiness needs version 1 control groups, and this node has version 2: do without it");
        }

        // Without the controller a reservation still counts for scheduling.
        if (memory.Count > 0 && HasMemoryCgroup)
        {
            resources["memory"] = memory;
        }

        var cpu = new JsonObject();
        const long PeriodMicroseconds = 100_000;
        if (limits?.NanoCpus > 0)
        {
            cpu["quota"] = Math.Max(1000, limits.NanoCpus * PeriodMicroseconds / 1_000_000_000);
            cpu["period"] = PeriodMicroseconds;
        }
        else if (Host.CpuQuota > 0 || Host.CpuPeriod > 0)
        {
            cpu["period"] = Host.CpuPeriod > 0 ? Host.CpuPeriod : PeriodMicroseconds;
            if (Host.CpuQuota > 0)
            {
                cpu["quota"] = Host.CpuQuota;
            }
        }

        if (Host.CpuShares > 0)
        {
            cpu["shares"] = Host.CpuShares;
        }

        if (Host.CpusetCpus.Length > 0)
        {
            cpu["cpus"] = Host.CpusetCpus;
        }

        if (Host.CpusetMems.Length > 0)
        {
            cpu["mems"] = Host.CpusetMems;
        }

        if (cpu.Count > 0)
        {
            resources["cpu"] = cpu;
        }

        if ((Host.PidsLimit ?? Spec.PidsLimit) is > 0 and var processes)
        {
            resources["pids"] = new JsonObject { ["limit"] = processes };
        }

        return resources;
    }
}
