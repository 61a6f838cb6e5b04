using System.Text;
using System.Text.Json;
using Google.Protobuf;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;
using RestartPolicy = SwarmNet.Engine.Containers.RestartPolicy;
using AppArmorMode = SwarmNet.Protocol.Privileges.Types.AppArmorOpts.Types.AppArmorMode;
using SeccompMode = SwarmNet.Protocol.Privileges.Types.SeccompOpts.Types.SeccompMode;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>What a container may have of its host (<c>HostConfig</c>), read. What is not supported is refused unless it is empty.</summary>
internal static class HostConfigJson
{
    private static readonly string[] Unsupported =
    [
        "BlkioDeviceReadBps", "BlkioDeviceReadIOps", "BlkioDeviceWriteBps", "BlkioDeviceWriteIOps", "BlkioWeightDevice", "DeviceRequests",
    ];

    /// <summary>Reads it into the configuration. Throws <see cref="ConversionException"/> and <see cref="GoJsonException"/>.</summary>
    public static ContainerConfig Read(GoObject body, ContainerConfig config)
    {
        Refuse(body);
        var spec = config.Spec;
        spec.CapabilityAdd.Add(body.Strings("CapAdd"));
        spec.CapabilityDrop.Add(body.Strings("CapDrop"));
        spec.Groups.Add(body.Strings("GroupAdd"));
        spec.Sysctls.Add(body.Map("Sysctls"));
        spec.ReadOnly = body.Bool("ReadonlyRootfs");
        spec.Init = body.OptionalBool("Init");
        spec.OomScoreAdj = body.Int64("OomScoreAdj", "int");
        spec.PidsLimit = Math.Max(0, body.Int64("PidsLimit"));
        spec.Hosts.Add(body.Strings("ExtraHosts").Select(Host));
        foreach (var limit in body.Objects("Ulimits", "Ulimit"))
        {
            spec.Ulimits.Add(new ContainerSpec.Types.Ulimit { Name = limit.String("Name"), Soft = limit.Int64("Soft"), Hard = limit.Int64("Hard") });
        }

        ReadDns(body, spec);
        ReadMounts(body, spec);
        spec.Privileges = ReadSecurity(body.Strings("SecurityOpt"));
        var log = new Driver();
        if (body.Object("LogConfig", "LogConfig") is { } driver)
        {
            log.Name = driver.String("Type");
            log.Options.Add(driver.Map("Config"));
        }

        return config with { Resources = ReadResources(body), LogDriver = log, Host = ReadHost(body, config.Host) };
    }

    /// <summary>Limits of memory and processors; also of <c>POST /containers/ID/update</c>.</summary>
    public static ResourceRequirements ReadResources(GoObject body)
    {
        const long Nano = 1_000_000_000;
        var (memory, swap, quota, period) = (body.Int64("Memory"), body.Int64("MemorySwap"), body.Int64("CpuQuota"), body.Int64("CpuPeriod"));
        if (memory is > 0 and < 6 << 20)
        {
            throw new ConversionException("Minimum memory limit allowed is 6MB");
        }

        if (swap > 0 && (memory == 0 || swap < memory))
        {
            throw new ConversionException(memory == 0
                ? "You should always set the Memory limit when using Memoryswap limit, see usage"
                : "Minimum memoryswap limit should be larger than memory limit, see usage");
        }

        return new ResourceRequirements
        {
            Limits = new Resources { MemoryBytes = memory, NanoCpus = quota > 0 ? quota * Nano / (period > 0 ? period : 100_000) : body.Int64("NanoCpus") },
            Reservations = new Resources { MemoryBytes = body.Int64("MemoryReservation") },
            SwapBytes = swap switch { 0 => null, < 0 => -1, _ => swap - memory },
            MemorySwappiness = body.OptionalInt64("MemorySwappiness") is >= 0 and var swappiness ? swappiness : null,
        };
    }

