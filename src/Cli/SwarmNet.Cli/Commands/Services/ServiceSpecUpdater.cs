using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Writes the flags of <c>service create</c> or <c>update</c> into a spec; what no flag names stays as it is.</summary>
internal sealed class ServiceSpecUpdater(FlagSet flags, EngineClient client, ServiceSpec spec, bool isNew = false)
{
    private readonly ListFlags _lists = new(flags, isNew);
    private readonly TaskSpec _task = spec.TaskTemplate ??= new();
    private readonly ServiceReferences _references = new(client);

    /// <summary>The spec of a new service: the flags, applied to the empty spec that Docker's CLI sends.</summary>
    public static ServiceSpec Create(Invocation invocation)
    {
        var spec = new ServiceSpec
        {
            Name = invocation.Flags.Text("name"),
            Mode = NewMode(invocation.Flags),
            EndpointSpec = new() { Mode = "vip" },
            TaskTemplate = new()
            {
                ContainerSpec = new() { Image = invocation.Args[0], Args = invocation.Args.Skip(1).ToListOrNull(), Init = false },
                Resources = new() { Limits = new() },
            },
        };
        new ServiceSpecUpdater(invocation.Flags, invocation.Context.Client, spec, isNew: true).Apply();
        return spec;
    }

    public void Apply()
    {
        var container = _task.ContainerSpec ??= new();
        new ServiceOptions(flags, spec, isNew).Visit();
        new ContainerSpecUpdater(flags, _lists, container).Apply();
        UpdateMode();
        UpdateTask();
        UpdatePorts();

        // Last, so that whatever can be refused here is refused before the engine is asked for anything.
        _task.Networks = _lists.Edit("network", _task.Networks, Networks, MergeNetworks);
        container.Secrets = _lists.Edit("secret", container.Secrets, _references.Secrets, (items, added, removed) =>
            Removal.WithoutObjects(items, removed, "secret", secret => (secret.SecretID, secret.SecretName)).Concat(added));
        container.Configs = _lists.Edit("config", container.Configs, _references.Configs, (items, added, removed) =>
            Removal.WithoutObjects(items, removed, "config", config => (config.ConfigID, config.ConfigName)).Concat(added));
        container.Labels = LabelFlag.Apply(LabelFlag.OfService, flags, container.Labels, ofContainer: true);
        spec.Labels = LabelFlag.Apply(LabelFlag.OfService, flags, _lists.Map("label", spec.Labels))!;
        CliFeature.CompleteAll(spec, flags);
        if (!isNew && flags.IsSet("force"))
        {
            _task.ForceUpdate++;
        }
    }

    private static ServiceMode NewMode(FlagSet flags)
    {
        var replicas = flags.Changed("replicas") ? flags.UInt("replicas") : (ulong?)null;
        return flags.Text("mode") switch
        {
            "global" or "global-job" when replicas is not null => throw OnlyReplicated("replicas"),
            "global" or "global-job" when flags.UInt("replicas-max-per-node") > 0 => throw OnlyReplicated("replicas-max-per-node"),
            "global" => new() { Global = new() },
            "global-job" => new() { GlobalJob = new() },
            "replicated" => new() { Replicated = new() { Replicas = replicas } },
            "replicated-job" => new() { ReplicatedJob = new() { MaxConcurrent = replicas ?? 1, TotalCompletions = replicas ?? 1 } },
            var mode => throw new CliException($"Unknown mode: {mode}, only replicated and global supported"),
        };

        static CliException OnlyReplicated(string flag) => new($"{flag} can only be used with replicated or replicated-job mode");
    }

    private void UpdateMode()
    {
        if (!isNew && flags.Changed("replicas"))
        {
            var replicated = spec.Mode?.Replicated ?? throw new CliException("replicas can only be used with replicated mode");
            replicated.Replicas = flags.UInt("replicas");
        }

        if (flags.Changed("max-concurrent"))
        {
            var job = spec.Mode?.ReplicatedJob ?? throw new CliException("max-concurrent can only be used with replicated-job mode");
            job.MaxConcurrent = flags.UInt("max-concurrent");
        }

        if (isNew && spec.Mode is { Replicated: null, Global: null } && (spec.UpdateConfig ?? spec.RollbackConfig) is not null)
        {
            throw new CliException("update and rollback configuration is not supported for jobs");
        }
    }

