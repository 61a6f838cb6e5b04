using System.Net;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>Where and how containers run. Everything of one engine lies under its own folders and cgroup parent.</summary>
public sealed record ContainerEngineOptions
{
    /// <summary>Durable state: <c>containers/</c> and <c>volumes/</c> are made here.</summary>
    public required string StateFolder { get; init => field = Path.GetFullPath(value); }

    /// <summary>State of this boot: the runtime's own, and sockets.</summary>
    public required string RunFolder { get; init => field = Path.GetFullPath(value); }

    /// <summary>Parent cgroup of all containers, relative to the root of the hierarchy.</summary>
    public string CgroupParent { get; init; } = "swarmnet";

    /// <summary>Name of this host, which containers on its network have too; the machine's when null.</summary>
    public string? Hostname { get; init; }

    /// <summary>Path of <c>crun</c> or <c>runc</c>; the first found on PATH, crun before runc, when null.</summary>
    public string? RuntimePath { get; init; }

    /// <summary>
    /// Program and first arguments of the process beside each container. This program when empty: it must then begin with
    /// <c>if (ContainerShim.IsAsked(args)) return ContainerShim.Run(args);</c>
    /// </summary>
    public IReadOnlyList<string> Shim { get; init; } = [];

    /// <summary>Grace period of containers that give none.</summary>
    public TimeSpan DefaultStopGrace { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Log driver of containers that name none, with its options. Files have 10 MiB and there are 3 of them where no option says otherwise.</summary>
    public Driver LogDriver { get; init; } = new();

    /// <summary>Limits of containers that do not set their own.</summary>
    public IReadOnlyList<ContainerSpec.Types.Ulimit> Ulimits { get; init; } = [];

    /// <summary>Paths of additional OCI runtimes, by the name that containers ask for. A bare file name is looked for on PATH.</summary>
    public IReadOnlyDictionary<string, string> Runtimes { get; init; } = new Dictionary<string, string>();

    /// <summary>Arguments that come before every command of one of the <see cref="Runtimes"/>, by its name.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> RuntimeArguments { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>The key in <see cref="Runtimes"/> for new containers that name none; empty for <see cref="RuntimePath"/>.</summary>
    public string DefaultRuntime { get; init; } = "";

    /// <summary>Whether containers that do not say otherwise get an init process.</summary>
    public bool Init { get; init; }

    /// <summary><c>private</c> or <c>shareable</c>, for new containers without <see cref="HostOptions.IpcMode"/>; may be empty.</summary>
    public string IpcMode { get; init; } = "";

    /// <summary>
    /// <c>host</c> or <c>private</c>, for new containers without <see cref="HostOptions.CgroupnsMode"/>; may be empty. With cgroup
    /// version 1 it does not apply to privileged containers.
    /// </summary>
    public string CgroupnsMode { get; init; } = "";

    /// <summary>Gives the bytes of <c>/dev/shm</c> for a new container without <see cref="HostOptions.ShmSize"/>; 0 for 64 MiB.</summary>
    public Func<long> ShmSize { get; init; } = static () => 0;

    /// <summary>The seccomp setting of unprivileged containers that have none; null for the built-in profile.</summary>
    public Privileges.Types.SeccompOpts? Seccomp { get; init; }

    /// <summary>What <c>host-gateway</c> stands for in extra hosts; empty for the host's address on the gateway.</summary>
    public IReadOnlyList<IPAddress> HostGatewayAddresses { get; init; } = [];

    /// <summary>Chooses the host path for a bind mount whose source is an absolute path. By default that is the source.</summary>
    public Func<Mount, string> BindSource { get; init; } = static mount => mount.Source;

    /// <summary>Folders of Container Device Interface (CDI) specifications. A later folder overrides an earlier one.</summary>
    public IReadOnlyList<string> CdiFolders { get; init; } = ["/etc/cdi", "/var/run/cdi"];

    /// <summary>Where volume plugins put their sockets.</summary>
    public string PluginSocketFolder { get; init; } = "/run/docker/plugins";

    /// <summary>Folders of the files that give volume plugins' addresses.</summary>
    public IReadOnlyList<string> PluginSpecFolders { get; init; } = ["/etc/docker/plugins", "/usr/lib/docker/plugins"];

    /// <summary>How long creating or mounting a volume waits for a plugin that is not there or does not listen yet.</summary>
    public TimeSpan PluginWait { get; init; } = TimeSpan.FromSeconds(15);
}
