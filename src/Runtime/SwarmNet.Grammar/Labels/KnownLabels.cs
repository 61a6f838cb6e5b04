using static SwarmNet.Grammar.Labels.LabelTargets;

namespace SwarmNet.Grammar.Labels;

/// <summary>The definitions of all <c>swarmnet.*</c> labels. Those that code reads through their definition have a property.</summary>
public static class KnownLabels
{
    private const string EgressList = "none, or a list of [PORT=]ADDRESS[/LENGTH], [PORT=]internet and except:ADDRESS[/LENGTH]";

    /// <summary><c>swarmnet.affinity</c>.</summary>
    public static WordLabel Affinity { get; } = new("swarmnet.affinity", "client-ip", "none")
    {
        Targets = Service | Container,
        Help = "Whether connections from one client address always go to the same task",
        HasComposeKey = true,
        Default = "none",
    };

    /// <summary><c>swarmnet.affinity.timeout</c>.</summary>
    public static DurationLabel AffinityTimeout { get; } =
        new("swarmnet.affinity.timeout", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(int.MaxValue))
        {
            Targets = Service | Container,
            Help = "How long a node remembers a client's task after its last new connection",
            HasComposeKey = true,
            IsInSeconds = true,
        };

    /// <summary><c>swarmnet.weight</c>.</summary>
    public static CountLabel Weight { get; } = new("swarmnet.weight", 0, 256)
    {
        Targets = Service | Container,
        Help = "A task's share of new connections, 0 for none",
        HasComposeKey = true,
        Default = "1",
    };

    /// <summary><c>swarmnet.timeout.tcp</c>.</summary>
    public static DurationLabel TcpTimeout { get; } =
        new("swarmnet.timeout.tcp", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(int.MaxValue))
        {
            Targets = Service | Container,
            Help = "How long an idle TCP connection is tracked",
            HasComposeKey = true,
            IsInSeconds = true,
        };

    /// <summary><c>swarmnet.timeout.udp</c>.</summary>
    public static DurationLabel UdpTimeout { get; } =
        new("swarmnet.timeout.udp", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(int.MaxValue))
        {
            Targets = Service | Container,
            Help = "How long an idle UDP flow is tracked",
            HasComposeKey = true,
            IsInSeconds = true,
        };