    private void UpdateTask()
    {
        if (_lists.Changed("generic-resource"))
        {
            var reserved = (_task.Resources ??= new()).Reservations ??= new();
            reserved.GenericResources = _lists.Edit(
                "generic-resource", reserved.GenericResources, ServiceFlagValues.GenericResources, Merge);
        }

        if (_lists.Changed("constraint", "placement-pref"))
        {
            var placement = _task.Placement ??= new();
            placement.Constraints = _lists.Texts("constraint", placement.Constraints, Removal.IsConstraint);
            placement.Preferences = _lists.Edit(
                "placement-pref", placement.Preferences, texts => texts.Select(ServiceFlagValues.Preference),
                (items, added, removed) => items.Where(item => !removed.Contains($"spread={item.Spread?.SpreadDescriptor}")).Concat(added));
        }

        if (isNew ? flags.Text("log-driver").Length > 0 : flags.Changed("log-driver"))
        {
            _task.LogDriver = new() { Name = flags.Text("log-driver"), Options = KeyValue.ToDictionary(flags.List("log-opt")) };
        }
    }

    private static List<GenericResource> Merge(
        IList<GenericResource> items, IEnumerable<GenericResource> added, IReadOnlyList<string> removed)
    {
        var resources = items.Concat(added).LastBy(Kind).ToList();
        foreach (var kind in removed.Select(meant => KeyValue.Cut(meant, out _)))
        {
            if (resources.RemoveAll(resource => Kind(resource) == kind) == 0)
            {
                throw new CliException($"could not find generic-resource `{kind}` to remove it");
            }
        }

        return resources;

        static string Kind(GenericResource resource) => resource.DiscreteResourceSpec?.Kind ?? resource.NamedResourceSpec?.Kind ?? "";
    }

    private IEnumerable<NetworkAttachmentConfig> Networks(IReadOnlyList<string> texts)
    {
        var networks = texts.Select(text => NetworkParser.Parse(text)).ToList();
        networks.ForEach(network => network.Target = _references.NetworkId(network.Target!));
        return isNew ? networks.OrderBy(network => network.Target, StringComparer.Ordinal) : networks;
    }

    private IEnumerable<NetworkAttachmentConfig> MergeNetworks(
        IList<NetworkAttachmentConfig> items, IEnumerable<NetworkAttachmentConfig> added, IReadOnlyList<string> removed)
    {
        var gone = removed.Select(_references.NetworkId).ToHashSet();
        var networks = items.Where(network => !gone.Contains(network.Target ?? "")).ToList();
        foreach (var (network, text) in added.Zip(_lists.Added("network")))
        {
            networks.Add(networks.Exists(other => other.Target == network.Target)
                ? throw new CliException($"service is already attached to network {NetworkParser.Parse(text).Target}")
                : network);
        }

        return networks.OrderBy(network => network.Target, StringComparer.Ordinal);
    }

    private void UpdatePorts()
    {
        if (!_lists.Changed("publish"))
        {
            return;
        }

        var endpoint = spec.EndpointSpec ??= new();
        endpoint.Ports = _lists.Edit("publish", endpoint.Ports, texts => texts.SelectMany(PortParser.Parse), (items, added, removed) =>
        {
            var ports = items.DistinctBy(PortParser.SortKey).ToList();
            foreach (var meant in removed.SelectMany(PortParser.Parse))
            {
                // By target port, as Docker does; one number that is none is a published port.
                if (ports.RemoveAll(port => Matches(port, port.TargetPort)) == 0 && meant.PublishedPort is null)
                {
                    ports.RemoveAll(port => Matches(port, port.PublishedPort));
                }

                bool Matches(PortConfig port, uint? number) => (port.Protocol ?? "tcp") == meant.Protocol && number == meant.TargetPort;
            }

            return ports.Concat(added).LastBy(PortParser.SortKey).OrderBy(PortParser.SortKey, StringComparer.Ordinal);
        });
    }
}
