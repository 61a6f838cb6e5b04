using System.Security.Cryptography;
using System.Text;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Volumes;
using SwarmNet.Engine.Volumes.Plugins;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>The mounts of a container: the system's, the configuration's, the image's volumes; checked, with Docker's texts.</summary>
internal sealed class MountPlan
{
    private static readonly string[] NetworkFiles = ["resolv.conf", "hostname", "hosts"];
    private static readonly string[] TmpfsDefaults = ["nosuid", "nodev", "noexec"];

    private readonly List<OciMount> _mounts = [];
    private readonly List<MountPoint> _points = [];
    private readonly Container _container;
    private readonly VolumeStore _volumes;
    private readonly PluginVolumes _plugins;
    private readonly LayerView _image;
    private readonly RuntimeFeatures _runtime;
    private readonly ContainerEngineOptions _options;
    private readonly List<string> _subpaths = [];

    private MountPlan(
        Container container, VolumeStore volumes, PluginVolumes plugins, LayerView image, RuntimeFeatures runtime,
        ContainerEngineOptions options) =>
        (_container, _volumes, _plugins, _image, _runtime, _options) = (container, volumes, plugins, image, runtime, options);

    /// <summary>All mounts, parents before children.</summary>
    public IReadOnlyList<OciMount> Mounts =>
    [
        .. System(_container.File.Config.Host)
            .Where(m => !Has(m.Destination) && !(Has("/dev") && m.Destination.StartsWith("/dev/", StringComparison.Ordinal))),
        .. _mounts.OrderBy(m => m.Destination.TrimEnd('/').Count(c => c == '/')),
    ];

    /// <summary>See <see cref="OciBundle.RootPropagation"/>.</summary>
    public string? RootPropagation => _mounts.Exists(m => m.Options.Any(MountPropagation.IsShared))
        || _points.Exists(p => MountPropagation.IsShared(p.Propagation)) ? "shared"
        : _points.Exists(p => MountPropagation.IsSlave(p.Propagation)) ? "rslave" : null;

