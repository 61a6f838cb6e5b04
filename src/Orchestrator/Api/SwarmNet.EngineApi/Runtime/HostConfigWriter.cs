using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>What a container has of its host (<c>HostConfig</c>), in the form in which another one can be made from it.</summary>
internal static class HostConfigWriter
{
    public static void Write(Utf8JsonWriter json, ContainerRecord container)
    {
        var (spec, host, resources) = (container.Config.Spec, container.Config.Host, container.Config.Resources);
        json.WriteStartObject("HostConfig");
        json.WriteNull("Binds");
        json.WriteStartObject("LogConfig");
        json.WriteString("Type", container.Config.LogDriver.Name.Length > 0 ? container.Config.LogDriver.Name : "json-file");
        json.Map("Config", container.Config.LogDriver.Options);
        json.WriteEndObject();
        json.WriteString("NetworkMode", host.NetworkMode);
        json.StringList("Links", host is { NetworkMode: "default" or "bridge" } ? host.RequestOf("bridge").Links.Select(link => $"/{link.Container}:/{container.Name}/{link.Alias}") : []);
        ContainerJson.WriteBindings(json, "PortBindings", host.Ports.Count > 0 ? host.Ports : container.Ports, "");
        json.WriteStartObject("RestartPolicy");
        json.WriteString("Name", host.RestartPolicy.Name);
        json.WriteNumber("MaximumRetryCount", host.RestartPolicy.MaximumRetryCount);
        json.WriteEndObject();
        json.WriteBoolean("AutoRemove", host.AutoRemove);
        json.StringList("CapAdd", spec.CapabilityAdd);
        json.StringList("CapDrop", spec.CapabilityDrop);
        json.StringList("Dns", spec.DnsConfig?.Nameservers ?? []);
        json.StringList("DnsOptions", spec.DnsConfig?.Options ?? []);
        json.StringList("DnsSearch", spec.DnsConfig?.Search ?? []);

        // Kept as hosts(5) has them: the address first.
        json.StringList("ExtraHosts", spec.Hosts.Select(entry => entry.Split(' ', 2)).Where(parts => parts.Length == 2).Select(parts => $"{parts[1]}:{parts[0]}"));
        json.StringList("GroupAdd", spec.Groups);
        json.WriteString("CgroupnsMode", "private");
        json.WriteString("Isolation", "default");
        json.WriteString("IpcMode", host.IpcMode.Length > 0 ? host.IpcMode : "private");
        json.WriteNumber("OomScoreAdj", spec.OomScoreAdj);
        json.WriteString("PidMode", host.PidMode);
        json.WriteBoolean("Privileged", host.Privileged);
        json.WriteBoolean("PublishAllPorts", false);
        json.WriteBoolean("ReadonlyRootfs", spec.ReadOnly);
        json.StringList("SecurityOpt", SecurityOptions.Of(spec.Privileges));
        json.WriteString("UTSMode", host.UTSMode);
        json.WriteString("UsernsMode", "");
        json.WriteNumber("ShmSize", host.ShmSize > 0 ? host.ShmSize : 64 << 20);
        json.MapIfAny("Sysctls", spec.Sysctls);
        json.WriteString("Runtime", "runc");
        json.StringList("VolumesFrom", host.VolumesFrom);
        json.MapIfAny("Tmpfs", host.Tmpfs);
        json.WriteNumber("CpuShares", host.CpuShares);
        json.WriteNumber("Memory", resources.Limits?.MemoryBytes ?? 0);
        json.WriteNumber("NanoCpus", resources.Limits?.NanoCpus ?? 0);
        json.WriteString("CgroupParent", "");
        json.WriteString("CpusetCpus", host.CpusetCpus);
        json.WriteString("CpusetMems", host.CpusetMems);
        json.List("Devices", host.Devices, static (json, device) =>
        {
            json.WriteStartObject();
            json.WriteString("PathOnHost", device.PathOnHost);
            json.WriteString("PathInContainer", device.PathInContainer);
            json.WriteString("CgroupPermissions", device.CgroupPermissions);
            json.WriteEndObject();
        });
        json.StringList("DeviceCgroupRules", host.DeviceCgroupRules);
        json.WriteNumber("MemoryReservation", resources.Reservations?.MemoryBytes ?? 0);
        json.WriteNumber("MemorySwap", resources.SwapBytes switch { null => 0, < 0 => -1, var swap => (resources.Limits?.MemoryBytes ?? 0) + swap.Value });
        if (resources.MemorySwappiness is { } swappiness)
        {
            json.WriteNumber("MemorySwappiness", swappiness);
        }

        json.WriteNumber("PidsLimit", spec.PidsLimit);
        if (spec.Init is { } init)
        {
            json.WriteBoolean("Init", init);
        }

        json.List("Ulimits", spec.Ulimits, static (json, limit) =>
        {
            json.WriteStartObject();
            json.WriteString("Name", limit.Name);
            json.WriteNumber("Hard", limit.Hard);
            json.WriteNumber("Soft", limit.Soft);
            json.WriteEndObject();
        });
        json.ListIfAny("Mounts", [.. spec.Mounts.Where(mount => !host.Tmpfs.ContainsKey(mount.Target))], MountJson.Write);
        json.WriteEndObject();
    }
}
