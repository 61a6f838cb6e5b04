using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Specs;
using Endpoint = System.Collections.Generic.KeyValuePair<string, Docker.DotNet.Models.EndpointSettings>;

namespace SwarmNet.Cli.Migration;

/// <summary>
/// Turns Docker's description of a container into the request that creates it again. <c>Config</c> and <c>HostConfig</c> are passed on,
/// except where they depend on Docker's IDs or leave out something that Docker has decided. It does no IO.
/// </summary>
/// <param name="source">The container.</param>
/// <param name="containers">All of Docker's containers.</param>
internal sealed class ContainerRequest(SourceContainer source, List<ContainerDetails> containers)
{
    private const string Shared = "container:";

    // The engine applies or refuses these fields of HostConfig. It would ignore any other.
    private static readonly HashSet<string> s_known =
    [
        "Annotations", "AutoRemove", "Binds", "BlkioDeviceReadBps", "BlkioDeviceReadIOps", "BlkioDeviceWriteBps", "BlkioDeviceWriteIOps",
        "BlkioWeight", "BlkioWeightDevice", "CapAdd", "CapDrop", "CgroupParent", "CgroupnsMode", "ConsoleSize", "ContainerIDFile",
        "CpuPeriod", "CpuQuota", "CpuRealtimePeriod", "CpuRealtimeRuntime", "CpuShares", "CpusetCpus", "CpusetMems", "DeviceCgroupRules",
        "DeviceRequests", "Devices", "Dns", "DnsOptions", "DnsSearch", "ExtraHosts", "GroupAdd", "IOMaximumBandwidth", "IOMaximumIOps",
        "Init", "IpcMode", "Isolation", "KernelMemoryTCP", "Links", "LogConfig", "MaskedPaths", "Memory", "MemoryReservation", "MemorySwap",
        "MemorySwappiness", "Mounts", "NanoCpus", "NetworkMode", "OomKillDisable", "OomScoreAdj", "PidMode", "PidsLimit", "PortBindings",
        "Privileged", "PublishAllPorts", "ReadonlyPaths", "ReadonlyRootfs", "RestartPolicy", "Runtime", "SecurityOpt", "ShmSize",
        "StorageOpt", "Sysctls", "Tmpfs", "UTSMode", "Ulimits", "UsernsMode", "VolumeDriver", "VolumesFrom",
    ];

    /// <summary>The first setting that the engine would ignore; null if there is none.</summary>
    public string? IgnoredSetting => RawHost.Properties().Find(one => !s_known.Contains(one.Name) && IsSet(one.Value))?.Name;

    /// <summary>The names of its networks, without those that every engine has.</summary>
    public IEnumerable<string> Networks => Endpoints.Select(endpoint => endpoint.Key).Where(name => name != "bridge");

    public bool HasChosenAddress => Endpoints.Exists(endpoint => ChosenAddresses(endpoint).Exists);

    /// <summary>The containers whose namespaces, volumes or links it uses. A missing one is named by its reference.</summary>
    public IEnumerable<string> Owners =>
        Modes.Select(mode => OwnerIn(mode.Value)).OfType<string>().Concat(References(Host.VolumesFrom)).Concat(References(Host.Links))
            .Select(NameOf)

            // On a user-defined network, a link to a container that does not run is only an unused alias.
            .Concat(Endpoints.SelectMany(endpoint => References(endpoint.Value.Links))
                .Where(key => Find(key) is { State.Running: true }).Select(NameOf));

    private ContainerDetails Container => source.Inspected;

    private ContainerDetails.HostSettings Host => Container.HostConfig;

    private Json RawHost => Container.Answer.At("HostConfig");

    private (string Name, string Value)[] Modes =>
        [("NetworkMode", Host.NetworkMode), ("PidMode", Host.PidMode), ("IpcMode", Host.IpcMode)];

    private List<Endpoint> Endpoints =>
        [.. Container.NetworkSettings.Networks.Entries.Where(endpoint => endpoint.Key is not ("host" or "none"))];

    public JsonObject Build()
    {
        var (request, host) = (Container.Answer.At("Config").ToNode(), RawHost.ToNode());
        if (!source.IsImageNamed)
        {
            request["Image"] = Container.Image;
        }

        // Docker shows an entrypoint that was cleared like one that was not given.
        if (Container.Config.Entrypoint.Count == 0 && source.Image?.Config.Entrypoint?.Count > 0)
        {
            request["Entrypoint"] = new JsonArray();
        }

        // Any other host name stays, even a generated one, because some programs name their data after it.
        if (OwnerIn(Host.NetworkMode) is not null || Host.UTSMode == "host")
        {
            request.Remove("Hostname");
        }

        host["NetworkMode"] = NetworkMode();
        foreach (var mode in Modes.Where(mode => OwnerIn(mode.Value) is not null))
        {
            host[mode.Name] = Shared + NameOf(OwnerIn(mode.Value)!);
        }

        host.With("VolumesFrom", WithNames(Host.VolumesFrom)).With("Links", WithNames(Host.Links).Order(StringComparer.Ordinal));
        NameAnonymousVolumes(host);
        (host["Annotations"] ??= new JsonObject())[CarriedContainer.Annotation] = Container.Id;
        var endpoints = new JsonObject(Endpoints.Select(endpoint => KeyValuePair.Create(endpoint.Key, (JsonNode?)Settings(endpoint))));
        return request.With("HostConfig", host).With("NetworkingConfig", new JsonObject().With("EndpointsConfig", endpoints));
    }

