using Docker.DotNet.Models;
using SwarmNet.Compose.Notation;
using SwarmNet.Compose.Schema;

namespace SwarmNet.Compose.Conversion;

/// <summary>The mounts of a service: <c>volumes</c>, <c>tmpfs</c> and <c>shm_size</c>. Volumes are made by the nodes, from what the mounts say.</summary>
internal static class MountConverter
{
    public static IEnumerable<Mount> Convert(Option service, StackConverter stack)
    {
        List<Mount> mounts =
        [
            .. service["volumes"].Items.Select(mount => Mount(mount, service, stack)),
            .. service["tmpfs"].Items.Select(Tmpfs),
        ];
        if (service["shm_size"].Number is > 0 and var size)
        {
            if (mounts.Exists(mount => mount.Target == "/dev/shm"))
            {
                stack.Ignore(service["shm_size"], "the service mounts /dev/shm itself");
            }
            else
            {
                mounts.Add(new() { Type = "tmpfs", Target = "/dev/shm", TmpfsOptions = new() { SizeBytes = size } });
            }
        }

        return mounts;
    }

    private static Mount Mount(Option option, Option service, StackConverter stack)
    {
        var mount = new Mount { Type = option["type"].Text, Target = option["target"].Text ?? throw option.Error("\"target\" is empty"), ReadOnly = option["read_only"].TrueOrNull };
        switch (mount.Type)
        {
            case "volume":
                Volume(mount, option, stack);
                break;
            case "tmpfs":
                mount.TmpfsOptions = Tmpfs(option["tmpfs"]["size"].Number, option["tmpfs"]["mode"].Number, option["tmpfs"]["x-options"].Texts ?? []);
                break;
            case "bind":
                mount.Source = option["source"].Text ?? throw option.Error("\"source\" is missing");
                mount.BindOptions = Bind(option["bind"]);
                stack.Binds.Add(new(stack.ServiceName(service.Key), mount.Target, option.At)
                {
                    IsOfProject = stack.Sources.IsOfProject(mount.Source),
                    CreatesSource = option["bind"]["create_host_path"].Switch != false,
                });
                break;
            default:
                throw option["type"].Error($"nodes have no mounts of the type {mount.Type}: expected volume, bind or tmpfs");
        }

        return mount;
    }

    private static BindOptions? Bind(Option bind)
    {
        var recursive = bind["recursive"].Text ?? "enabled";
        var options = new BindOptions
        {
            Propagation = bind["propagation"].Text,
            CreateMountpoint = bind["create_host_path"].TrueOrNull,
            NonRecursive = recursive == "disabled" ? true : null,
            ReadOnlyNonRecursive = recursive == "writable" ? true : null,
            ReadOnlyForceRecursive = recursive == "readonly" ? true : null,
        };
        return recursive == "enabled" && options is { Propagation: null, CreateMountpoint: null } ? null : options;
    }

    private static void Volume(Mount mount, Option option, StackConverter stack)
    {
        stack.OwnKeys.CheckForeign(option["volume"]["labels"]);
        var options = new VolumeOptions { NoCopy = option["volume"]["nocopy"].TrueOrNull, Subpath = option["volume"]["subpath"].Text, Labels = option["volume"]["labels"].Pairs };
        if (option["source"].Text is { } key)
        {
            var volume = stack.Definition("volume", key, option);
            if (volume["x-cluster-spec"] is { Exists: true } cluster)
            {
                throw cluster.Error("cluster volumes (CSI) are not supported: let each node mount the shared storage, by driver_opts of the type nfs or cifs");
            }

            mount.Source = stack.NameOf(volume);
            if (!volume["external"].IsTrue)
            {
                var labels = stack.Labels(volume);
                stack.OwnKeys.CheckForeign(volume["driver_opts"]);
                foreach (var (label, value) in options.Labels ?? new Dictionary<string, string>())
                {
                    labels.TryAdd(label, value);
                }

                // Files offer NFS through variables. With all of them unset, Docker's local driver makes a plain volume.
                var (driverName, given) = (volume["driver"].Text, volume["driver_opts"].Pairs);
                var isPlain = driverName is null or "local" && given?.All(one => one.Value == "") == true;
                var driver = new Driver { Name = driverName, Options = isPlain ? null : given };
                (options.Labels, options.DriverConfig) = (labels, driver is { Name: null, Options: null } ? null : driver);
            }
        }

        mount.VolumeOptions = options is { NoCopy: null, Subpath: null, Labels: null } ? null : options;
    }

    /// <summary><c>PATH[:OPTION,…]</c> with the options of tmpfs(5).</summary>
    private static Mount Tmpfs(Option option)
    {
        var parts = (option.Text ?? "").Split(':', 2);
        var options = (parts.ElementAtOrDefault(1) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries);
        string? Value(string prefix) => Array.FindLast(options, one => one.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
        try
        {
            return new Mount
            {
                Type = "tmpfs",
                Target = parts[0].StartsWith('/') ? parts[0] : throw new FormatException(),
                ReadOnly = options.Contains("ro") ? true : null,
                TmpfsOptions = Tmpfs(
                    Value("size=") is { } size ? Quantity.Bytes(size) : null,
                    Value("mode=") is not { } mode ? null : ValueShape.ParseWhole("0" + mode) is >= 0 and <= 0xfff and var bits ? bits : throw new FormatException(),
                    options.Where(one => one.Split('=') is not (["size" or "mode", _] or ["ro" or "rw" or "nosuid" or "nodev"]))),
            };
        }
        catch (FormatException)
        {
            throw option.Error($"expected PATH[:OPTIONS], like /run:size=64m,mode=755, found {option.Node}");
        }
    }

    private static TmpfsOptions? Tmpfs(long? size, long? mode, IEnumerable<string> others) =>
        new TmpfsOptions { SizeBytes = size, Mode = (uint?)mode, Options = others.Select(IList<string> (one) => one.Split('=', 2)).OrNull() }
            is not { SizeBytes: null, Mode: null, Options: null } and var options ? options : null;
}
