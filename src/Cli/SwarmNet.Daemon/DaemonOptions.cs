using System.Collections.Immutable;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using SwarmNet.DockerEngine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Registry;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>How a daemon runs. Made by <see cref="DaemonConfiguration"/> out of a file and flags, which <see cref="DaemonSetting.All"/> lists.</summary>
public sealed record DaemonOptions
{
    /// <summary>Folder of what must survive a reboot.</summary>
    public string DataRoot { get; init; } = "/var/lib/swarmnet";

    /// <summary>Folder of the socket and of what the kernel forgets at a reboot.</summary>
    public string ExecRoot { get; init; } = "/run/swarmnet";

    /// <summary>Control group above all containers.</summary>
    public string CgroupParent { get; init; } = "swarmnet";

    /// <summary>Name of this host in the swarm; null = the machine's.</summary>
    public string? Hostname { get; init; }

    /// <summary>What runs containers.</summary>
    public EngineKind Engine { get; init; }

    /// <summary>How containers of a Docker engine get their network; null = by the runtime where the engine can be given it.</summary>
    public NetworkSetup? DockerNetworkSetup { get; init; }

    /// <summary>Null = what the kernel can, nf_tables first.</summary>
    public BalancerKind? Balancer { get; init; }

    /// <summary>Whether metrics have the bytes of each published port, for which every packet pays.</summary>
    public bool CountsPortBytes { get; init; }

    /// <summary>The disk usage in percent above which unused images are removed, and down to which; 100 for never.</summary>
    public (int High, int Low) ImageGc { get; init; } = (85, 80);

    /// <inheritdoc cref="Agent.Network.NodeNetworkOptions.UsesFastPath"/>
    public bool UsesFastPath { get; init; } = true;

    /// <inheritdoc cref="Agent.Network.NodeNetworkOptions.ProbesPaths"/>
    public bool ProbesPaths { get; init; } = true;

    /// <summary>Logs more.</summary>
    public bool IsDebug { get; init; }

    /// <summary>Where the API answers beside its own socket: <c>unix://PATH</c> or <c>tcp://ADDRESS:PORT</c>.</summary>
    public IReadOnlyList<ApiAddress> Hosts { get; init; } = [];

    /// <summary>The program that a node runs when it takes a floating address; null if ARP is enough.</summary>
    public string? FloatingAddressCommand { get; init; }

    /// <summary>The settings that only a feature reads, by name.</summary>
    internal ImmutableDictionary<string, string> FeatureSettings { get; init; } = [];

    /// <summary>Where a manager answers those who have a grant; null = nowhere.</summary>
    public IPEndPoint? AccessAddr { get; init; }

    /// <summary>Further host names and addresses for the certificate there.</summary>
    public IReadOnlyList<string> AccessNames { get; init; } = [];

    /// <summary>How TCP clients are met.</summary>
    public ApiTls Tls { get; init; } = new();

    /// <summary>Whether anybody who reaches a TCP address may control this host.</summary>
    public bool AllowsUnauthenticatedTcp { get; init; }

    /// <summary>Where Prometheus finds <c>/metrics</c>; null = nowhere.</summary>
    public IPEndPoint? MetricsAddr { get; init; }

    /// <summary>Where metrics are sent by OTLP/HTTP, with the path; null = nowhere.</summary>
    public Uri? MetricsOtlpEndpoint { get; init; }

    /// <summary>Group that may use the sockets; null = <c>swarmnet</c> where there is one.</summary>
    public string? Group { get; init; }

    /// <summary>Whether clients that know only Docker's own socket are answered too, where no other engine has it.</summary>
    public bool HasDockerSocket { get; init; } = true;

    /// <summary>Labels of this engine, for constraints (<c>engine.labels.NAME</c>).</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>What this host has beside processors and memory.</summary>
    public IReadOnlyList<GenericResource> GenericResources { get; init; } = [];

    /// <summary>Log driver of containers that name none, with its options.</summary>
    public Driver LogDriver { get; init; } = new() { Name = "json-file" };

    /// <summary>Limits of containers that do not set their own.</summary>
    public IReadOnlyList<ContainerSpec.Types.Ulimit> Ulimits { get; init; } = [];

