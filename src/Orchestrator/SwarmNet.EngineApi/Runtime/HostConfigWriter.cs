using System.Globalization;
using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>What a container has of its host (<c>HostConfig</c>), in the form in which another one can be made from it.</summary>
internal static class HostConfigWriter
{
    // Fields that have no effect or cannot be set, with their defaults.
    private static readonly (string, string)[] s_onlySent =
    [
        ("ContainerIDFile", "\"\""), ("VolumeDriver", "\"\""), ("Cgroup", "\"\""), ("UsernsMode", "\"\""), ("Isolation", "\"\""),
        ("Runtime", "\"runc\""), ("PublishAllPorts", "false"), ("OomKillDisable", "false"), ("CpuCount", "0"), ("CpuPercent", "0"),
        ("CpuRealtimePeriod", "0"), ("CpuRealtimeRuntime", "0"), ("IOMaximumIOps", "0"), ("IOMaximumBandwidth", "0"), ("BlkioWeight", "0"),
        ("BlkioWeightDevice", "null"), ("BlkioDeviceReadBps", "null"), ("BlkioDeviceWriteBps", "null"), ("BlkioDeviceReadIOps", "null"),
        ("BlkioDeviceWriteIOps", "null"), ("DeviceRequests", "null"),
    ];

    public static void Write(Utf8JsonWriter json, ContainerRecord container)
    {
        var (spec, host, resources) = (container.Config.Spec, container.Config.Host, container.Config.Resources);
        json.WriteStartObject("HostConfig");
        List("Binds", []);
        foreach (var (name, otherwise) in s_onlySent)
        {
            SentFields.Write(json, host, name, otherwise);
        }

        json.WriteStartObject("LogConfig");
        json.WriteString("Type", container.Config.LogDriver.Name.Length > 0 ? container.Config.LogDriver.Name : "json-file");
        json.Map("Config", container.Config.LogDriver.Options);
        json.WriteEndObject();
        json.WriteString("NetworkMode", ContainerJson.NetworkModeOf(container));
        List("Links", host is { NetworkMode: "default" or "bridge" }
            ? host.RequestOf("bridge").Links.Select(link => $"/{link.Container}:/{container.Name}/{link.Alias}") : []);
        if (!SentFields.TryWrite(json, host, "PortBindings"))
        {
            ContainerJson.WriteBindings(json, "PortBindings", container.Config.Owner.Length > 0 ? container.Ports
                : host.Ports.Where(IsAsked), "");
        }

        json.WriteStartObject("RestartPolicy");
        json.WriteString("Name", host.RestartPolicy.Name);
        json.WriteNumber("MaximumRetryCount", host.RestartPolicy.MaximumRetryCount);
        json.WriteEndObject();
        json.WriteBoolean("AutoRemove", host.AutoRemove);
        List("CapAdd", spec.CapabilityAdd);
        List("CapDrop", spec.CapabilityDrop);
        List("Dns", spec.DnsConfig?.Nameservers ?? []);
        List("DnsOptions", spec.DnsConfig?.Options ?? []);
        List("DnsSearch", spec.DnsConfig?.Search ?? []);

        // Kept as hosts(5) has them: the address first.
        List("ExtraHosts", spec.Hosts.Select(entry => entry.Split(' ', 2)).Where(parts => parts.Length == 2)
            .Select(parts => $"{parts[1]}:{parts[0]}"));
        List("GroupAdd", spec.Groups);
        json.WriteString("CgroupnsMode", host.CgroupnsMode.Length > 0 ? host.CgroupnsMode : HostOptions.DefaultCgroupnsMode);
        json.List("ConsoleSize", host.ConsoleSize.Count == 2 ? host.ConsoleSize
            : [0, 0], static (json, side) => json.WriteNumberValue(side));
        json.MapIfAny("Annotations", host.Annotations);
        json.StringListOrNull("MaskedPaths", host.MaskedPaths ?? (host.Privileged ? null : HostOptions.DefaultMaskedPaths));
        json.StringListOrNull("ReadonlyPaths", host.ReadonlyPaths ?? (host.Privileged ? null : HostOptions.DefaultReadonlyPaths));
        json.WriteString("IpcMode", host.IpcMode.Length > 0 ? host.IpcMode : "private");
        json.WriteNumber("OomScoreAdj", spec.OomScoreAdj);
        json.WriteString("PidMode", host.PidMode);
        json.WriteBoolean("Privileged", host.Privileged);
        json.WriteBoolean("ReadonlyRootfs", spec.ReadOnly);
        List("SecurityOpt", SecurityOptions.Of(spec.Privileges));
        json.WriteString("UTSMode", host.UTSMode);
        json.WriteNumber("ShmSize", host.ShmSize > 0 ? host.ShmSize : 64 << 20);
        json.MapIfAny("Sysctls", spec.Sysctls);
        List("VolumesFrom", host.VolumesFrom);
        json.MapIfAny("Tmpfs", host.Tmpfs);
        json.WriteNumber("CpuShares", host.CpuShares);
        json.WriteNumber("Memory", resources.Limits?.MemoryBytes ?? 0);
        json.WriteNumber("NanoCpus", resources.Limits?.NanoCpus ?? 0);
        json.WriteString("CgroupParent", host.CgroupParent);
        json.WriteNumber("CpuPeriod", host.CpuPeriod);
        json.WriteNumber("CpuQuota", host.CpuQuota);
        json.WriteString("CpusetCpus", host.CpusetCpus);
        json.WriteString("CpusetMems", host.CpusetMems);
        if (!SentFields.TryWrite(json, host, "Devices"))
        {
            json.List("Devices", host.Devices.Where(device => !Protocol.HostDevice.IsCdiName(device.PathOnHost)), static (json, device) =>
            {
                json.WriteStartObject();
                json.WriteString("PathOnHost", device.PathOnHost);
                json.WriteString("PathInContainer", device.PathInContainer);
                json.WriteString("CgroupPermissions", device.CgroupPermissions);
                json.WriteEndObject();
            });
        }

        List("DeviceCgroupRules", host.DeviceCgroupRules);
        json.WriteNumber("MemoryReservation", resources.Reservations?.MemoryBytes ?? 0);
        json.WriteNumber("MemorySwap", ContainerLimitsJson.SwapOf(resources));
        NumberOrNull("MemorySwappiness", resources.MemorySwappiness);
        NumberOrNull("PidsLimit", host.PidsLimit ?? (spec.PidsLimit > 0 ? spec.PidsLimit : null));
        if (spec.Init is { } init)
        {
            json.WriteBoolean("Init", init);
        }

        if (!SentFields.TryWrite(json, host, "Ulimits"))
        {
            json.List("Ulimits", spec.Ulimits, static (json, limit) =>
            {
                json.WriteStartObject();
                json.WriteString("Name", limit.Name);
                json.WriteNumber("Hard", limit.Hard);
                json.WriteNumber("Soft", limit.Soft);
                json.WriteEndObject();
            });
        }

        if (!SentFields.TryWrite(json, host, "Mounts"))
        {
            json.ListIfAny("Mounts", [.. spec.Mounts.Where(mount => !host.Tmpfs.ContainsKey(mount.Target))], MountJson.Write);
        }

        json.WriteEndObject();

        bool IsAsked(PortBinding port) => port is not { HostIp: "", HostPort: 0 }
            || host.Sent.GetValueOrDefault("PublishAllPorts") != "true";

        void List(string name, IEnumerable<string> values)
        {
            if (!SentFields.TryWrite(json, host, name))
            {
                json.StringListOrNull(name, values.ToList() is { Count: > 0 } some ? some : null);
            }
        }

        void NumberOrNull(string name, long? number)
        {
            json.WritePropertyName(name);
            json.WriteRawValue(number?.ToString(CultureInfo.InvariantCulture) ?? "null");
        }
    }
}
