using System.Globalization;
using System.Net;
using SwarmNet.Daemon.Sockets;
using SwarmNet.DockerEngine;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>One setting of the daemon: a key of its configuration file and a flag, which are read alike. Names are those of Docker's daemon where it has the setting.</summary>
/// <param name="Key">In the file.</param>
/// <param name="Kind">What it takes.</param>
/// <param name="TypeName">The word for its value in help; empty for a switch.</param>
/// <param name="Usage">Help text.</param>
/// <param name="Set">Takes one value into the options. Throws <see cref="FormatException"/> with a sentence.</param>
public sealed record DaemonSetting(string Key, SettingKind Kind, string TypeName, string Usage, Func<DaemonOptions, string, DaemonOptions> Set)
{
    /// <summary>Every setting, by name.</summary>
    public static IReadOnlyList<DaemonSetting> All { get; } =
    [
        Text("access-addr", "string", "On a manager, serve the API over TLS at ADDRESS:PORT for grants (\"swarm access\")",
            (o, v) => o with { AccessAddr = v.Length == 0 ? null : EndPoint(v) }),
        List("access-names", "list", "Additional names and addresses for the certificate of --access-addr", (o, v) => o with { AccessNames = [.. o.AccessNames, HostName(v)] })
            with { Flag = "access-name" },
        Switch("allow-unauthenticated-tcp", "Allow unauthenticated clients on the TCP addresses of --host", (o, on) => o with { AllowsUnauthenticatedTcp = on }),
        Text("balancer", "string", "Load balancer for VIPs: bpf, nftables, ipvs, or auto for the first that works (default auto)",
            (o, v) => o with { Balancer = Means(v) }),
        Text("bip", "string", "Address and subnet of the default bridge, such as 172.26.0.1/16", SettingValues.Bridge),
        OfFeature("buildkit", "Serve buildx's docker driver: on or off; auto means on (default on)",
            v => v is "" or "auto" or "on" or "off" ? v : throw new FormatException($"it is auto, on or off, not \"{v}\"")),
        OfFeature("buildkit-address", "A BuildKit to use instead of starting one: unix:///PATH, or tcp://HOST:PORT without TLS",
            SettingValues.SocketAddress),
        OfFeature("buildkit-image", "Image of the BuildKit that the daemon starts (default \"moby/buildkit:buildx-stable-1\")",
            SettingValues.Image),
        List("cdi-spec-dirs", "list", "Folders of CDI device specifications (default /etc/cdi and /var/run/cdi)",
            (o, v) => o with { CdiFolders = [.. o.CdiFolders, Folder(v)] }) with { Flag = "cdi-spec-dir" },
        Text("cgroup-parent", "string", "Parent cgroup of all containers (default \"swarmnet\")", (o, v) => o with { CgroupParent = v.Trim('/') }),
        Text("data-root", "string", "Directory for persistent state (default \"/var/lib/swarmnet\")", (o, v) => o with { DataRoot = Folder(v) }),
        Switch("debug", "Enable debug logging", (o, on) => o with { IsDebug = on }) with { Shorthand = "D", IsReloadable = true },
        List("default-address-pools", "pool-options", "Address pools for local networks: base=172.30.0.0/16,size=24", (o, v) => o with { AddressPools = [.. o.AddressPools, Pool(v)] })
            with { Flag = "default-address-pool" },
        Text("default-cgroupns-mode", "string", "Default cgroup namespace: host or private (default private with cgroup v2, else host)",
            (o, v) => o with { CgroupnsMode = SettingValues.Either(v, "host", "private") }),
        Text("default-ipc-mode", "string", "Default IPC mode of containers: private or shareable (default private)",
            (o, v) => o with { IpcMode = SettingValues.Either(v, "private", "shareable") }),
        List("default-network-opts", "map", "Default driver options of networks: DRIVER=OPTION=VALUE; for overlay, only the MTU",
            SettingValues.NetworkDefault) with { Flag = "default-network-opt" },
        Text("default-runtime", "string", "OCI runtime of containers that name none (default crun, else runc)",
            SettingValues.DefaultRuntime),
        Text("default-shm-size", "bytes", "Size of /dev/shm in new containers that name none (default 64M)",
            (o, v) => o with { ShmSize = SettingValues.Bytes(v) }) with { IsReloadable = true },
        List("default-ulimits", "ulimit", "Default ulimits for containers: nofile=1024:2048", (o, v) => o with { Ulimits = [.. o.Ulimits, UlimitOption.Parse(v)] }) with { Flag = "default-ulimit" },
        List("dns", "list", "Default DNS servers of containers",
            (o, v) => SettingValues.Dns(o, dns => dns.Nameservers.Add($"{SettingValues.Address(v)}"))),
        List("dns-opts", "list", "Default resolver options of containers, such as ndots:1",
            (o, v) => SettingValues.Dns(o, dns => dns.Options.Add(SettingValues.Word(v)))) with { Flag = "dns-opt" },
        List("dns-search", "list", "Default DNS search domains of containers",
            (o, v) => SettingValues.Dns(o, dns => dns.Search.Add(SettingValues.Word(v)))),
        Text("docker-network-setup", "string", "How tasks in a Docker engine get their network: runtime (added to its daemon.json), pause (a second container each), or auto: pause where that file cannot be changed (default auto)",
            (o, v) => o with { DockerNetworkSetup = Setup(v) }),
        Switch("docker-socket", "Also serve /var/run/docker.sock, unless another engine does (default true)", (o, on) => o with { HasDockerSocket = on }),
        Text("engine", "string", "Container engine: own (built in), docker, or auto for docker if it is running (default own)",
            (o, v) => o with { Engine = Engine(v) }),
        Text("exec-root", "string", "Directory for swarm.sock and network namespaces (default \"/run/swarmnet\")", (o, v) => o with { ExecRoot = Folder(v) }),
        Text("fixed-cidr-v6", "string", "IPv6 subnet of the default bridge, with --ipv6 (default: a unique local /64)",
            (o, v) => o with { BridgeIPv6Subnet = SettingValues.IPv6Subnet(v) }),
        Text("floating-address-command", "string", "Program that gets a floating address as its argument when this node takes it",
            (o, v) => o with { FloatingAddressCommand = v.Length == 0 ? null : Folder(v) }),
        Text("group", "string", "Group that may use the sockets (default \"swarmnet\" where there is one)", (o, v) => o with { Group = v }) with { Shorthand = "G" },
        List("host-gateway-ips", "list", "Addresses that host-gateway stands for in extra hosts (default: that of the default bridge)",
            (o, v) => o with { HostGatewayAddresses = [.. o.HostGatewayAddresses, SettingValues.Address(v)] })
            with { Flag = "host-gateway-ip" },
        Text("hostname", "string", "Name of this host in the swarm (default: the machine's)", (o, v) => o with { Hostname = v }),
        List("hosts", "list", "Additional API address: unix:///PATH, tcp://ADDRESS:PORT, or fd:// for systemd's unix sockets",
            SettingValues.Host) with { Flag = "host", Shorthand = "H" },
        Text("http-proxy", "string", "Proxy for registries over HTTP; in the file also under \"proxies\"",
            (o, v) => o with { Proxies = o.Proxies with { Http = SettingValues.Proxy(v) } }),
        Text("https-proxy", "string", "Proxy for registries over HTTPS; in the file also under \"proxies\"",
            (o, v) => o with { Proxies = o.Proxies with { Https = SettingValues.Proxy(v) } }),
        Text("image-gc", "string",
            "Remove unused pulled images above HIGH percent of disk usage, down to LOW: HIGH,LOW or off (default 85,80)",
            (o, v) => o with { ImageGc = Marks(v) }),
        Switch("init", "Run an init process in containers that do not say otherwise", (o, on) => o with { Init = on }),
        List("insecure-registries", "list", "Registries without TLS or with an untrusted certificate: HOST[:PORT] or 10.0.0.0/8", (o, v) => o with { Registries = o.Registries.WithInsecure(v) })
            with { Flag = "insecure-registry", IsReloadable = true },
        Text("ip", "string", "Default IPv4 host address for the published ports of the default bridge (default: all addresses)",
            (o, v) => o with { BridgeHostAddress = SettingValues.HostAddress(v) }),
        Switch("ip-forward-no-drop", "Let the host route between its own network cards once the daemon has turned forwarding on",
            (o, on) => o with { Routes = on }),
        Switch("ipv6", "Give containers on the default bridge IPv6 too", (o, on) => o with { BridgeHasIPv6 = on }),
        List("labels", "list", "Labels of this engine, for constraints on engine.labels.NAME", (o, v) => o with { Labels = With(o.Labels, v) }) with { Flag = "label", IsReloadable = true },
        Switch("live-restore", "Keep containers running while the daemon is stopped; cannot be disabled (default true)",
            (o, on) => on ? o : throw new FormatException("containers always go on while the daemon is stopped: only true is possible")),
        Text("log-driver", "string", "Default log driver: json-file, local, none, syslog, journald, gelf or fluentd (default \"json-file\")", (o, v) => o with { LogDriver = Driver(v, o.LogDriver) }),
        Text("log-level", "string", "The daemon's log level: debug, info, warn, error or fatal (default \"info\")",
            (o, v) => o with { LogLevel = SettingValues.Level(v) }) with { Shorthand = "l", IsReloadable = true },
        List("log-opts", "map", "Default log driver options, such as max-size=10m", (o, v) => o with { LogDriver = With(o.LogDriver, v) }) with { Flag = "log-opt" },
        SettingValues.Transfers("max-concurrent-downloads", "Layers that each pull downloads at a time, up to 64 (default 3)",
            (registries, count) => registries with { MaxConcurrentDownloads = count }),
        SettingValues.Transfers("max-concurrent-uploads", "Layers that each push uploads at a time, up to 64 (default 5)",
            (registries, count) => registries with { MaxConcurrentUploads = count }),
        Text("metrics-addr", "string", "Serve Prometheus metrics at ADDRESS:PORT, without authentication", (o, v) => o with { MetricsAddr = v.Length == 0 ? null : EndPoint(v) }),
        Text("metrics-otlp-endpoint", "string", "Send metrics to this OTLP/HTTP receiver, such as http://collector:4318",
            (o, v) => o with { MetricsOtlpEndpoint = v.Length == 0 ? null : ParseOtlpEndpoint(v) }),
        Switch("metrics-port-bytes", "Count the bytes of published ports, which slows small requests by about 3 %", (o, on) => o with { CountsPortBytes = on }),
        Text("mtu", "int", "MTU of the default bridge (default: that of the link with the default route)",
            (o, v) => o with { Mtu = SettingValues.Mtu(v) }),
        Text("no-proxy", "string", "Registries that are reached without a proxy, with commas; in the file also under \"proxies\"",
            (o, v) => o with { Proxies = o.Proxies with { Exceptions = v.Length > 0 ? v : null } }),
        List("node-generic-resources", "list", "Generic resources of this node: GPU=UUID1 (named) or SSD=2 (a count)",
            (o, v) => o with { GenericResources = [.. o.GenericResources, Resource(v)] }) with { Flag = "node-generic-resource" },
        Switch("overlay-fast-path", "Carry overlay traffic by BPF where the kernel can (default true)",
            (o, on) => o with { UsesFastPath = on }),
        Switch("overlay-path-probes", "Keep new connections away from nodes that overlay traffic does not reach (default true)",
            (o, on) => o with { ProbesPaths = on }),
        Text("pidfile", "string", "File for the daemon's process ID", (o, v) => o with { PidFile = v.Length > 0 ? Folder(v) : null })
            with { Shorthand = "p" },
        Switch("ports-bypass-firewall", "Let published ports pass by the host's input rules, such as ufw's, as Docker does",
            (o, on) => o with { PortsBypassFirewall = on }),
        List("registry-mirrors", "list", "Mirrors of Docker Hub, which are tried first: https://HOST[:PORT]", (o, v) => o with { Registries = o.Registries.WithMirror(v) })
            with { Flag = "registry-mirror", IsReloadable = true },
        List("runtimes", "runtime",
            "Additional OCI runtimes: NAME=PATH; in the file {\"NAME\": {\"path\": \"PATH\", \"runtimeArgs\": []}}",
            SettingValues.Runtime) with { Flag = "add-runtime" },
        Text("seccomp-profile", "string", "Default seccomp profile of containers: a file, unconfined or builtin (default \"builtin\")",
            (o, v) => o with { Seccomp = SettingValues.Seccomp(v) }),
        Text(
            "swarm-default-advertise-addr",
            "string",
            "Address or interface to advertise when init and join name none, or the host has lost theirs",
            (o, v) => o with { AdvertiseAddr = v }),
        Switch("tls", "Encrypt TCP connections; implied by --tlsverify", (o, on) => o with { Tls = o.Tls with { IsOn = on } }),
        Text("tlscacert", "string", "CA certificates for verifying clients (default \"/etc/swarmnet/ca.pem\")", (o, v) => o with { Tls = o.Tls with { CaFile = v } }),
        Text("tlscert", "string", "TLS server certificate (default \"/etc/swarmnet/cert.pem\")", (o, v) => o with { Tls = o.Tls with { CertificateFile = v } }),
        Text("tlskey", "string", "TLS server key (default \"/etc/swarmnet/key.pem\")", (o, v) => o with { Tls = o.Tls with { KeyFile = v } }),
        Switch("tlsverify", "Require a client certificate signed by --tlscacert", (o, on) => o with { Tls = o.Tls with { IsVerified = on } }),
    ];

