using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Protocol;
using ContainerConfig = SwarmNet.Engine.Containers.ContainerConfig;
using ContainerSpec = SwarmNet.Protocol.ContainerSpec;
using Mount = SwarmNet.Protocol.Mount;

namespace SwarmNet.DockerEngine;

/// <summary>A container's configuration in the words of the Docker Engine API (<c>POST /containers/create</c>).</summary>
internal static class ContainerRequest
{
    /// <summary>Whose a container is.</summary>
    public const string OwnerLabel = "swarmnet.owner";

    /// <summary>The folder of its files, where it has no owner of which that has the name.</summary>
    public const string FilesLabel = "swarmnet.files";

    /// <summary>The network that a person's container is to be on (<see cref="HostOptions"/>).</summary>
    public const string WishLabel = "swarmnet.network";

    /// <summary>The name of the folder of a container's files.</summary>
    public static string FilesOf(ContainerRecord container) => container.Config.Owner is { Length: > 0 } owner ? owner : container.Labels.GetValueOrDefault(FilesLabel, "");

    /// <param name="config">The configuration.</param>
    /// <param name="image">The image, whatever the configuration calls it.</param>
    /// <param name="folder">Where its files <c>hosts</c> and <c>resolv.conf</c> will be.</param>
    public static CreateContainerParameters Of(ContainerConfig config, string image, string folder)
    {
        var spec = config.Spec;
        var isOnHost = config.Host.NetworkMode == "host";
        return new CreateContainerParameters
        {
            Name = config.Name,
            Image = image,
            Entrypoint = Some(spec.Command),
            Cmd = Some(spec.Args),
            Env = spec.Env,
            WorkingDir = spec.Dir,
            User = spec.User,
            Hostname = spec.Hostname,
            Domainname = config.Host.Domainname,
            Tty = spec.Tty,
            OpenStdin = spec.OpenStdin,
            StdinOnce = config.Host.StdinOnce,
            StopSignal = spec.StopSignal.Length > 0 ? spec.StopSignal : null,
            StopTimeout = spec.StopGracePeriod?.ToTimeSpan(),
            Healthcheck = HealthOf(spec.Healthcheck),
            Labels = new Dictionary<string, string>(spec.Labels) { [OwnerLabel] = config.Owner },
            NetworkDisabled = !isOnHost,
            HostConfig = HostOf(config, isOnHost, folder),
        };
    }

    /// <summary>With bind mounts of the engine's socket changed to <see cref="DockerEngineOptions.TaskSocket"/>.</summary>
    public static ContainerConfig WithTaskSocket(ContainerConfig config, DockerEngineOptions options)
    {
        var spec = config.Spec.Clone();
        foreach (var mount in spec.Mounts.Where(mount => mount.Type == Mount.Types.MountType.Bind && mount.Source.StartsWith('/')))
        {
            mount.Source = Plain(mount.Source) == Plain(options.Socket) ? options.TaskSocket ?? mount.Source : mount.Source;
        }

        return config with { Spec = spec };

        // /var/run is a link to /run.
        static string Plain(string path) => Path.GetFullPath(path).Replace("/var/run/", "/run/", StringComparison.Ordinal).TrimEnd('/');
    }

    /// <summary>What of a container's network is in files, as bind mounts.</summary>
    public static IEnumerable<string> NetworkFiles(string folder) => [$"{folder}/hosts:/etc/hosts", $"{folder}/resolv.conf:/etc/resolv.conf"];

    /// <summary>An object within a request; added where it is missing.</summary>
    public static JsonObject ObjectIn(JsonObject parent, string name)
    {
        if (parent[name] is not JsonObject found)
        {
            parent[name] = found = [];
        }

        return found;
    }

