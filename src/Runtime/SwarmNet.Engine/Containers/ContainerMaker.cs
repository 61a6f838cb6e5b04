using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Engine.Containers.Cdi;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Volumes;
using SwarmNet.Engine.Volumes.Plugins;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>Makes containers: their folders, their mounts, and the bundles that the OCI runtime takes. Nothing runs here.</summary>
internal sealed class ContainerMaker(
    ContainerEngineOptions options,
    ImageStore images,
    VolumeStore volumes,
    PluginVolumes plugins,
    ContainerTable containers,
    OciRuntimes runtimes,
    TimeProvider time)
{
    // Names of the form "swarmnet.*" are those of labels.
    private const string DefaultsAnnotation = "swarmnet/defaults";

    /// <summary>Identifies the engine's default init and seccomp profile in a bundle; null for the built-in ones.</summary>
    private readonly string? _defaults = options is { Init: false, Seccomp: null } ? null
        : $"{options.Init} {Convert.ToHexStringLower(SHA256.HashData(options.Seccomp?.ToByteArray() ?? []))}";

    public string Folder { get; } = Path.Combine(options.StateFolder, "containers");

    /// <summary>Makes a container whose network is not known yet. The caller gets its first turn.</summary>
    /// <exception cref="ContainerException">What it is to be made from is wrong, or this host cannot do it. Its folder is there, and <paramref name="undo"/> was called with it.</exception>
    public Container Make(ContainerConfig config, ImageRecord image, Action<Container> undo)
    {
        var spec = config.Spec;
        var runtimePath = runtimes.PathOf(config.Host.Runtime);
        _ = runtimes.At(runtimePath);
        HostConfinement.Check(spec.Privileges);
        config = config with
        {
            LogDriver = ContainerLogLimits.WithDefaults(config.LogDriver, options.LogDriver),
            Host = WithDefaultModes(config.Host, options, Cgroups.IsVersion2),
        };
        _ = ContainerLogLimits.Read(config.LogDriver);
        var view = ViewOf(image);
        var defaults = image.Config.Config;
        var id = ReplicaNames.NotNumeric(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32)));
        var hostname = spec.Hostname.Length > 0 ? spec.Hostname
            : containers.All.FirstOrDefault(c => config.Host.NetworkMode == "container:" + c.Id) is { } other ? other.File.Hostname
            : config.Host.NetworkMode == "host" || config.Host.UTSMode == "host" ? options.Hostname ?? Environment.MachineName : id[..12];
        var user = spec.User.Length > 0 ? spec.User : defaults?.User ?? "";
        var file = new ContainerFile
        {
            Id = id,
            Config = config,
            ImageId = image.Id,
            Created = time.GetUtcNow(),
            Command = CommandLine(spec, defaults),
            Environment = ContainerEnvironment.Asked(spec, defaults),
            ExposedPorts = [.. config.Host.ExposedPorts.Union(defaults?.ExposedPorts?.Keys ?? [])],
            RuntimePath = runtimePath,
            Hostname = hostname,
            WorkingFolder = spec.Dir.Length > 0 ? spec.Dir : defaults?.WorkingDir is { Length: > 0 } folder ? folder : "/",
            User = user,
            Labels = new Dictionary<string, string>([.. (defaults?.Labels ?? new Dictionary<string, string>()).Where(l => !spec.Labels.ContainsKey(l.Key)), .. spec.Labels]),
            Lower = string.Join(':', image.MountedLayers.Select(LayerStore.Name).Reverse().Distinct()),
            Cgroup = CgroupOf(config.Host.CgroupParent, id),
            StopSignal = StopSignal(spec, defaults),
        };
        var container = containers.Add(id, config.Name, name =>
        {
            var created = Container.Create(Path.Combine(Folder, id), file with { Config = config with { Name = name } });
            ContainerTurn.First(created);
            return created;
        });
        try
        {
            MakeBundle(container, view, defaults);
            if (container.Owner.Length == 0)
            {
                Files.WorkingDirectory.AddToRoot(container, view);
            }

            return container;
        }
        catch
        {
            using var turn = container.Turn;
            undo(container);
            throw;
        }
    }

    /// <summary>Writes the runtime's document anew, after a change of what it follows from.</summary>
    public void Remake(Container container)
    {
        var image = images.Inspect(container.File.ImageId);
        MakeBundle(container, ViewOf(image), image.Config.Config);
    }

    /// <summary>As in Docker, a container on another's network takes that one's host and domain name at each start.</summary>
    public void TakeNamesOf(Container container, Container owner)
    {
        var (name, domain) = (owner.File.Hostname, owner.File.Config.Host.Domainname);
        if ((name, domain) != (container.File.Hostname, container.File.Config.Host.Domainname))
        {
            container.Change(file => file with
            {
                Hostname = name,
                Config = file.Config with { Host = file.Config.Host with { Domainname = domain } },
            });
            Remake(container);
        }
    }

    /// <summary>The image's file tree, for names of users and folders.</summary>
    public LayerView ViewOf(Container container) => ViewOf(images.Find(container.File.ImageId));

    private LayerView ViewOf(ImageRecord? image) => new([.. image?.MountedLayers.Select(images.Layers.PathOf) ?? []]);

    /// <summary>What depends on the network: namespace, hosts, name servers. Stored at once with the options that it follows from, where those are new.</summary>
    public void Connect(Container container, Sandbox sandbox, HostOptions? host = null)
    {
        container.Change(file => Connected(file, sandbox, host));
        WriteNetworkFiles(container, sandbox);
    }

    /// <summary>Connects a container that is about to be launched. The launch stores its record, which saves one sync.</summary>
    public void ConnectForLaunch(Container container, Sandbox sandbox)
    {
        container.Stage(file => Connected(file, sandbox, host: null));
        WriteNetworkFiles(container, sandbox);
    }

    private static ContainerFile Connected(ContainerFile file, Sandbox sandbox, HostOptions? host) => file with
    {
        Config = file.Config with { Host = host ?? file.Config.Host },
        NetworkNamespace = sandbox.NamespacePath,
        Endpoints = sandbox.Endpoints,
        GatewayInterface = sandbox.GatewayInterface,
        Ports = sandbox.Ports,
        IsChangingNetworks = false,
    };

    private void WriteNetworkFiles(Container container, Sandbox sandbox)
    {
        var (name, domain) = (container.File.Hostname, container.File.Config.Host.Domainname);
        var full = domain.Length > 0 ? $"{name}.{domain}" : name;
        var names = full.Split('.') is [var first, _, ..] ? $"{full} {first}" : full;
        var hosts = sandbox.HostsFile(WithHostGateway(container.File.Config.Spec), names);

        // In place: a container that runs has the files mounted, not their names.
        Container.WriteInPlace(Path.Combine(container.Folder, "resolv.conf"), Encoding.UTF8.GetBytes(sandbox.ResolvConf));
        Container.WriteInPlace(Path.Combine(container.Folder, "hostname"), Encoding.UTF8.GetBytes(name + "\n"));
        Container.WriteInPlace(Path.Combine(container.Folder, "hosts"), Encoding.UTF8.GetBytes(hosts));
    }

    /// <summary>Puts variables of linked containers into its environment, where it has none of the same name, and for those of its last start.</summary>
    public void SetLinked(Container container, IReadOnlyList<string> variables)
    {
        var previous = container.File.LinkVariableNames;
        if (variables.Count + previous.Count == 0)
        {
            return;
        }

        CurrentBundle(container);
        var own = container.File.Environment.Select(ContainerEnvironment.Name).ToHashSet(StringComparer.Ordinal);
        var linked = variables.Where(variable => !own.Contains(ContainerEnvironment.Name(variable))).ToDictionary(ContainerEnvironment.Name, StringComparer.Ordinal);
        var stale = previous.Concat(linked.Keys).ToHashSet(StringComparer.Ordinal);
        if (stale.Count > previous.Count)
        {
            container.Change(file => file with { LinkVariableNames = [.. stale] });
        }

        foreach (var name in new[] { "config.json", "process.json" })
        {
            var path = Path.Combine(container.Folder, name);
            var document = JsonNode.Parse(File.ReadAllText(path))!;
            var environment = (document["process"] ?? document)["env"]!.AsArray();
            environment.RemoveAll(variable => stale.Contains(ContainerEnvironment.Name((string)variable!)));
            foreach (var variable in linked.Values)
            {
                environment.Add((JsonNode)variable!);
            }

            Container.Write(path, Encoding.UTF8.GetBytes(document.ToJsonString()));
        }
    }

    /// <summary>Completes the bundle with what is only known at the start, and returns it.</summary>
    public JsonObject PrepareStart(Container container)
    {
        var bundle = CurrentBundle(container);
        var user = ContainerAccounts.UserOf(container, ViewOf(container));

        // After a reboot, a device's old numbers can be those of another disk.
        var hasDevices = container.File.Config.Host is { Privileged: true } or { Devices.Count: > 0 };

        // The capabilities that the host can give may have changed too.
        var hasAll = container.File.Config.Spec.CapabilityAdd.Contains("ALL", StringComparer.OrdinalIgnoreCase);
        if (hasDevices || hasAll || !ContainerAccounts.RunsAs(bundle["process"]!, container.File, user))
        {
            Remake(container);
            bundle = CurrentBundle(container);
        }

        BundleCompletion.Apply(bundle, container, containers);
        var (runtime, host) = (runtimes.Of(container), container.File.Config.Host);
        container.UnknownFilter = runtime.IsCrun ? runtime.Filters.Apply(bundle, host.Annotations.Keys, $"{runtime.Written.Ticks}") : null;

        // In a PID namespace of its own, all processes end with the first.
        var endsPlainly = Path.Combine(container.Folder, Shim.ShimOrder.EndsPlainlyName);
        File.Delete(endsPlainly);
        if (runtime.IsCrun && host.PidMode.Length == 0 && bundle["hooks"] is null)
        {
            File.WriteAllBytes(endsPlainly, []);
        }

        Container.Write(Path.Combine(container.Folder, "config.json"), Encoding.UTF8.GetBytes(bundle.ToJsonString()));
        return bundle;
    }

    /// <summary>
    /// Reads the bundle. One that is unreadable or out of date is made again, since all of it follows from the record. That is why its
    /// files need no sync.
    /// </summary>
    private JsonObject CurrentBundle(Container container)
    {
        if (container.File.IsFromFormat1)
        {
            // That bundle has other paths for secrets, and leaves it to the shim to fill volumes.
            Remake(container);
            container.EmptyIo();
            container.Change(static file => file with { IsFromFormat1 = false });
        }

        var path = Path.Combine(container.Folder, "config.json");
        var bundle = ReadOrSetAside(path, static document => document["process"] is JsonObject);
        var process = ReadProcess(container);
        var limits = OciBundle.Rlimits(container.File.Config.Spec, options.Ulimits).ToJsonString();
        if (bundle is not null && process is not null && (bundle["process"]!["rlimits"]?.ToJsonString() ?? "[]") == limits
            && (string?)bundle["annotations"]?[DefaultsAnnotation] == _defaults)
        {
            return bundle;
        }

        Remake(container);
        return JsonNode.Parse(File.ReadAllText(path))!.AsObject();
    }

    /// <summary>The variables that its links got at its last start. <c>exec</c> needs them also after the bundle is made again.</summary>
    private static IEnumerable<string> LinkedVariablesOf(Container container) =>
        container.File.LinkVariableNames is { Count: > 0 } names && ReadProcess(container) is { } process
            ? process["env"]!.AsArray().Select(variable => (string)variable!).Where(one => names.Contains(ContainerEnvironment.Name(one)))
            : [];

    private static JsonObject? ReadProcess(Container container) =>
        ReadOrSetAside(Path.Combine(container.Folder, "process.json"), static document => document["env"] is JsonArray);

    /// <summary>Returns null for a file that is missing or damaged. A damaged one is renamed, unless it has nothing to keep.</summary>
    private static JsonObject? ReadOrSetAside(string path, Func<JsonObject, bool> isComplete)
    {
        var text = File.Exists(path) ? File.ReadAllText(path) : "";
        if (text.All(character => character == '\0'))
        {
            // A power cut leaves a file that was not synced empty, or full of zeros.
            return null;
        }

        try
        {
            if (JsonNode.Parse(text) is JsonObject document && isComplete(document))
            {
                return document;
            }
        }
        catch (System.Text.Json.JsonException)
        {
            // It is set aside like any other damaged file.
        }

        File.Move(path, path + ".damaged", overwrite: true);
        return null;
    }

    public bool HasStopSignal(Container container) =>
        container.File.Config.Spec.StopSignal.Length > 0
            || images.Find(container.File.ImageId)?.Config.Config?.StopSignal is { Length: > 0 };

    /// <summary>The modes are stored with the container, so a later change of the defaults does not affect it.</summary>
    public static HostOptions WithDefaultModes(HostOptions host, ContainerEngineOptions options, bool isCgroup2) => host with
    {
        ShmSize = host.ShmSize > 0 ? host.ShmSize : options.ShmSize(),
        IpcMode = host.IpcMode.Length > 0 ? host.IpcMode : options.IpcMode,
        CgroupnsMode = host.CgroupnsMode.Length > 0 || (host.Privileged && !isCgroup2) ? host.CgroupnsMode : options.CgroupnsMode,
    };

    public static int StopSignal(ContainerSpec spec, ImageConfig? config)
    {
        var name = spec.StopSignal.Length > 0 ? spec.StopSignal : config?.StopSignal;
        return string.IsNullOrEmpty(name) ? SIGTERM
            : SignalNames.TryParse(name, out var number) ? number
            : throw new ContainerException($"Invalid signal: {name}");
    }

    /// <summary>As in Docker, <c>..</c> stops at the root of the hierarchy.</summary>
    public static string CgroupIn(string parent, string id) => parent.Any(char.IsControl)
        ? throw new ContainerException($"invalid cgroup parent {parent}: give a path without control characters")
        : Path.GetFullPath($"/{parent}/{id}");

    public static void CheckCgroupParent(string parent)
    {
        if (parent.Length > 0 && SystemdScope.IsBooted && !SystemdScope.IsSlice(parent))
        {
            throw new ContainerException("cgroup-parent for systemd cgroup should be a valid slice named as \"xxx.slice\"");
        }
    }

    public static string FindInit() => Programs.Find("docker-init") ?? Programs.Find("tini-static") ?? Programs.Find("tini")
        ?? Programs.Find("catatonit") ?? Array.Find(["/usr/libexec/podman/catatonit"], File.Exists)
        ?? throw new ContainerException("--init needs docker-init, tini or catatonit on this node: install one of them");

    private static string[] CommandLine(ContainerSpec spec, ImageConfig? config)
    {
        string[] command = spec.Command.Count > 0 ? [.. spec.Command, .. spec.Args]
            : [.. config?.Entrypoint ?? [], .. spec.Args.Count > 0 ? spec.Args : config?.Cmd ?? (IReadOnlyList<string>)[]];
        return command.Length > 0 ? command : throw new ContainerException("no command specified");
    }

    /// <summary>A standalone container may get its user by <c>cp</c>. Until then the bundle has a placeholder, and a start fails.</summary>
    private static ContainerUser UserForBundle(Container container, LayerView view)
    {
        const uint Nobody = 65534;
        try
        {
            return ContainerAccounts.UserOf(container, view);
        }
        catch (ContainerException) when (container.Owner.Length == 0)
        {
            return new ContainerUser(Nobody, Nobody, [], "/");
        }
    }

    private string CgroupOf(string parent, string id)
    {
        if (parent.Length == 0)
        {
            return Cgroups.PathOf(options.CgroupParent, id);
        }

        CheckCgroupParent(parent);
        var path = CgroupIn(parent, id);
        return SystemdScope.IsBooted ? SystemdScope.PathIn(parent, id) + "/container" : path;
    }

    private ContainerSpec WithHostGateway(ContainerSpec spec) => options.HostGatewayAddresses.Count == 0 ? spec : new()
    {
        Hosts =
        {
            spec.Hosts.SelectMany(line => line.Split(' ', 2) is ["host-gateway", var names]
                ? options.HostGatewayAddresses.Select(address => $"{address} {names}")
                : [line]),
        },
    };

    /// <summary>The mode "default" is the daemon's setting for a task, and the built-in profile for a standalone container.</summary>
    private ContainerConfig WithSeccomp(ContainerConfig config)
    {
        var own = config.Spec.Privileges?.Seccomp;
        if (options.Seccomp is null || config.Host.Privileged || (own is not null && (own.Mode != 0 || config.Owner.Length == 0)))
        {
            return config;
        }

        var spec = config.Spec.Clone();
        (spec.Privileges ??= new()).Seccomp = options.Seccomp;
        return config with { Spec = spec };
    }

    private void MakeBundle(Container container, LayerView view, ImageConfig? defaults)
    {
        var (config, file) = (container.File.Config, container.File);
        var features = runtimes.Of(container).Features();
        var plan = MountPlan.Make(container, defaults, view, volumes, plugins, features, options);
        if (!file.Subpaths.SequenceEqual(plan.Subpaths) || !file.MountPoints.SequenceEqual(plan.Points))
        {
            container.Change(file => file with { Subpaths = plan.Subpaths, MountPoints = plan.Points });
        }

        var mounts = plan.Mounts;
        var user = UserForBundle(container, view);
        var command = file.Command;
        if ((config.Spec.Init ?? options.Init) && config.Host.PidMode.Length == 0)
        {
            mounts = [.. mounts, new OciMount("/sbin/docker-init", "bind", FindInit(), "bind", "ro")];
            command = ["/sbin/docker-init", "--", .. command];
        }

        var named = config.Host.Devices.Where(device => HostDevice.IsCdiName(device.PathOnHost)).ToList();
        var cdi = CdiEdits.Find(named.Select(device => device.PathOnHost), options.CdiFolders);
        var devices = cdi.Devices(user).Concat(config.Host.Devices.Except(named).SelectMany(OciDevice.Find));
        var bundle = new OciBundle
        {
            Config = WithSeccomp(config),
            RootPath = container.RootFolder,
            Hostname = file.Hostname,
            CgroupPath = file.Cgroup,
            Command = command,
            Environment = cdi.Environment([.. ContainerEnvironment.Of(file, user.Home), .. LinkedVariablesOf(container)]),

            // The runtime makes it where it is missing, but not at the end of a link.
            WorkingFolder = view.Resolve(file.WorkingFolder),
            User = user with { Groups = [.. user.Groups.Union(cdi.Groups)] },
            Mounts = cdi.Mounts(mounts),
            RootPropagation = plan.RootPropagation,
            HasMemoryCgroup = Cgroups.HasMemory,
            HasSwapLimit = Cgroups.HasSwapLimit,
            IsCgroup2 = Cgroups.IsVersion2,
            Confinement = HostConfinement.Current,
            Devices = [.. devices.UnionBy(config.Host.Privileged ? OciDevice.All() : [], device => device.Path)],
            DefaultUlimits = options.Ulimits,
        };
        var document = bundle.ToJson();
        if (_defaults is not null)
        {
            document["annotations"]![DefaultsAnnotation] = _defaults;
        }

        cdi.AddHooks(document);
        features.Check(document);
        Container.Write(Path.Combine(container.Folder, "process.json"), Encoding.UTF8.GetBytes(bundle.Process([]).ToJsonString()));
        Container.Write(Path.Combine(container.Folder, "config.json"), Encoding.UTF8.GetBytes(document.ToJsonString()));
    }
}