    /// <summary>The flag without its dashes: the key's singular where it may be given several times.</summary>
    public string Flag { get; init; } = Key;

    /// <summary>One letter, or empty.</summary>
    public string Shorthand { get; init; } = "";

    /// <summary>Whether a running daemon takes a change of it up (SIGHUP).</summary>
    public bool IsReloadable { get; init; }

    private static DaemonSetting OfFeature(string key, string help, Func<string, string> check) =>
        Text(key, "string", help, (o, v) => o with { FeatureSettings = o.FeatureSettings.SetItem(key, check(v)) });

    /// <summary>Without a path it gets the protocol's own. Throws <see cref="FormatException"/>.</summary>
    private static Uri ParseOtlpEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
        ? url.AbsolutePath == "/" ? new Uri(url, "v1/metrics") : url
        : throw new FormatException("it takes the URL of an OTLP/HTTP receiver without credentials, such as http://collector:4318");

    private static DaemonSetting Text(string key, string typeName, string usage, Func<DaemonOptions, string, DaemonOptions> set) => new(key, SettingKind.Text, typeName, usage, set);

    private static DaemonSetting List(string key, string typeName, string usage, Func<DaemonOptions, string, DaemonOptions> set) => new(key, SettingKind.List, typeName, usage, set);

    private static DaemonSetting Switch(string key, string usage, Func<DaemonOptions, bool, DaemonOptions> set) => new(key, SettingKind.Switch, "", usage, (options, value) => set(options, value == "true"));