    /// <summary>Where the shim attaches its clone of a shared bind's source.</summary>
    public static string CloneOf(Container container, string target) =>
        Path.Combine(container.Folder, "shared-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(target)), 0, 8));

    /// <summary>Where the shim attaches its clone of another container's <c>/dev/shm</c>.</summary>
    public static string SharedMemoryOf(Container container) => Path.Combine(container.Folder, "shm");

    /// <summary>See <see cref="ContainerFile.Subpaths"/>.</summary>
    public IReadOnlyList<string> Subpaths => _subpaths;

    /// <summary>What there is beside what every container has.</summary>
    public IReadOnlyList<MountPoint> Points => _points;

    private bool Has(string target) => _mounts.Exists(m => m.Destination.TrimEnd('/') == target.TrimEnd('/'));

    /// <summary>Whether no earlier bundle of the container has prepared this mount's source.</summary>
    private bool IsNew(string target) => _container.File.IsFromFormat1 || !_container.File.MountPoints.Any(p => p.Destination == target);

    private OciMount[] System(HostOptions host) =>
    [
        new("/proc", "proc", "proc", "nosuid", "noexec", "nodev"),
        new("/dev", "tmpfs", "tmpfs", "nosuid", "strictatime", "mode=755", "size=65536k"),
        new("/dev/pts", "devpts", "devpts", "nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"),
        new("/sys", "sysfs", "sysfs", "nosuid", "noexec", "nodev", host.Privileged ? "rw" : "ro"),
        new("/sys/fs/cgroup", "cgroup", "cgroup", host.Privileged ? "rw" : "ro", "nosuid", "noexec", "nodev"),
        new("/dev/mqueue", "mqueue", "mqueue", "nosuid", "noexec", "nodev"),
        .. host.IpcMode == "none" ? (OciMount[])[]
            : host.IpcMode == "host" ? [new("/dev/shm", "bind", "/dev/shm", ["rbind", "rprivate", .. RestrictionsOf("/dev/shm")])]
            : ContainerTable.IsShared(host.IpcMode)
                ? [new("/dev/shm", "bind", SharedMemoryOf(_container), ["rbind", "rprivate", .. TmpfsDefaults])]
            : [new("/dev/shm", "tmpfs", "shm", "nosuid", "noexec", "nodev", "mode=1777",
                $"size={(host.ShmSize > 0 ? host.ShmSize : 64 << 20)}")],
    ];

    /// <summary>Plans the mounts and makes the volumes, empty ones with what the image has in their place.</summary>
    /// <exception cref="ContainerException">A mount that cannot be made.</exception>
    public static MountPlan Make(
        Container container, ImageConfig? config, LayerView image, VolumeStore volumes, PluginVolumes plugins, RuntimeFeatures runtime,
        ContainerEngineOptions options)
    {
        var plan = new MountPlan(container, volumes, plugins, image, runtime, options);
        var spec = container.File.Config.Spec;
        foreach (var mount in spec.Mounts)
        {
            plan.Add(mount);
        }

        foreach (var target in (config?.Volumes?.Keys ?? []).Where(t => !plan.Has(t)))
        {
            plan.AddVolume(new Mount { Target = target });
        }

        foreach (var (target, source) in container.File.Config.Files)
        {
            plan._mounts.Add(new OciMount(target, "bind", source, "bind", "rprivate", "ro", "nosuid", "nodev", "exec"));
        }

        foreach (var name in NetworkFiles.Where(name => !plan.Has("/etc/" + name)))
        {
            var source = Path.Combine(container.Folder, name);
            plan._mounts.Add(new OciMount("/etc/" + name, "bind", source, ["rbind", "rprivate", .. spec.ReadOnly ? ["ro"] : (string[])[]]));
        }

        return plan;
    }

    /// <summary>The defaults and the given options, of which the last wins. Throws <see cref="FormatException"/>.</summary>
    public static List<string> TmpfsFlags(string wire)
    {
        var given = TmpfsMountOptions.Read(wire).ToLookup(
            option => option is ["defaults" or "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave"]);
        List<string> all = [.. TmpfsDefaults, .. TmpfsMountOptions.Parse(TmpfsMountOptions.Write([.. given[false]]))];
        var propagation = given[true].Select(option => option[0]).Where(word => word != "defaults").TakeLast(1);

        // The runtime lets a "no" stand beside its opposite, and it would win.
        return [.. all.Where((flag, at) => !all.Skip(at + 1).Any(later => flag == "no" + later || later == "no" + flag)), .. propagation];
    }

    private void Add(Mount mount)
    {
        var (source, target) = (mount.Source, mount.Target);
        if (!target.StartsWith('/'))
        {
            throw new ContainerException($"invalid mount target, must be an absolute path: {target}");
        }

        if (Path.GetFullPath(target) == "/")
        {
            throw new ContainerException("invalid specification: destination can't be '/'");
        }

        switch (mount.Type)
        {
            case Mount.Types.MountType.Bind:
                AddBind(mount, source, target);
                break;
            case Mount.Types.MountType.Volume:
                if (source.StartsWith('/'))
                {
                    throw new ContainerException($"invalid volume mount source, must not be an absolute path: {source}");
                }

                AddVolume(mount);
                break;
            case Mount.Types.MountType.Tmpfs:
                AddTmpfs(mount, source, target);
                break;
            default:
                throw new ContainerException($"invalid mount type: {mount.Type.ToString().ToLowerInvariant()} mounts are not supported on this node");
        }
    }

    private void AddBind(Mount mount, string source, string target)
    {
        if (!source.StartsWith('/'))
        {
            throw new ContainerException($"invalid bind mount source, must be an absolute path: {source}");
        }

        source = _options.BindSource(mount);

        // A source that disappears later is a matter for the next start.
        if (IsNew(target) && !Path.Exists(source))
        {
            if (mount.BindOptions?.CreateMountpoint != true)
            {
                throw new ContainerException($"invalid mount config for type \"bind\": bind source path does not exist: {source}");
            }

            Directory.CreateDirectory(source);
        }

        var propagation = (mount.BindOptions?.Propagation ?? default).ToString().ToLowerInvariant();
        var (asked, state) = (source.TrimEnd('/') + "/", _options.StateFolder.TrimEnd('/') + "/");
        var isAroundState = asked.StartsWith(state, StringComparison.Ordinal) || state.StartsWith(asked, StringComparison.Ordinal);
        if (propagation == "rprivate" && isAroundState && Path.Exists(source) && MountPropagation.CanReceive(source))
        {
            // Docker's default for a bind of "/" and its like, which would otherwise keep the host's mounts busy.
            propagation = "rslave";
        }

        // crun takes "rprivate" and its like to mean "rbind" too.
        string[] kind = mount.BindOptions?.Nonrecursive == true ? ["bind", propagation.TrimStart('r')] : ["rbind", propagation];
        var bound = MountPropagation.IsShared(propagation) ? CloneOf(_container, target) : source;
        _mounts.Add(new OciMount(target, "bind", bound, [.. kind, .. mount.Readonly ? ReadOnly(mount, source) : RestrictionsOf(source)]));
        _points.Add(new MountPoint("bind", target, source) { IsReadOnly = mount.Readonly, Propagation = propagation });
    }

    /// <summary>
    /// As in Docker, mounts below a read-only mount are read-only too where the kernel and the runtime can do that, unless the mount says
    /// otherwise. "ro" is always sent, because runtimes ignore an option that they do not know.
    /// </summary>
    private string[] ReadOnly(Mount mount, string source)
    {
        var obstacle = !OperatingSystem.IsOSPlatformVersionAtLeast("Linux", 5, 12)
            ? $"kernel ({Environment.OSVersion.Version}) cannot make mounts read-only recursively, which needs 5.12"
            : !_runtime.HasRecursiveReadOnly
                ? $"OCI runtime ({_runtime.Name}) cannot make mounts read-only recursively: install crun 1.4, runc 1.1 or later"
                : null;
        return mount.BindOptions switch
        {
            // Nothing is below a file, and for "rro" crun would open a socket or a device as a folder.
            _ when File.Exists(source) => ["ro"],
            { ReadonlyForceRecursive: true } when obstacle is not null =>
                throw new ContainerException($"mount {mount.Target}: this node's {obstacle}"),
            { ReadonlyNonrecursive: true } or { Nonrecursive: true } => ["ro"],
            _ => obstacle is null ? ["ro", "rro"] : ["ro"],
        };
    }

    /// <summary>crun would drop these flags of the host's mount from a bind, where Docker's runtime keeps them.</summary>
    private static string[] RestrictionsOf(string source) =>
        Path.Exists(source) ? [.. MountPropagation.MountOf(source).Options.Split(',').Intersect(TmpfsDefaults)] : [];

    private void AddVolume(Mount mount)
    {
        var (name, target) = (mount.Source, mount.Target);
        var options = mount.VolumeOptions ?? new Mount.Types.VolumeOptions();
        var isAnonymous = name.Length == 0;
        if (isAnonymous)
        {
            // The same name at every try: preparing is idempotent.
            name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(_container.Id + target)));
        }