    /// <summary>The restart policy; null when there is none in the body.</summary>
    public static RestartPolicy? ReadRestartPolicy(GoObject body)
    {
        if (body.Object("RestartPolicy", "RestartPolicy") is not { } policy)
        {
            return null;
        }

        var (name, count) = (policy.String("Name"), (int)policy.Int64("MaximumRetryCount", "int"));
        return name switch
        {
            "on-failure" when count >= 0 => new RestartPolicy(name, count),
            "on-failure" => throw new ConversionException("invalid restart policy: maximum retry count cannot be negative"),
            "" or "no" or "always" or "unless-stopped" when count == 0 => new RestartPolicy(name.Length == 0 ? "no" : name),
            "" or "no" or "always" or "unless-stopped" => throw new ConversionException("invalid restart policy: maximum retry count can only be used with 'on-failure'"),
            _ => throw new ConversionException($"invalid restart policy: unknown policy '{name}'; use one of 'no', 'always', 'on-failure', or 'unless-stopped'"),
        };
    }

    private static HostOptions ReadHost(GoObject body, HostOptions host)
    {
        host = host with
        {
            Privileged = body.Bool("Privileged"),
            Devices = [.. body.Objects("Devices", "DeviceMapping").Select(d => new HostDevice(
                d.String("PathOnHost"),
                d.String("PathInContainer") is { Length: > 0 } inside ? inside : d.String("PathOnHost"),
                d.String("CgroupPermissions") is { Length: > 0 } access ? access : "rwm"))],
            DeviceCgroupRules = body.Strings("DeviceCgroupRules"),
            Tmpfs = body.Map("Tmpfs"),
            VolumesFrom = body.Strings("VolumesFrom"),
            ShmSize = body.Int64("ShmSize"),
            CpuShares = body.Int64("CpuShares"),
            CpusetCpus = body.String("CpusetCpus"),
            CpusetMems = body.String("CpusetMems"),
            NetworkMode = body.String("NetworkMode") is { Length: > 0 } mode ? mode : "default",
            Ports = ReadPorts(body),
            RestartPolicy = ReadRestartPolicy(body) ?? new RestartPolicy(),
            AutoRemove = body.Bool("AutoRemove"),
            PidMode = Mode(body, "PidMode"),
            IpcMode = Mode(body, "IpcMode"),
            UTSMode = Mode(body, "UTSMode"),
        };
        return !host.AutoRemove || host.RestartPolicy.Name == "no" ? host : throw new ConversionException("can't create 'AutoRemove' container with restart policy");
    }

    private static string Mode(GoObject body, string name) => body.String(name) switch
    {
        "" or "private" or "shareable" => "",
        "host" => "host",
        var other => throw new ConversionException($"{name} \"{other}\" is not supported: \"host\" is, or the container's own"),
    };

    /// <summary>The ports that are published by number.</summary>
    public static List<PortBinding> ReadPorts(GoObject body)
    {
        var ports = new List<PortBinding>();
        if (body.Object("PortBindings", "PortMap") is not { } map)
        {
            return ports;
        }

        foreach (var port in map.Names())
        {
            var (number, protocol) = ContainerConfigJson.Port(port);
            foreach (var binding in map.Objects(port, "PortBinding"))
            {
                var text = binding.String("HostPort");
                ports.Add(text.Length == 0 ? new PortBinding(number, protocol, binding.String("HostIp"), 0)
                    : ushort.TryParse(text, out var hostPort) ? new PortBinding(number, protocol, binding.String("HostIp"), hostPort)
                    : throw new ConversionException($"invalid port specification: \"{text}\""));
            }
        }

        return ports;
    }

    private static void ReadDns(GoObject body, ContainerSpec spec)
    {
        var (servers, search, options) = (body.Strings("Dns"), body.Strings("DnsSearch"), body.Strings("DnsOptions"));
        if (servers.Count + search.Count + options.Count > 0)
        {
            spec.DnsConfig = new ContainerSpec.Types.DNSConfig { Nameservers = { servers }, Search = { search }, Options = { options } };
        }
    }