    /// <summary>Where this host's own networks get their subnets; empty = Docker's pools.</summary>
    public IReadOnlyList<SubnetPool> AddressPools { get; init; } = [];

    /// <summary>How registries are reached.</summary>
    public RegistryOptions Registries { get; init; } = new();

    /// <summary>Address or interface that <c>init</c> and <c>join</c> advertise when none is given; empty = the only one there is.</summary>
    public string AdvertiseAddr { get; init; } = "";

    /// <summary>The least severe level that is logged, unless <see cref="IsDebug"/> is set.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>DNS settings of containers that do not set their own; null for the host's.</summary>
    public ContainerSpec.Types.DNSConfig? Dns { get; init; }

    /// <summary>The MTU of the default bridge; null for that of the host's uplink.</summary>
    public int? Mtu { get; init; }

    /// <summary>The subnet of the default bridge; null for a free one.</summary>
    public IPv4Prefix? BridgeSubnet { get; init; }

    /// <summary>The host address of the default bridge's published ports that name none; null for all addresses.</summary>
    public IPAddress? BridgeHostAddress { get; init; }

    /// <summary>Whether the host may route between its own cards, although the daemon has turned forwarding on.</summary>
    public bool Routes { get; init; }

    /// <summary>Whether published ports pass by the host's input rules, as with Docker.</summary>
    public bool PortsBypassFirewall { get; init; }

    /// <summary>Whether containers on the default bridge have IPv6 too.</summary>
    public bool BridgeHasIPv6 { get; init; }

    /// <summary>Their IPv6 subnet; null for a unique local one that follows from the host's name.</summary>
    public IPNetwork? BridgeIPv6Subnet { get; init; }

    /// <summary>Driver options of networks that do not set them, by driver.</summary>
    public IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> NetworkDefaults { get; init; } =
        new Dictionary<string, IReadOnlyDictionary<string, string>>();

    /// <summary>The MTU between the nodes, for overlay networks that set none; null for that of the link.</summary>
    public int? OverlayMtu { get; init; }

    /// <summary>What <c>host-gateway</c> stands for; empty for the host's address on the default bridge.</summary>
    public IReadOnlyList<IPAddress> HostGatewayAddresses { get; init; } = [];

    /// <summary>Whether containers get an init process by default.</summary>
    public bool Init { get; init; }

    /// <summary>Bytes of <c>/dev/shm</c> in new containers that name no size; 0 for 64 MiB.</summary>
    public long ShmSize { get; init; }

    /// <summary>The IPC mode of containers that name none; empty for <c>private</c>.</summary>
    public string IpcMode { get; init; } = "";

    /// <summary>The cgroup namespace mode of containers that name none; empty for that of the host's cgroup version.</summary>
    public string CgroupnsMode { get; init; } = "";

    /// <summary>The seccomp setting of containers that have none; null for the built-in profile.</summary>
    public Privileges.Types.SeccompOpts? Seccomp { get; init; }

    /// <summary>Programs of additional OCI runtimes, by name.</summary>
    public IReadOnlyDictionary<string, string> Runtimes { get; init; } = new Dictionary<string, string>();

    /// <summary>Arguments that come before every command of one of the <see cref="Runtimes"/>, by its name.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> RuntimeArguments { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>The runtime of containers that name none; null for crun, else runc.</summary>
    public string? DefaultRuntime { get; init; }

    /// <summary>Folders of CDI specifications; empty for the standard ones.</summary>
    public IReadOnlyList<string> CdiFolders { get; init; } = [];

    /// <summary>Proxies for registries; null leaves it to the environment.</summary>
    public (string? Http, string? Https, string? Exceptions) Proxies { get; init; }

    /// <summary>Where the daemon writes its process ID; null for nowhere.</summary>
    public string? PidFile { get; init; }

    /// <summary>The descriptors of <c>fd://</c> addresses; null stands for all that systemd passes.</summary>
    public IReadOnlyList<int?> ActivatedSockets { get; init; } = [];

    /// <summary>Sentences about settings that are accepted but do not have Docker's effect.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The values of settings that have no effect, by key.</summary>
    internal ImmutableDictionary<string, string> Ignored { get; init; } = [];

    /// <summary>The socket that all commands use.</summary>
    public string Socket => Path.Combine(ExecRoot, "swarm.sock");

