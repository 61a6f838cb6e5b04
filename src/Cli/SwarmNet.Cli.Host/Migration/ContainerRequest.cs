using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Migration;

/// <summary>
/// Turns Docker's description of a container into the request that creates it again. <c>Config</c> and <c>HostConfig</c> are passed on,
/// except where they depend on Docker's IDs or leave out something that Docker has decided. It does no IO.
/// </summary>
/// <param name="source">The container.</param>
/// <param name="containers">All of Docker's containers.</param>
internal sealed class ContainerRequest(SourceContainer source, List<Json> containers)
{
    private const string Shared = "container:";

    private static readonly string[] s_modes = ["NetworkMode", "PidMode", "IpcMode"];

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
    public string? IgnoredSetting => Host.Properties().Find(one => !s_known.Contains(one.Name) && IsSet(one.Value))?.Name;

    /// <summary>The names of its networks, without those that every engine has.</summary>
    public IEnumerable<string> Networks => Endpoints.Select(endpoint => endpoint.Name).Where(name => name != "bridge");

    public bool HasChosenAddress => Endpoints.Exists(endpoint => ChosenAddresses(endpoint).Exists);

    /// <summary>The containers whose namespaces, volumes or links it uses. A missing one is named by its reference.</summary>
    public IEnumerable<string> Owners =>
        s_modes.Select(OwnerOf).OfType<string>().Concat(References(Host, "VolumesFrom")).Concat(References(Host, "Links")).Select(NameOf)

            // On a user-defined network, a link to a container that does not run is only an unused alias.
            .Concat(Endpoints.SelectMany(endpoint => References(endpoint.Value, "Links"))
                .Where(key => Find(key).IsTrue("State", "Running")).Select(NameOf));

    private Json Container => source.Inspected;

    private Json Host => Container.At("HostConfig");

    private List<JsonMember> Endpoints =>
        Container.Properties("NetworkSettings", "Networks").FindAll(endpoint => endpoint.Name is not ("host" or "none"));

    public JsonObject Build()
    {
        var (request, host) = (Container.At("Config").ToNode(), Host.ToNode());
        if (!source.IsImageNamed)
        {
            request["Image"] = Container.Text("Image");
        }

        // Docker shows an entrypoint that was cleared like one that was not given.
        if (Container.Items("Config", "Entrypoint").Count == 0 && source.Image.Items("Config", "Entrypoint").Count > 0)
        {
            request["Entrypoint"] = new JsonArray();
        }

        // Any other host name stays, even a generated one, because some programs name their data after it.
        if (OwnerOf("NetworkMode") is not null || Host.Text("UTSMode") == "host")
        {
            request.Remove("Hostname");
        }

        host["NetworkMode"] = NetworkMode();
        foreach (var mode in s_modes.Where(mode => OwnerOf(mode) is not null))
        {
            host[mode] = Shared + NameOf(OwnerOf(mode)!);
        }

        host.With("VolumesFrom", WithNames(Host, "VolumesFrom")).With("Links", WithNames(Host, "Links").Order(StringComparer.Ordinal));
        NameAnonymousVolumes(host);
        (host["Annotations"] ??= new JsonObject())[CarriedContainer.Annotation] = Container.Text("Id");
        var endpoints = new JsonObject(Endpoints.Select(endpoint => KeyValuePair.Create(endpoint.Name, (JsonNode?)Settings(endpoint))));
        return request.With("HostConfig", host).With("NetworkingConfig", new JsonObject().With("EndpointsConfig", endpoints));
    }

    private static bool IsSet(Json value) => value.ValueKind switch
    {
        JsonValueKind.Array => value.Items().Count > 0,
        JsonValueKind.Object => value.Properties().Count > 0,
        _ => value.Raw() is not ("" or "\"\"" or "0" or "false"),
    };

    /// <summary>The containers in a list of <c>CONTAINER[:SUFFIX]</c>.</summary>
    private static IEnumerable<string> References(Json parent, string list) => parent.Items(list).Select(item => item.Text().Split(':')[0]);

    private static string Clean(string path) => Path.GetFullPath(path, "/").TrimEnd('/');

    private string? OwnerOf(string mode) =>
        Host.Text(mode) is var text && text.StartsWith(Shared, StringComparison.Ordinal) ? text[Shared.Length..] : null;

