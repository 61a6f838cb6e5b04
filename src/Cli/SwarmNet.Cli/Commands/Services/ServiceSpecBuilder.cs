using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Extensions;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary>The spec of a new service from the flags of <c>service create</c>. What no flag asks for is left out: the engine fills it in.</summary>
internal sealed class ServiceSpecBuilder
{
    private readonly Invocation _invocation;
    private readonly FlagSet _flags;
    private readonly ServiceReferences _references;

    public ServiceSpecBuilder(Invocation invocation, EngineClient client)
    {
        _invocation = invocation;
        _flags = invocation.Flags;
        _references = new ServiceReferences(client);
    }

    public ServiceSpec Build()
    {
        // Everything that can be refused here is refused before the engine is asked for anything.
        var mode = Mode();
        var environment = ServiceFlagValues.Environment(_flags.List("env-file"), _flags.List("env"));
        var container = Container(environment);
        var task = new TaskSpec
        {
            ContainerSpec = container,
            Resources = ServiceFlagValues.Resources(_flags, new()
            {
                Limits = new(),
                Reservations = new() { GenericResources = ServiceFlagValues.GenericResources(_flags.List("generic-resource")).ToListOrNull() },
            }),
            RestartPolicy = ServiceFlagValues.RestartPolicy(_flags, null),
            Placement = Placement(),
            LogDriver = _flags.Text("log-driver").Length > 0 ? LogDriver(_flags) : null,
        };
        var networks = _flags.List("network").Select(text => NetworkParser.Parse(text)).ToList();
        networks.ForEach(network => network.Target = _references.NetworkId(network.Target!));
        task.Networks = networks.OrderBy(network => network.Target, StringComparer.Ordinal).ToListOrNull();
        container.Secrets = _references.Secrets(_flags.List("secret")).ToListOrNull();
        container.Configs = _references.Configs(_flags.List("config")).ToListOrNull();
        container.Labels = LabelFlag.Apply(LabelFlag.OfService, _flags, container.Labels, ofContainer: true);
        var spec = new ServiceSpec
        {
            Name = _flags.Text("name"),
            Labels = LabelFlag.Apply(LabelFlag.OfService, _flags, KeyValue.ToDictionary(_flags.List("label")))!,
            TaskTemplate = task,
            Mode = mode,
            UpdateConfig = UpdateConfig("update", mode),
            RollbackConfig = UpdateConfig("rollback", mode),
            EndpointSpec = new() { Mode = _flags.Text("endpoint-mode").ToLowerInvariant(), Ports = _flags.List("publish").SelectMany(PortParser.Parse).ToListOrNull() },
        };
        return CliExtension.CompleteAll(spec, _flags);
    }

    /// <summary>What <c>--log-driver</c> and <c>--log-opt</c> ask for.</summary>
    public static SwarmDriver LogDriver(FlagSet flags) => new() { Name = flags.Text("log-driver"), Options = KeyValue.ToDictionary(flags.List("log-opt")) };

    private ServiceMode Mode()
    {
        var mode = _flags.Text("mode");
        if (mode is not ("replicated" or "global" or "replicated-job" or "global-job"))
        {
            throw new CliException($"Unknown mode: {mode}, only replicated and global supported");
        }

        if (mode is "global" or "global-job")
        {
            RefuseIfChanged("replicas", "replicas can only be used with replicated or replicated-job mode");
            if (_flags.UInt("replicas-max-per-node") > 0)
            {
                throw new CliException("replicas-max-per-node can only be used with replicated or replicated-job mode");
            }
        }

        if (mode != "replicated-job")
        {
            RefuseIfChanged("max-concurrent", "max-concurrent can only be used with replicated-job mode");
        }

        switch (mode)
        {
            case "global":
                return new() { Global = new() };
            case "global-job":
                return new() { GlobalJob = new() };
            case "replicated-job":
                var total = _flags.Changed("replicas") ? _flags.UInt("replicas") : 1;
                var concurrent = _flags.Changed("max-concurrent") ? _flags.UInt("max-concurrent") : total;
                return new() { ReplicatedJob = new() { MaxConcurrent = concurrent, TotalCompletions = total } };
            default:
                return new() { Replicated = new() { Replicas = _flags.Changed("replicas") ? _flags.UInt("replicas") : null } };
        }
    }

    private void RefuseIfChanged(string flag, string message)
    {
        if (_flags.Changed(flag))
        {
            throw new CliException(message);
        }
    }

    private SwarmUpdateConfig? UpdateConfig(string prefix, ServiceMode mode)
    {
        var config = ServiceFlagValues.UpdateConfig(_flags, prefix, null);
        return config is not null && (mode.ReplicatedJob is not null || mode.GlobalJob is not null)
            ? throw new CliException("update and rollback configuration is not supported for jobs")
            : config;
    }

    private ContainerSpec Container(List<string> environment)
    {
        var (add, drop) = Capabilities.Effective(_flags.List("cap-add"), _flags.List("cap-drop"));
        return new ContainerSpec
        {
            Image = _invocation.Args[0],
            Labels = HostAccessLabels.Apply(KeyValue.ToDictionary(_flags.List("container-label")), _flags, _flags.List("device"), []),
            Command = _flags.Changed("entrypoint") ? ShellWords.Split(_flags.Text("entrypoint")).ToListOrNull() : null,
            Args = _invocation.Args.Skip(1).ToListOrNull(),
            Hostname = _flags.Text("hostname").OrNull(),
            Env = environment.ToListOrNull(),
            Dir = _flags.Text("workdir").OrNull(),
            User = _flags.Text("user").OrNull(),
            Groups = _flags.List("group").ToListOrNull(),
            Privileges = _flags.Text("credential-spec") is { Length: > 0 } credentials ? new() { CredentialSpec = ServiceFlagValues.Credentials(credentials) } : null,
            Init = _flags.IsSet("init"),
            StopSignal = _flags.Text("stop-signal").OrNull(),
            TTY = TrueOrAbsent("tty"),
            ReadOnly = TrueOrAbsent("read-only"),
            Mounts = _flags.List("mount").Select(MountParser.Parse).ToListOrNull(),
            StopGracePeriod = _flags.Changed("stop-grace-period") ? _flags.Duration("stop-grace-period") : null,
            Healthcheck = ServiceFlagValues.Healthcheck(_flags, null),
            Hosts = ServiceFlagValues.Hosts(_flags.List("host")).ToListOrNull(),
            DNSConfig = new()
            {
                Nameservers = _flags.List("dns").ToListOrNull(),
                Search = _flags.List("dns-search").ToListOrNull(),
                Options = _flags.List("dns-option").ToListOrNull(),
            },
            Isolation = _flags.Text("isolation").OrNull(),
            Sysctls = KeyValue.ToDictionary(_flags.List("sysctl")).OrNull(),
            CapabilityAdd = add.ToListOrNull(),
            CapabilityDrop = drop.ToListOrNull(),
            Ulimits = ServiceFlagValues.Ulimits(_flags.List("ulimit")).ToListOrNull(),
            OomScoreAdj = _flags.Changed("oom-score-adj") ? _flags.Int("oom-score-adj") : null,
        };
    }

    private Placement Placement() => new()
    {
        Constraints = _flags.List("constraint").ToListOrNull(),
        Preferences = _flags.List("placement-pref").Select(ServiceFlagValues.Preference).ToListOrNull(),
        MaxReplicas = _flags.UInt("replicas-max-per-node") is > 0 and var most ? most : null,
    };

    private bool? TrueOrAbsent(string flag) => _flags.IsSet(flag) ? true : null;
}