    private static bool IsSet(Json value) => value.ValueKind switch
    {
        JsonValueKind.Array => value.Items().Count > 0,
        JsonValueKind.Object => value.Properties().Count > 0,
        _ => value.Raw() is not ("" or "\"\"" or "0" or "false"),
    };

    /// <summary>The containers in a list of <c>CONTAINER[:SUFFIX]</c>.</summary>
    private static IEnumerable<string> References(IList<string>? list) => (list ?? []).Select(item => item.Split(':')[0]);

    private static string Clean(string path) => Path.GetFullPath(path, "/").TrimEnd('/');

    private static string? OwnerIn(string mode) => mode.StartsWith(Shared, StringComparison.Ordinal) ? mode[Shared.Length..] : null;

    private ContainerDetails? Find(string key) => containers.Find(other => other.Name.TrimStart('/') == key.TrimStart('/'))
        ?? containers.Find(other => other.Id.StartsWith(key, StringComparison.Ordinal));

    private string NameOf(string key) => (Find(key)?.Name ?? key).TrimStart('/');

    private IEnumerable<string> WithNames(IList<string>? list) =>
        (list ?? []).Select(item => item.Split(':')).Select(parts => string.Join(':', [NameOf(parts[0]), .. parts[1..]]));

    /// <summary>Docker keeps the mode as it was given, which may be a network's ID, or a network that the container has left.</summary>
    private string NetworkMode()
    {
        var mode = Host.NetworkMode;
        return mode == "host" ? mode : Endpoints.Find(endpoint => endpoint.Key == (mode == "default" ? "bridge" : mode)).Key
            ?? Endpoints.Find(endpoint => endpoint.Value.NetworkID.StartsWith(mode, StringComparison.Ordinal)).Key
            ?? Endpoints.FirstOrDefault().Key ?? "none";
    }

    private Json Stored(Endpoint endpoint) => source.Stored.At("NetworkSettings", "Networks", endpoint.Key);

    /// <summary>On a swarm network, Docker writes the address that a manager has assigned into the same field.</summary>
    private Json ChosenAddresses(Endpoint endpoint) =>
        !Stored(endpoint).IsTrue("IPAMOperational")
        && Container.Answer.At("NetworkSettings", "Networks", endpoint.Key, "IPAMConfig") is var given && IsSet(given)
            ? given
            : Json.Absent;

    private JsonObject Settings(Endpoint endpoint) => new JsonObject()
        .With("IPAMConfig", ChosenAddresses(endpoint) is { Exists: true } chosen ? chosen.ToNode() : null)
        .With("MacAddress", Stored(endpoint).Text("DesiredMacAddress"))
        .With("Aliases", (endpoint.Value.Aliases ?? []).Where(_ => endpoint.Key != "bridge"))
        .With("Links", WithNames(endpoint.Value.Links))
        .With("DriverOpts", endpoint.Value.DriverOpts.Entries)
        .With("GwPriority", endpoint.Value.GwPriority is not 0 and var priority ? priority : (long?)null);

    /// <summary>The request would otherwise give the container new, empty volumes.</summary>
    private void NameAnonymousVolumes(JsonObject host)
    {
        // A bind that is only a path asks for an anonymous volume.
        var binds = Host.Binds.Select(bind => bind.Split(':')).Where(parts => parts.Length > 1).ToList();
        var mounts = RawHost.Items("Mounts").ConvertAll(mount => mount.ToNode());
        var borrowed = References(Host.VolumesFrom).SelectMany(key => Find(key)?.Mounts ?? [])
            .Select(mount => (mount.Name ?? "", mount.Destination)).ToHashSet();
        var tmpfs = Host.Tmpfs.Keys.Select(Clean);
        var taken = binds.Select(parts => Clean(parts[1])).Concat(tmpfs).ToHashSet();
        foreach (var volume in Container.Mounts.Where(mount => mount.Type == "volume")
            .OrderBy(mount => mount.Destination, StringComparer.Ordinal))
        {
            var (name, target) = (volume.Name ?? "", volume.Destination);
            if (mounts.Find(mount => Clean((string?)mount["Target"] ?? "") == Clean(target)) is { } asked)
            {
                asked.With("Source", (string?)asked["Type"] == "volume" ? name : "");
            }
            else if (!taken.Contains(Clean(target)) && !borrowed.Contains((name, target)))
            {
                mounts.Add(new JsonObject().With("Type", "volume").With("Source", name).With("Target", target)
                    .With("ReadOnly", !volume.RW).With("VolumeOptions", new JsonObject().With("NoCopy", true)));
            }
        }

        host.Remove("Binds");
        host.With("Binds", binds.Select(parts => string.Join(':', parts))).With("Mounts", new JsonArray([.. mounts]));
    }
}