        // As in Docker, a volume that exists keeps its driver unless the mount names one.
        var known = _plugins.Find(name)?.Driver;
        var driver = options.DriverConfig?.Name is { Length: > 0 } named ? named
            : known ?? (_volumes.Find(name) is null ? _container.File.Config.Host.VolumeDriver : "");
        if (driver is not ("" or "local"))
        {
            driver = _plugins.Client.FullName(driver);
            var link = PluginMounts.LinkOf(_container, name);
            var bound = Part(link, options.Subpath);
            _mounts.Add(new OciMount(target, "bind", bound, ["rbind", "rprivate", .. mount.Readonly ? ReadOnly(mount, "/") : []]));
            _points.Add(new MountPoint("volume", target, link, name) { IsReadOnly = mount.Readonly, Driver = driver });
            return;
        }

        if (known is not null)
        {
            throw PluginVolumes.Taken(name, known);
        }

        _volumes.Stamps.CheckMountable(name, isTask: _container.Owner.Length > 0);

        // A container fills a volume once, or files that were deleted would come back with its next bundle.
        var fills = !options.Nocopy && IsNew(target);
        var folder = fills ? _image.FindFolder(target) : null;
        var work = _image.Resolve(_container.File.WorkingFolder);
        var mounted = _image.Resolve(target);