    /// <summary><c>name:address</c>, where an IPv6 address has colons of its own.</summary>
    private static string Host(string entry) => entry.Split([':', '='], 2) is [{ Length: > 0 } name, { Length: > 0 } address]
        ? $"{address.Trim('[', ']')} {name}" : throw new ConversionException($"bad format for add-host: \"{entry}\"");

    private static void ReadMounts(GoObject body, ContainerSpec spec)
    {
        // Clients name what they bind among the volumes, too: that asks for no volume of its own.
        var (own, anonymous) = ((List<Mount>)[.. body.Strings("Binds").Select(BindText.Parse), .. body.Objects("Mounts", "Mount").Select(MountJson.Read)], spec.Mounts.ToList());
        spec.Mounts.Clear();
        spec.Mounts.Add(anonymous.Where(volume => !own.Exists(mount => mount.Target.TrimEnd('/') == volume.Target.TrimEnd('/'))));
        spec.Mounts.Add(own);
        foreach (var (target, options) in body.Map("Tmpfs"))
        {
            var parts = options.Split(',', StringSplitOptions.RemoveEmptyEntries).Where(o => o != "rw").Select(o => (IReadOnlyList<string>)o.Split('=', 2)).ToList();
            spec.Mounts.Add(new Mount { Type = Mount.Types.MountType.Tmpfs, Target = target, TmpfsOptions = new Mount.Types.TmpfsOptions { Options = TmpfsMountOptions.Write(parts) } });
        }

        if (spec.Mounts.GroupBy(m => m.Target.TrimEnd('/')).FirstOrDefault(g => g.Count() > 1) is { } twice)
        {
            throw new ConversionException($"Duplicate mount point: {twice.Key}");
        }
    }

    private static Privileges ReadSecurity(List<string> options)
    {
        var privileges = new Privileges();
        foreach (var option in options)
        {
            var (name, value) = option.Split(['=', ':'], 2) is [var n, var v] ? (n, v) : (option, "");
            switch (name, value)
            {
                case ("no-new-privileges", "" or "true" or "false"):
                    privileges.NoNewPrivileges = value != "false";
                    break;
                case ("seccomp", "unconfined"):
                    privileges.Seccomp = new() { Mode = SeccompMode.Unconfined };
                    break;
                case ("seccomp", "builtin"):
                    break;
                case ("seccomp", _):
                    privileges.Seccomp = new() { Mode = SeccompMode.Custom, Profile = ByteString.CopyFromUtf8(value) };
                    break;
                case ("apparmor", "unconfined"):
                    privileges.Apparmor = new() { Mode = AppArmorMode.Disabled };
                    break;
                case ("label", "disable"):
                    break;
                default:
                    throw new ConversionException(
                        $"security option \"{option}\" is not supported: no-new-privileges, seccomp=PROFILE, seccomp=unconfined, apparmor=unconfined and label=disable are");
            }
        }

        return privileges;
    }

    private static void Refuse(GoObject body)
    {
        foreach (var name in Unsupported.Where(body.HasItems))
        {
            throw new ConversionException($"{name} is not supported by this engine");
        }

        if (body.Bool("OomKillDisable") || body.Int64("BlkioWeight") != 0 || body.String("CgroupParent").Length > 0 || body.String("VolumeDriver") is not ("" or "local"))
        {
            throw new ConversionException("OomKillDisable, BlkioWeight, CgroupParent and VolumeDriver are not supported by this engine");
        }

        if (body.String("Isolation") is not ("" or "default"))
        {
            throw new ConversionException($"invalid isolation '{body.String("Isolation")}': on Linux there is \"default\" alone");
        }

        if (body.String("CgroupnsMode") is not ("" or "private"))
        {
            throw new ConversionException($"CgroupnsMode \"{body.String("CgroupnsMode")}\" is not supported: each container sees its own cgroups only");
        }

        if (body.String("UsernsMode") is not ("" or "host") || body.String("Runtime") is not ("" or "runc" or "crun"))
        {
            throw new ConversionException("UsernsMode and Runtime cannot be chosen: this engine has one runtime, and no user namespaces");
        }
    }
}