    /// <summary><c>swarmnet.drain-time</c>.</summary>
    public static DurationLabel DrainTime { get; } = new("swarmnet.drain-time", TimeSpan.Zero, TimeSpan.FromHours(1))
    {
        Targets = Service,
        Help = "Longest wait for a task's connections to end before it is stopped",
        Default = "2s",
        HasFlag = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.schedule-overlap</c>.</summary>
    public static WordLabel ScheduleOverlap { get; } = new("swarmnet.schedule-overlap", "skip", "replace", "queue")
    {
        Targets = Service,
        Help = "Action on a run that is due while another runs",
        Default = "skip",
        HasFlag = true,
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.schedule-keep</c>.</summary>
    public static CountLabel ScheduleKeep { get; } = new("swarmnet.schedule-keep", 1, 50)
    {
        Targets = Service,
        Help = "Number of runs whose tasks and logs are kept",
        Default = "5",
        HasFlag = true,
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.move-timeout</c>.</summary>
    public static DurationLabel MoveTimeout { get; } = new("swarmnet.move-timeout", TimeSpan.Zero, TimeSpan.FromDays(1))
    {
        Targets = Service,
        Help = "How long the new task of a start-first move may take to run",
        Default = "5m",
        HasFlag = true,
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.fence-after</c>.</summary>
    public static DurationLabel FenceAfter { get; } = new("swarmnet.fence-after", TimeSpan.FromSeconds(15), TimeSpan.FromHours(1))
    {
        Targets = Container,
        Help = "Stop the task when its node has reached no manager for so long, and replace it only after that",
        IsProtection = true,
        MistakenAs = ["fence", "fencing"],
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.accept-from</c>.</summary>
    public static LabelDefinition AcceptFrom { get; } =
        new TextLabel("swarmnet.accept-from", "none, or a list of [PORT=]SERVICE, [PORT=]stack:NAME or [PORT=]*", "names")
        {
            Targets = Service | Network,
            Help = "Accept connections only from these services ([PORT=]SERVICE,... or \"none\")",
            IsProtection = true,
            MistakenAs = ["accept", "ingress-from"],
            HasFlag = true,
            HasComposeKey = true,
            MustBeInPlace = true,
        };

    /// <summary><c>swarmnet.egress-to</c>.</summary>
    public static LabelDefinition EgressTo { get; } =
        new TextLabel("swarmnet.egress-to", EgressList, "cidrs")
        {
            Targets = Service,
            Help = "Allow egress only to these addresses ([PORT=]CIDR,... with \"internet\" and except:CIDR, or \"none\")",
            IsProtection = true,
            MistakenAs = ["egress", "egress-from", "allow-to"],
            HasFlag = true,
            HasComposeKey = true,
            MustBeInPlace = true,
        };

    /// <summary><c>swarmnet.egress-limit</c>.</summary>
    public static LabelDefinition EgressLimit { get; } = new TextLabel("swarmnet.egress-limit", EgressList, "cidrs")
    {
        Targets = Service | Swarm,
        Help = "Limit on the egress of tasks that only an admin can change (a list as for --egress-to)",
        IsProtection = true,
        HasFlag = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.stack.protections</c>.</summary>
    public static LabelDefinition StackProtections { get; } =
        Internal("swarmnet.stack.protections", Service | Network, "Which protections the Compose files set at the last deployment");

    /// <summary><c>swarmnet.policy-mode</c>.</summary>
    public static WordLabel PolicyMode { get; } = new("swarmnet.policy-mode", "enforce", "audit")
    {
        Targets = Service,
        Help = "Whether the network policy denies this service's traffic or only counts it",
        IsProtection = true,
        Default = "enforce",
        HasFlag = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.isolate</c>.</summary>
    public static WordLabel Isolate { get; } = new("swarmnet.isolate", "deny", "audit")
    {
        Targets = Network,
        Help = "Deny or count the connections that no service accepts",
        IsProtection = true,
        MistakenAs = ["isolation"],
        HasFlag = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.pull-policy</c>.</summary>
    public static WordLabel PullPolicy { get; } = new("swarmnet.pull-policy", "always", "missing", "never")
    {
        Targets = Container,
        Help = "When a node pulls the image",
        MustBeInPlace = true,
        SetBy = "`pull_policy`",
    };

    /// <summary><c>swarmnet.health-http</c>.</summary>
    public static ProbeLabel HealthHttp { get; } = new("swarmnet.health-http", hasPath: true)
    {
        Targets = Container,
        NeedsOwnEngine = true,
        Help = "Check health by an HTTP request that the node makes (PORT[/PATH])",
        HasFlag = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.health-tcp</c>.</summary>
    public static ProbeLabel HealthTcp { get; } = new("swarmnet.health-tcp", hasPath: false)
    {
        Targets = Container,
        NeedsOwnEngine = true,
        Help = "Check health by a TCP connection that the node makes to this port",
        HasFlag = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.local-image</c>.</summary>
    public static LabelDefinition LocalImage { get; } = new TextLabel("swarmnet.local-image", "ID,BYTES")
    {
        Targets = Container,
        NeedsOwnEngine = true,
        Help = "The ID and size of an image that has no registry and is pinned by its content",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.replaced-image</c>.</summary>
    public static LabelDefinition ReplacedImage { get; } = Internal(
        "swarmnet.replaced-image", Service, "In the update that first pins an image: the content that a rollback returns to");

    /// <summary><c>swarmnet.built-image</c>.</summary>
    public static LabelDefinition BuiltImage { get; } = Internal(
        "swarmnet.built-image", Container, "The ID of an image that could not be pinned, so that new content is an update");

    /// <summary><c>swarmnet.stack.source</c>.</summary>
    public static LabelDefinition StackSource { get; } = Internal(
        "swarmnet.stack.source", Service, "Digests of the source and the base images that the service's image was built from");

    /// <summary><c>swarmnet.project-group</c>.</summary>
    public static LabelDefinition ProjectGroup { get; } = new TextLabel("swarmnet.project-group", "the name of a service")
    {
        Targets = Service,
        Help = "Marks a service of swarm up. Services with the same value share data, and run on one node",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.project-files</c>.</summary>
    public static LabelDefinition ProjectFiles { get; } = new TextLabel("swarmnet.project-files", "a JSON object")
    {
        Targets = Container,
        NeedsOwnEngine = true,
        Help = "The digest and size of the project's files for each read-only mount, and for each volume of a writable path",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.one-off-start</c>.</summary>
    public static LabelDefinition OneOffStart { get; } = new TextLabel("swarmnet.one-off-start", "`attached`")
    {
        Targets = Service,
        Help = "The one-off command starts only once a client is attached to it",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.one-off-remove</c>.</summary>
    public static LabelDefinition OneOffRemove { get; } = new TextLabel("swarmnet.one-off-remove", "`ended`")
    {
        Targets = Service,
        Help = "The leader removes the one-off command's job once it has ended",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.one-off-of</c>.</summary>
    public static LabelDefinition OneOffOf { get; } = new TextLabel("swarmnet.one-off-of", "the name of a service")
    {
        Targets = Service,
        Help = "The service in whose image this job runs a one-off command",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.wireguard</c>.</summary>
    public static BooleanLabel WireGuard { get; } = new("swarmnet.wireguard")
    {
        Targets = Swarm,
        Help = "Carry the traffic between nodes over WireGuard, also through NAT; init turns it on for a public address",
        HasFlag = true,
    };

    /// <summary><c>swarmnet.remove-dead-nodes</c>. Less than a minute would remove a node whose daemon restarts.</summary>
    public static DurationLabel RemoveDeadNodes { get; } =
        new("swarmnet.remove-dead-nodes", TimeSpan.FromMinutes(1), TimeSpan.FromDays(365))
        {
            Targets = Node | Swarm,
            Help = "Remove workers that have been down for so long, such as 24h or 7d",
            Default = "never",
            AcceptsNever = true,
            HasFlag = true,
        };

    /// <summary><c>swarmnet.cert-grace</c>.</summary>
    public static DurationLabel CertGrace { get; } = new("swarmnet.cert-grace", TimeSpan.Zero, TimeSpan.FromDays(365))
    {
        Targets = Swarm,
        Help = "How long a node's expired certificate is still renewed, 0 for not at all",
        Default = "30d",
        HasFlag = true,
    };

    /// <summary><c>swarmnet.deployment-history</c>.</summary>
    public static CountLabel DeploymentHistory { get; } = new("swarmnet.deployment-history", 2, 50)
    {
        Targets = Swarm,
        Help = "Number of deployments that each stack keeps, with their images and secrets",
        Default = "5",
        HasFlag = true,
    };

    /// <summary><c>swarmnet.floating-address</c>.</summary>
    public static LabelDefinition FloatingAddress { get; } = new TextLabel("swarmnet.floating-address", "a list of IP addresses", "ips")
    {
        Targets = Swarm,
        Help = "Addresses that one node holds and another takes over, separated by commas",
        HasFlag = true,
    };

    /// <summary><c>swarmnet.floating-constraint</c>.</summary>
    public static LabelDefinition FloatingConstraint { get; } =
        new TextLabel("swarmnet.floating-constraint", "a list of placement constraints", "rules")
        {
            Targets = Swarm,
            Help = "Constraints on the nodes that hold floating addresses, separated by commas",
            HasFlag = true,
        };

    /// <summary><c>swarmnet.stopped</c>.</summary>
    public static BooleanLabel Stopped { get; } = new("swarmnet.stopped")
    {
        Targets = Service,
        Help = "Whether the service is stopped and has no tasks",
        Default = "false",
        SetBy = "`service stop`, `service start`",
    };

    /// <summary><c>swarmnet.volume-policy</c>.</summary>
    public static WordLabel VolumePolicy { get; } = new("swarmnet.volume-policy", "anywhere", "stay", "follow")
    {
        Targets = Service | Swarm,
        Help = "What a task does when the node with its data cannot take it",
        IsProtection = true,
        Default = "follow",
        HasFlag = true,
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.volume-copy-every</c>.</summary>
    public static DurationLabel VolumeCopyEvery { get; } = new("swarmnet.volume-copy-every", TimeSpan.FromSeconds(5), TimeSpan.FromDays(7))
    {
        Targets = Service,
        Help = "How often the service's volumes get a standby copy on another node",
        IsProtection = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.volume-copy-freeze</c>.</summary>
    public static DurationLabel VolumeCopyFreeze { get; } =
        new("swarmnet.volume-copy-freeze", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1))
        {
            Targets = Service,
            Help = "How long a standby copy may freeze the tasks before it is given up",
            Default = "2s",
            HasComposeKey = true,
            MustBeInPlace = true,
        };

    /// <summary><c>swarmnet.volume-failover</c>.</summary>
    public static DurationLabel VolumeFailover { get; } = new("swarmnet.volume-failover", TimeSpan.FromSeconds(15), TimeSpan.FromHours(1))
    {
        Targets = Service,
        Help = "Start from the standby copy when the volumes' node has been down for so long, and kill the tasks there by then",
        IsProtection = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.volume-max-loss</c>.</summary>
    public static DurationLabel VolumeMaxLoss { get; } = new("swarmnet.volume-max-loss", TimeSpan.Zero, TimeSpan.FromDays(365))
    {
        Targets = Service,
        Help = "The greatest age of a standby copy that takes over without a command (default: three periods plus the time of a copy)",
        IsProtection = true,
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.volume-fence</c>.</summary>
    public static BooleanLabel VolumeFence { get; } = new("swarmnet.volume-fence")
    {
        Targets = Service,
        Help = "Whether a node that has lost the managers kills its tasks before a failover. Without that, two can run at a time",
        Default = "true",
        HasComposeKey = true,
        MustBeInPlace = true,
    };

    /// <summary><c>swarmnet.keep-hostname</c>.</summary>
    public static BooleanLabel KeepHostname { get; } = new("swarmnet.keep-hostname")
    {
        Targets = Service,
        Help = "Whether each replica keeps its host name when its task is replaced, as by default under swarm up",
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.keep-address</c>.</summary>
    public static BooleanLabel KeepAddress { get; } = new("swarmnet.keep-address")
    {
        Targets = Service,
        Help = "Whether a task takes the addresses of its ended predecessor, as by default under swarm up",
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.fixed-address</c>.</summary>
    public static LabelDefinition FixedAddress { get; } = new TextLabel("swarmnet.fixed-address", "a list of at most 16 IP addresses")
    {
        Targets = Container,
        Help = "The addresses of the first replica on its overlay networks",
        SetBy = "`ipv4_address` and `ipv6_address` under `swarm up`",
    };

    /// <summary><c>swarmnet.reachable</c>.</summary>
    public static WordLabel Reachable { get; } = new("swarmnet.reachable", "healthy", "starting", "always")
    {
        Targets = Container,
        Help = "From when a task gets connections. The default is starting under swarm up, and otherwise healthy",
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.eth0</c>.</summary>
    public static WordLabel Eth0 { get; } = new("swarmnet.eth0", "ingress", "network", "egress")
    {
        Targets = Container,
        Help = "What a task's first interface leads to: the ingress network if it has that, its first own network, or its egress",
        HasComposeKey = true,
    };

    /// <summary><c>swarmnet.domain-name</c>.</summary>
    public static LabelDefinition DomainName { get; } = new DomainLabel("swarmnet.domain-name")
    {
        Targets = Container,
        Help = "The domain that follows a task's host name in its full name",
        SetBy = "`domainname` under `swarm up`",
    };

    /// <summary><c>swarmnet.network-of</c>.</summary>
    public static LabelDefinition NetworkOf { get; } = new TextLabel("swarmnet.network-of", "the name of a service")
    {
        Targets = Container,
        NeedsOwnEngine = true,
        Help = "The service in whose network namespace the tasks run",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.shares-network</c>.</summary>
    public static BooleanLabel SharesNetwork { get; } = new("swarmnet.shares-network")
    {
        Targets = Container,
        NeedsOwnEngine = true,
        Help = "Whether other services of the stack may run in the task's network namespace",
        IsInternal = true,
    };

    /// <summary><c>swarmnet.container-name</c>.</summary>
    public static LabelDefinition ContainerName { get; } =
        Internal("swarmnet.container-name", Service, "The container_name of a service of swarm up");

    /// <summary>All of them, related ones together.</summary>
    public static IReadOnlyList<LabelDefinition> All { get; } =
    [
        Affinity,
        AffinityTimeout,
        Weight,
        TcpTimeout,
        UdpTimeout,
        DrainTime,
        new TextLabel("swarmnet.host-ip", "a list of [PORT=]ADDRESS[/LENGTH]", "cidrs")
        {
            Targets = Service,
            Help = "Publish ports only on the nodes' addresses in these ([PORT=]CIDR,...)",
            IsProtection = true,
            HasFlag = true,
            HasComposeKey = true,
            MustBeInPlace = true,
            SetBy = "an address in `--publish` or `ports`",
        },
        new TextLabel("swarmnet.allow-from", "a list of [PORT=]ADDRESS[/LENGTH]", "cidrs")
        {
            Targets = Service,
            Help = "Open published ports only to these clients ([PORT=]CIDR,...)",
            IsProtection = true,
            HasFlag = true,
            HasComposeKey = true,
            MustBeInPlace = true,
        },
        AcceptFrom,
        EgressTo,
        EgressLimit,
        PolicyMode,
        Isolate,
        new WordLabel("swarmnet.strategy", "spread", "binpack", "random")
        {
            Targets = Service | Swarm,
            Help = "How nodes are chosen for tasks",
            Default = "spread",
            HasFlag = true,
            HasComposeKey = true,
        },
        new TextLabel("swarmnet.schedule", "a cron expression, a descriptor such as @hourly, or @every DURATION")
        {
            Targets = Service,
            Help = "When a job runs (\"0 3 * * *\", \"@hourly\", \"@every 90m\")",
            HasFlag = true,
            HasComposeKey = true,
            MakePortable = PortableSchedule,
        },
        new TextLabel("swarmnet.timezone", "a name such as Europe/Berlin")
        {
            Targets = Service,
            Help = "Time zone of the schedule",
            Default = "UTC",
            HasFlag = true,
            HasComposeKey = true,
        },
        ScheduleOverlap,
        ScheduleKeep,
        new WordLabel("swarmnet.move-order", "start-first", "stop-first")
        {
            Targets = Service,
            Help = "Order of tasks when their node is drained, if it is not the update order",
            HasFlag = true,
            HasComposeKey = true,
        },
        MoveTimeout,
        VolumePolicy,
        VolumeCopyEvery,
        VolumeCopyFreeze,
        VolumeFailover,
        VolumeMaxLoss,
        VolumeFence,
        new WordLabel("swarmnet.rebalance", "on-join", "off")
        {
            Targets = Service | Swarm,
            Help = "Whether tasks move to a node that joins or comes back",
            Default = "off",
            HasFlag = true,
            HasComposeKey = true,
        },
        new TextLabel("swarmnet.rebalance-now", "a text of at most 100 characters")
        {
            Targets = Service,
            Help = "Each new value starts one rebalancing",
            SetBy = "`service rebalance`",
        },
        Stopped,
        new TextLabel("swarmnet.depends-on", "a list of SERVICE[:started|healthy|completed[:optional]]")
        {
            Targets = Service,
            Help = "Services that a new service waits for, and jobs that its updates wait for",
            MustBeInPlace = true,
            SetBy = "`depends_on`",
        },
        new TextLabel("swarmnet.pre-stop", "a shell command, a JSON list of arguments, or a JSON list of hooks")
        {
            Targets = Container,
            Help = "Command to run in a task's container before its stop signal",
            HasFlag = true,
            MustBeInPlace = true,
            SetBy = "`pre_stop`",
        },
        HealthHttp,
        HealthTcp,
        Reachable,
        KeepHostname,
        KeepAddress,
        FixedAddress,
        Eth0,
        DomainName,
        PullPolicy,
        FenceAfter,
        new BooleanLabel("swarmnet.privileged")
        {
            Targets = Container,
            Help = "Whether the containers are privileged",
            Default = "false",
            MustBeInPlace = true,
            SetBy = "`--privileged`, `privileged`",
        },
        new TextLabel("swarmnet.devices", "a list of HOST[:CONTAINER][:rwm]")
        {
            Targets = Container,
            Help = "Host devices of the containers",
            MustBeInPlace = true,
            SetBy = "`--device`, `devices`, `gpus`",
        },
        new BooleanLabel("swarmnet.admit")
        {
            Targets = Node,
            Help = "Whether the node gets tasks even though its overlay network check has failed",
            Default = "false",
        },
        RemoveDeadNodes,
        DeploymentHistory,
        CertGrace,
        WireGuard,
        new WordLabel("swarmnet.reach", "all", "read", "none")
        {
            Targets = Swarm,
            Help = "What managers pass on to the containers of other nodes",
            Default = "all",
            HasFlag = true,
        },
        new BooleanLabel("swarmnet.allow-privileged")
        {
            Targets = Swarm,
            Help = "Whether services may be privileged and have host devices",
            Default = "false",
            SetBy = "`--allow-privileged`",
        },
        FloatingAddress,
        FloatingConstraint,
        new TextLabel("swarmnet.default-addr-pool-add", "a list of subnets", "cidrs")
        {
            Targets = Swarm,
            Help = "Add default address pools, separated by commas",
            HasFlag = true,
        },
        new TextLabel("swarmnet.reserved-subnets", "a list of subnets", "cidrs")
        {
            Targets = Swarm,
            Help = "Ranges in which no network gets a subnet, separated by commas",
            HasFlag = true,
        },
        Internal("swarmnet.stack.replicas", Service, "The number of replicas in the Compose file at the last deployment"),
        StackSource,
        StackProtections,
        LocalImage,
        ReplacedImage,
        BuiltImage,
        OneOffOf, OneOffStart, OneOffRemove,
        ProjectGroup,
        ProjectFiles,
        NetworkOf,
        SharesNetwork,
        ContainerName,
        Internal("swarmnet.declared", Volume, "A project's file declares this anonymous volume, so it is data at any path"),
        Internal("swarmnet.version-of", Secret | Config, "The name that a superseded version had"),
        Internal("swarmnet.version", Secret | Config, "The number of a superseded version"),
        Internal("swarmnet.owner", Container, "The owner of a container in a Docker Engine"),
        Internal("swarmnet.files", Container, "The folder with the files of a container in a Docker Engine"),
        Internal("swarmnet.network", Container, "The network that a container in a Docker Engine asked for"),
        Internal("swarmnet.pause", Container, "The pause container that holds the network namespace of this one"),
        Internal("swarmnet.pause-for", Container, "The container whose network namespace this pause container holds"),
    ];

    private static TextLabel Internal(string name, LabelTargets targets, string help) =>
        new(name, "a text") { Targets = targets, Help = help, IsInternal = true };

    private static string PortableSchedule(string text) =>
        text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is [.. var zone, "@every", var interval]
        && new DurationLabel("", TimeSpan.FromSeconds(1), TimeSpan.MaxValue).Portable(interval) is var portable && portable != interval
            ? string.Join(' ', [.. zone, "@every", portable])
            : text;
}
