using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;
using Propagation = SwarmNet.Protocol.Mount.Types.BindOptions.Types.MountPropagation;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>The container of a managed plugin, with what Docker gives one (moby <c>plugin/v2/plugin_linux.go</c>).</summary>
internal static class PluginContainer
{
    private static readonly string[] s_hostFiles = ["/etc/hosts", "/etc/resolv.conf"];

    /// <exception cref="ContainerException">The configuration asks for a mount that cannot be made.</exception>
    public static ContainerConfig Of(ManagedPlugin plugin)
    {
        var config = plugin.Config;
        var spec = new ContainerSpec
        {
            Image = plugin.File.ImageId,
            Command = { config.Entrypoint, config.Args.Value },
            Env = { config.Variables() },
            Dir = config.WorkDir,
            CapabilityAdd = { config.Linux.Capabilities },
            Init = false,

            // The default profiles forbid mount(2).
            Privileges = new()
            {
                Seccomp = new() { Mode = Privileges.Types.SeccompOpts.Types.SeccompMode.Unconfined },
                Apparmor = new() { Mode = Privileges.Types.AppArmorOpts.Types.AppArmorMode.Disabled },
            },

            // Plugins declare an optional bind with an empty source.
            Mounts = { config.Mounts.Where(mount => mount.Source != "" || mount.Type == "tmpfs").Select(Convert) },
        };
        Bind(plugin.SocketFolder, "/run/docker/plugins", Propagation.Rprivate);
        if (config.PropagatedMount.Length > 0)
        {
            Bind(plugin.PropagatedFolder, config.PropagatedMount, Propagation.Rshared);
        }

        foreach (var file in s_hostFiles.Where(file => config.Network.Type.Length > 0 && File.Exists(file)))
        {
            Bind(file, file, Propagation.Rprivate, isReadOnly: true);
        }

        return new ContainerConfig
        {
            Name = plugin.Id,
            Spec = spec,
            Host = new HostOptions
            {
                NetworkMode = config.Network.Type == "host" ? "host" : "none",
                PidMode = config.PidHost ? "host" : "",
                IpcMode = config.IpcHost ? "host" : "private",
                CgroupnsMode = "host",
                Devices = [.. config.Linux.Devices.Where(device => device.Path is { Length: > 0 })
                    .Select(device => new HostDevice(device.Path!, device.Path!, "rwm"))],
                DeviceCgroupRules = config.Linux.AllowAllDevices ? ["c *:* rwm", "b *:* rwm"] : [],
            },
        };

        void Bind(string source, string target, Propagation propagation, bool isReadOnly = false) => spec.Mounts.Add(new Mount
        {
            Type = Mount.Types.MountType.Bind,
            Source = source,
            Target = target,
            Readonly = isReadOnly,
            BindOptions = new() { Propagation = propagation },
        });
    }

    private static Mount Convert(PluginConfig.MountSetting asked)
    {
        var mount = new Mount { Target = asked.Destination, Readonly = asked.Options.Contains("ro") };
        var options = asked.Options.Where(option => option is not ("ro" or "rw" or "bind" or "rbind")).ToList();
        if (asked.Type == "tmpfs")
        {
            (mount.Type, mount.TmpfsOptions) = (Mount.Types.MountType.Tmpfs, new() { Options = string.Join(',', options) });
            return mount;
        }

        if (asked.Type != "bind" && !asked.Options.Any(option => option is "bind" or "rbind"))
        {
            throw Refused($"has the type \"{asked.Type}\", and only bind and tmpfs are supported");
        }

        (mount.Type, mount.Source) = (Mount.Types.MountType.Bind, asked.Source ?? throw Refused("has no source"));
        mount.BindOptions = new()
        {
            Nonrecursive = asked.Options.Contains("bind") && !asked.Options.Contains("rbind"),
            Propagation = Path.Exists(mount.Source) && MountPropagation.CanReceive(mount.Source)
                ? Propagation.Rslave : Propagation.Rprivate,
        };
        foreach (var option in options)
        {
            mount.BindOptions.Propagation = option is "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave"
                ? Enum.Parse<Propagation>(option, ignoreCase: true)
                : throw Refused($"has the option \"{option}\", and only bind, rbind, ro, rw and propagation modes are supported");
        }

        return mount;

        ContainerException Refused(string cause) => new($"the plugin's mount {asked.Destination} {cause}");
    }
}