    /// <summary>What concerns this node's place in a swarm: certificates, Raft log, known managers.</summary>
    public string SwarmState => Path.Combine(DataRoot, "swarm");

    internal string NamespaceFolder => Path.Combine(ExecRoot, "netns");

    internal string NetworkMemory => Path.Combine(ExecRoot, "networks");

    /// <summary>What can only be judged of all settings together, a sentence for each problem.</summary>
    internal List<string> Problems()
    {
        List<string> problems = [];
        const int MaxSocketPathBytes = 107; // sun_path of linux/un.h, less its NUL
        if (Encoding.UTF8.GetByteCount(Socket) > MaxSocketPathBytes)
        {
            problems.Add($"the socket's path {Socket} is too long: choose an exec-root of at most {MaxSocketPathBytes - "/swarm.sock".Length} bytes");
        }

        Try(() => LogDriverOptions.Parse(LogDriver));
        if (DefaultRuntime is { } runtime && !Runtimes.ContainsKey(runtime))
        {
            problems.Add($"the default-runtime \"{runtime}\" does not exist: add it to \"runtimes\"");
        }

        if (BridgeHasIPv6 && Mtu < 1280)
        {
            problems.Add($"ipv6 needs an mtu of at least 1280, not {Mtu}");
        }

        if (BridgeHasIPv6 && 128 - BridgeIPv6Subnet?.PrefixLength < 32 - BridgeSubnet?.Length)
        {
            problems.Add($"fixed-cidr-v6 {BridgeIPv6Subnet} has fewer addresses than bip: choose a larger subnet");
        }

        if (Engine == EngineKind.Docker)
        {
            CheckDocker(problems);
        }
        else if (DockerNetworkSetup is not null)
        {
            problems.Add("docker-network-setup is for tasks that a Docker engine runs: set engine to \"docker\", or leave it out");
        }

        if (AccessNames.Count > 0 && AccessAddr is null)
        {
            problems.Add("access-names are for the certificate at access-addr: set that too, such as :2376");
        }

        var open = Hosts.FirstOrDefault(host => host.EndPoint is IPEndPoint tcp && !IPAddress.IsLoopback(tcp.Address));
        if (open is not null && !Tls.IsVerified && !AllowsUnauthenticatedTcp)
        {
            problems.Add(
                $"{open} would let anybody who reaches it control this host: use tlsverify with certificates, or an address of loopback; allow-unauthenticated-tcp opens it all the same");
        }

        if (Hosts.Any(host => host.IsTcp))
        {
            Try(Tls.Check);
        }

        return problems;

        void Try(Action check)
        {
            try
            {
                check();
            }
            catch (FormatException e)
            {
                problems.Add(e.Message);
            }
        }
    }

    /// <summary>What the Docker engine decides itself would be ignored here.</summary>
    private void CheckDocker(List<string> problems)
    {
        var plain = new DaemonOptions();
        foreach (var (name, isSet) in new[]
        {
            ("log-driver and log-opts", !LogDriver.Equals(plain.LogDriver)),
            ("default-ulimits", Ulimits.Count > 0),
            ("insecure-registries and registry-mirrors", Registries.InsecureRegistries.Count + Registries.Mirrors.Count > 0),
            ("init", Init),
            ("ip", BridgeHostAddress is not null),
            ("ipv6", BridgeHasIPv6),
            ("default-shm-size", ShmSize is not (0 or 64 << 20)),
            ("default-ipc-mode", IpcMode == "shareable"),
            ("default-cgroupns-mode", CgroupnsMode.Length > 0 && CgroupnsMode != HostOptions.DefaultCgroupnsMode),
            ("seccomp-profile", Seccomp is not null),
            ("runtimes and default-runtime", Runtimes.Count > 0),
            ("cdi-spec-dirs", CdiFolders.Count > 0),
            ("host-gateway-ip", HostGatewayAddresses.Count > 0),
            ("proxies", Proxies != default),
            ("cgroup-parent", CgroupParent != plain.CgroupParent),
        })
        {
            if (isSet)
            {
                problems.Add($"with engine \"docker\" it is that engine which decides on {name}: set it in /etc/docker/daemon.json");
            }
        }
    }
}