    private static HostConfig HostOf(ContainerConfig config, bool isOnHost, string folder)
    {
        var (spec, resources) = (config.Spec, config.Resources);
        return new HostConfig
        {
            NetworkMode = isOnHost ? "host" : "none",
            Runtime = NamespaceRuntime.Name,
            // By the old form, of which the engine looks at the source only when it starts the container.
            Binds = [.. isOnHost ? [] : NetworkFiles(folder), .. config.Files.Select(file => $"{file.Value}:{file.Key}:ro")],
            Mounts = [.. spec.Mounts.Select(MountOf)],
            LogConfig = config.LogDriver is { Name.Length: > 0 } driver ? new LogConfig { Type = driver.Name, Config = driver.Options } : null!,
            ExtraHosts = [.. spec.Hosts.Select(entry => entry.Split(' ', 2)).Where(parts => parts.Length == 2).Select(parts => $"{parts[1]}:{parts[0]}")],
            DNS = isOnHost ? Some(spec.DnsConfig?.Nameservers) : null,
            DNSSearch = isOnHost ? Some(spec.DnsConfig?.Search) : null,
            DNSOptions = isOnHost ? Some(spec.DnsConfig?.Options) : null,
            GroupAdd = Some(spec.Groups),
            Privileged = config.Host.Privileged,
            Devices = [.. config.Host.Devices.Select(d => new DeviceMapping { PathOnHost = d.PathOnHost, PathInContainer = d.PathInContainer, CgroupPermissions = d.CgroupPermissions })],
            CapAdd = Some(spec.CapabilityAdd),
            CapDrop = Some(spec.CapabilityDrop),
            SecurityOpt = [.. SecurityOptions.Of(spec.Privileges)],
            ReadonlyRootfs = spec.ReadOnly,
            Init = spec.Init,
            Sysctls = spec.Sysctls,
            OomScoreAdj = spec.OomScoreAdj,
            PidsLimit = spec.PidsLimit > 0 ? spec.PidsLimit : null,
            Ulimits = [.. spec.Ulimits.Select(limit => new Ulimit { Name = limit.Name, Soft = limit.Soft, Hard = limit.Hard })],
            Memory = resources.Limits?.MemoryBytes ?? 0,
            NanoCPUs = resources.Limits?.NanoCpus ?? 0,
            MemoryReservation = resources.Reservations?.MemoryBytes ?? 0,
            MemorySwap = resources.SwapBytes switch { null => 0, < 0 => -1, var swap => (resources.Limits?.MemoryBytes ?? 0) + swap.Value },
            MemorySwappiness = resources.MemorySwappiness,
        };
    }

    private static Docker.DotNet.Models.Mount MountOf(Mount mount) => new()
    {
        Type = mount.Type is Mount.Types.MountType.Bind or Mount.Types.MountType.Volume or Mount.Types.MountType.Tmpfs ? mount.Type.ToString().ToLowerInvariant()
            : throw new ContainerException($"mounts of type {mount.Type.ToString().ToLowerInvariant()} are not supported: bind, volume and tmpfs are"),
        Source = mount.Source,
        Target = mount.Target,
        ReadOnly = mount.Readonly,
        BindOptions = mount.BindOptions is not { } bind ? null : new BindOptions
        {
            Propagation = bind.Propagation.ToString().ToLowerInvariant(),
            NonRecursive = bind.Nonrecursive,
            CreateMountpoint = bind.CreateMountpoint,
            ReadOnlyNonRecursive = bind.ReadonlyNonrecursive,
            ReadOnlyForceRecursive = bind.ReadonlyForceRecursive,
        },
        VolumeOptions = mount.VolumeOptions is not { } volume ? null : new VolumeOptions
        {
            NoCopy = volume.Nocopy,
            Labels = volume.Labels,
            Subpath = volume.Subpath.Length > 0 ? volume.Subpath : null,
            DriverConfig = volume.DriverConfig is not { } driver ? null : new Docker.DotNet.Models.Driver { Name = driver.Name, Options = driver.Options },
        },
        TmpfsOptions = mount.TmpfsOptions is not { } tmpfs ? null : new TmpfsOptions
        {
            SizeBytes = tmpfs.SizeBytes,
            Mode = tmpfs.Mode,
            Options = TmpfsMountOptions.Read(tmpfs.Options) is { Count: > 0 } options ? [.. options.Select(option => (IList<string>)[.. option])] : null,
        },
    };

    private static HealthcheckConfig? HealthOf(HealthConfig? health) => health is null ? null : new HealthcheckConfig
    {
        Test = Some(health.Test),
        Interval = health.Interval?.ToTimeSpan(),
        Timeout = health.Timeout?.ToTimeSpan(),
        StartPeriod = health.StartPeriod?.ToTimeSpan(),
        StartInterval = health.StartInterval?.ToTimeSpan(),
        Retries = health.Retries,
    };

    /// <summary>Null, which means the image's own, for what is empty.</summary>
    private static IList<string>? Some(IList<string>? words) => words is { Count: > 0 } ? words : null;

    /// <summary>The request as the engine reads it.</summary>
    public static JsonObject ToJson(CreateContainerParameters parameters)
    {
        var json = JsonSerializer.SerializeToNode(parameters, RequestJson.Default.CreateContainerParameters)!.AsObject();

        // In seconds, where all other durations are nanoseconds.
        json["StopTimeout"] = parameters.StopTimeout is { } time ? (long)Math.Ceiling(time.TotalSeconds) : null;
        return json;
    }
}