    private Json Find(string key) => containers.Find(other => other.Text("Name").TrimStart('/') == key.TrimStart('/'))
        ?? containers.Find(other => other.Text("Id").StartsWith(key, StringComparison.Ordinal)) ?? Json.Absent;

    private string NameOf(string key) => (Find(key) is { Exists: true } other ? other.Text("Name") : key).TrimStart('/');

    private IEnumerable<string> WithNames(Json parent, string list) =>
        parent.Items(list).Select(item => item.Text().Split(':')).Select(parts => string.Join(':', [NameOf(parts[0]), .. parts[1..]]));

    /// <summary>Docker keeps the mode as it was given, which may be a network's ID, or a network that the container has left.</summary>
    private string NetworkMode()
    {
        var mode = Host.Text("NetworkMode");
        return mode == "host" ? mode : (Endpoints.Find(endpoint => endpoint.Name == (mode == "default" ? "bridge" : mode))
            ?? Endpoints.Find(endpoint => endpoint.Value.Text("NetworkID").StartsWith(mode, StringComparison.Ordinal))
            ?? Endpoints.FirstOrDefault())?.Name ?? "none";
    }

    private Json Stored(JsonMember endpoint) => source.Stored.At("NetworkSettings", "Networks", endpoint.Name);

    /// <summary>On a swarm network, Docker writes the address that a manager has assigned into the same field.</summary>
    private Json ChosenAddresses(JsonMember endpoint) =>
        !Stored(endpoint).IsTrue("IPAMOperational") && endpoint.Value.At("IPAMConfig") is var given && IsSet(given) ? given : Json.Absent;

    private JsonObject Settings(JsonMember endpoint) => new JsonObject()
        .With("IPAMConfig", ChosenAddresses(endpoint) is { Exists: true } chosen ? chosen.ToNode() : null)
        .With("MacAddress", Stored(endpoint).Text("DesiredMacAddress"))
        .With("Aliases", endpoint.Value.Items("Aliases").Select(alias => alias.Text()).Where(_ => endpoint.Name != "bridge"))
        .With("Links", WithNames(endpoint.Value, "Links"))
        .With("DriverOpts", MigratingHost.Map(endpoint.Value.At("DriverOpts")))
        .With("GwPriority", endpoint.Value.Number("GwPriority") is not 0 and var priority ? priority : (long?)null);

    /// <summary>The request would otherwise give the container new, empty volumes.</summary>
    private void NameAnonymousVolumes(JsonObject host)
    {
        // A bind that is only a path asks for an anonymous volume.
        var binds = Host.Items("Binds").Select(bind => bind.Text().Split(':')).Where(parts => parts.Length > 1).ToList();
        var mounts = Host.Items("Mounts").ConvertAll(mount => mount.ToNode());
        var borrowed = References(Host, "VolumesFrom").SelectMany(key => Find(key).Items("Mounts"))
            .Select(mount => (mount.Text("Name"), mount.Text("Destination"))).ToHashSet();
        var tmpfs = Host.Properties("Tmpfs").Select(mount => Clean(mount.Name));
        var taken = binds.Select(parts => Clean(parts[1])).Concat(tmpfs).ToHashSet();
        foreach (var volume in Container.Items("Mounts").Where(mount => mount.Text("Type") == "volume")
            .OrderBy(mount => mount.Text("Destination"), StringComparer.Ordinal))
        {
            var (name, target) = (volume.Text("Name"), volume.Text("Destination"));
            if (mounts.Find(mount => Clean((string?)mount["Target"] ?? "") == Clean(target)) is { } asked)
            {
                asked.With("Source", (string?)asked["Type"] == "volume" ? name : "");
            }
            else if (!taken.Contains(Clean(target)) && !borrowed.Contains((name, target)))
            {
                mounts.Add(new JsonObject().With("Type", "volume").With("Source", name).With("Target", target)
                    .With("ReadOnly", !volume.IsTrue("RW")).With("VolumeOptions", new JsonObject().With("NoCopy", true)));
            }
        }

        host.Remove("Binds");
        host.With("Binds", binds.Select(parts => string.Join(':', parts))).With("Mounts", new JsonArray([.. mounts]));
    }
}