    private static BalancerKind? Means(string name) => name switch
    {
        "auto" => null,
        "bpf" => BalancerKind.Bpf,
        "nftables" => BalancerKind.NfTables,
        "ipvs" => BalancerKind.Ipvs,
        _ => throw new FormatException($"it is auto, bpf, nftables or ipvs, not \"{name}\""),
    };

    private static EngineKind Engine(string name) => name switch
    {
        "own" => EngineKind.Own,
        "docker" => EngineKind.Docker,
        "auto" => DockerSocket.HasOtherEngine(DockerSocket.DefaultPath) ? EngineKind.Docker : EngineKind.Own,
        _ => throw new FormatException($"it is own, docker or auto, not \"{name}\""),
    };

    private static (int High, int Low) Marks(string text) => text == "off" ? (100, 100)
        : text.Split(',', StringSplitOptions.TrimEntries) is [var first, var second]
            && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var high)
            && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var low) && low < high && high < 100 ? (high, low)
        : throw new FormatException($"it is off, or a high and a low percentage such as 85,80, not \"{text}\"");

    private static IPEndPoint EndPoint(string text) =>
        ApiAddress.ParseEndPoint(text) is { Port: > 0 } endPoint ? endPoint : throw new FormatException($"it takes an address and a port, such as 127.0.0.1:9323, not \"{text}\"");

    private static string HostName(string text) =>
        Uri.CheckHostName(text) != UriHostNameType.Unknown ? text : throw new FormatException($"it takes a host name or an address, such as swarm.example.com, not \"{text}\"");

    private static NetworkSetup? Setup(string name) => name switch
    {
        "auto" => null,
        "runtime" => NetworkSetup.Runtime,
        "pause" => NetworkSetup.Pause,
        _ => throw new FormatException($"it is auto, runtime or pause, not \"{name}\""),
    };

    private static string Folder(string path) => Path.IsPathRooted(path) ? Path.TrimEndingDirectorySeparator(path) : throw new FormatException($"it takes an absolute path, not \"{path}\"");

    private static Driver Driver(string name, Driver present) => LogDriverOptions.Drivers.Contains(name)
        ? new Driver { Name = name, Options = { present.Options } }
        : throw new FormatException($"no log driver named \"{name}\": there are {string.Join(", ", LogDriverOptions.Drivers)}");

    private static Driver With(Driver present, string option)
    {
        var (name, value) = Pair(option);
        var driver = present.Clone();
        driver.Options[name] = value;
        return driver;
    }

    private static Dictionary<string, string> With(IReadOnlyDictionary<string, string> labels, string label)
    {
        var (name, value) = Pair(label, needsValue: false);
        return new Dictionary<string, string>(labels, StringComparer.Ordinal) { [name] = value };
    }

    private static SubnetPool Pool(string text)
    {
        var fields = text.Split(',').Select(field => Pair(field)).ToDictionary(field => field.Name, field => field.Value, StringComparer.Ordinal);
        return fields.Count == 2 && fields.TryGetValue("base", out var network) && fields.TryGetValue("size", out var size)
            && IPv4Prefix.TryParse(network, out var prefix) && int.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var length) && length >= prefix.Length && length <= 29
            ? new SubnetPool(prefix, length)
            : throw new FormatException($"\"{text}\" is no address pool: base=172.30.0.0/16,size=24 is one (size: the subnets' prefix length, at most 29)");
    }

    private static GenericResource Resource(string text)
    {
        var (kind, value) = Pair(text);
        return long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? new GenericResource { DiscreteResourceSpec = new DiscreteGenericResource { Kind = kind, Value = count } }
            : new GenericResource { NamedResourceSpec = new NamedGenericResource { Kind = kind, Value = value } };
    }

    private static (string Name, string Value) Pair(string text, bool needsValue = true)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        return equals > 0 && (!needsValue || equals < text.Length - 1) ? (text[..equals], text[(equals + 1)..])
            : equals < 0 && !needsValue && text.Length > 0 ? (text, "")
            : throw new FormatException($"\"{text}\" is not NAME=VALUE");
    }
}