        // A working directory that the image lacks is copied like the image's files.
        var needsWork = fills && options.Subpath.Length == 0 && work.StartsWith(mounted + "/", StringComparison.Ordinal)
            && _image.Locate(work) is null;
        var volume = _volumes.Ensure(
            name, options.Labels.ToDictionary(), isAnonymous ? _container.Id : "", folder is null && !needsWork ? null : FillNew,
            options.DriverConfig?.Options.ToDictionary());
        if (folder is not null && options.Subpath.Length > 0)
        {
            FillPart(folder, volume, options.Subpath);
        }

        var part = Path.Join(volume.Path, options.Subpath);
        var flags = mount.Readonly ? ReadOnly(mount, part)
            : LocalVolumeOptions.Parse(volume.Options) is { IsMounted: true } own
                ? [.. own.MountOptions.Split(',').Intersect(TmpfsDefaults)]
            : RestrictionsOf(volume.Path);
        _mounts.Add(new OciMount(target, "bind", Part(volume.Path, options.Subpath), ["rbind", "rprivate", .. flags]));
        _points.Add(new MountPoint("volume", target, volume.Path, name) { IsReadOnly = mount.Readonly, Propagation = "rprivate" });

        void FillNew(string data)
        {
            if (folder is not null)
            {
                Fill(folder, data);
            }

            if (needsWork)
            {
                Files.WorkingDirectory.Make(data, work[mounted.Length..]);
            }

            // The anonymous volume of "run --rm" is removed after a power cut.
            if (!(isAnonymous && _container.File.Config.Host.AutoRemove))
            {
                Sync(data);
            }
        }
    }

    /// <summary>The volume's folder, or where the shim will have bound the part of it: only the shim sees that a container's links do not lead out of the volume.</summary>
    private string Part(string volume, string path)
    {
        if (path.Length == 0)
        {
            return volume;
        }

        var folder = Path.Combine(_container.Folder, "subpath" + (_subpaths.Count / 3));
        _subpaths.AddRange([folder, volume, path]);
        return folder;
    }

    private void FillPart(string folder, VolumeRecord volume, string path)
    {
        using var tree = new ScopedTree(FileDescriptor.Open(volume.Path, O_PATH | O_DIRECTORY));
        lock (_volumes.LockOf(volume.Name))
        {
            using var part = tree.Find(path);
            if (part is { IsFolder: true } && part.List().Count == 0)
            {
                Fill(folder, part.Path + "/.");
                Sync(volume.Path);
            }
        }
    }

    /// <summary>A volume is filled only once, so files that a power cut has left without contents would stay so.</summary>
    private static void Sync(string data)
    {
        if (Directory.EnumerateFileSystemEntries(data).Any())
        {
            DurableFile.SyncTree(data);
        }
    }

    private void Fill(string folder, string data)
    {
        try
        {
            ImageFolderCopy.Run(_image, folder, data);
        }
        catch (IOException failure)
        {
            throw new ContainerException($"copying the image's {folder} into the volume failed: {failure.Message}", inner: failure);
        }
    }

    private void AddTmpfs(Mount mount, string source, string target)
    {
        if (source.Length > 0)
        {
            throw new ContainerException("invalid tmpfs source, source must be empty");
        }

        List<string> options;
        try
        {
            options = TmpfsFlags(mount.TmpfsOptions?.Options ?? "");
        }
        catch (FormatException e)
        {
            throw new ContainerException($"mount {target}: {e.Message}", inner: e);
        }

        if (mount.TmpfsOptions?.SizeBytes > 0)
        {
            options.Add($"size={mount.TmpfsOptions.SizeBytes}");
        }

        if (mount.TmpfsOptions?.Mode > 0)
        {
            options.Add("mode=" + Convert.ToString(mount.TmpfsOptions.Mode & 0xFFF, 8));
        }

        if (mount.Readonly)
        {
            options.Add("ro");
        }

        _mounts.Add(new OciMount(target, "tmpfs", "tmpfs", [.. options]));
        _points.Add(new MountPoint("tmpfs", target) { IsReadOnly = mount.Readonly });
    }
}
