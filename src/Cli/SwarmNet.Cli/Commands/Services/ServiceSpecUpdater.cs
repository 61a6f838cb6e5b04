using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Extensions;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Writes the flags of <c>service update</c> into a service's spec; what no flag names stays as it is.</summary>
internal sealed class ServiceSpecUpdater
{
    private readonly FlagSet _flags;
    private readonly AddAndRemove _parts;
    private readonly ServiceSpec _spec;
    private readonly TaskSpec _task;
    private readonly ServiceReferences _references;

    public ServiceSpecUpdater(FlagSet flags, EngineClient client, ServiceSpec spec)
    {
        _flags = flags;
        _parts = new AddAndRemove(flags);
        _spec = spec;
        _task = spec.TaskTemplate ??= new();
        _references = new ServiceReferences(client);
    }

    public void Apply()
    {
        UpdateMode();
        new ContainerSpecUpdater(_flags, _task.ContainerSpec ??= new(), _references).Apply();
        _task.ContainerSpec.Labels = LabelFlag.Apply(LabelFlag.OfService, _flags, _task.ContainerSpec.Labels, ofContainer: true);
        UpdateTask();
        _spec.UpdateConfig = ServiceFlagValues.UpdateConfig(_flags, "update", _spec.UpdateConfig);
        _spec.RollbackConfig = ServiceFlagValues.UpdateConfig(_flags, "rollback", _spec.RollbackConfig);
        UpdateEndpoint();
        _spec.Labels = LabelFlag.Apply(LabelFlag.OfService, _flags, _parts.Map(_spec.Labels, "label-add", "label-rm"))!;
        CliExtension.CompleteAll(_spec, _flags);
        if (_flags.IsSet("force"))
        {
            _task.ForceUpdate++;
        }
    }

    private void UpdateMode()
    {
        if (_flags.Changed("replicas"))
        {
            var replicated = _spec.Mode?.Replicated ?? throw new CliException("replicas can only be used with replicated mode");
            replicated.Replicas = _flags.UInt("replicas");
        }

        if (_flags.Changed("max-concurrent"))
        {
            var job = _spec.Mode?.ReplicatedJob ?? throw new CliException("max-concurrent can only be used with replicated-job mode");
            job.MaxConcurrent = _flags.UInt("max-concurrent");
        }
    }

    private void UpdateTask()
    {
        _task.Resources = ServiceFlagValues.Resources(_flags, _task.Resources);
        UpdateGenericResources();
        _task.RestartPolicy = ServiceFlagValues.RestartPolicy(_flags, _task.RestartPolicy);
        if (_flags.ChangedAny("constraint-add", "constraint-rm", "placement-pref-add", "placement-pref-rm", "replicas-max-per-node"))
        {
            var placement = _task.Placement ??= new();
            placement.Constraints = _parts.List(placement.Constraints, "constraint-add", "constraint-rm", Removal.IsConstraint);
            UpdatePreferences(placement);
            if (_flags.Changed("replicas-max-per-node"))
            {
                placement.MaxReplicas = _flags.UInt("replicas-max-per-node");
            }
        }

        UpdateNetworks();
        if (_flags.Changed("log-driver"))
        {
            _task.LogDriver = ServiceSpecBuilder.LogDriver(_flags);
        }
    }

    private void UpdateGenericResources()
    {
        if (!_flags.ChangedAny("generic-resource-add", "generic-resource-rm"))
        {
            return;
        }

        var reservations = (_task.Resources ??= new()).Reservations ??= new();
        var resources = new Dictionary<string, GenericResource>(StringComparer.Ordinal);
        foreach (var resource in (reservations.GenericResources ?? []).Concat(ServiceFlagValues.GenericResources(_flags.List("generic-resource-add"))))
        {
            resources[resource.DiscreteResourceSpec?.Kind ?? resource.NamedResourceSpec?.Kind ?? ""] = resource;
        }

        foreach (var kind in _flags.List("generic-resource-rm").Select(meant => KeyValue.Cut(meant, out _)))
        {
            if (!resources.Remove(kind))
            {
                throw new CliException($"could not find generic-resource `{kind}` to remove it");
            }
        }

        reservations.GenericResources = resources.Values.ToListOrNull();
    }

    private void UpdatePreferences(Placement placement)
    {
        if (_flags.ChangedAny("placement-pref-add", "placement-pref-rm"))
        {
            var removed = _flags.List("placement-pref-rm").Select(text => ServiceFlagValues.Preference(text).Spread!.SpreadDescriptor).ToList();
            placement.Preferences = (placement.Preferences ?? []).Where(preference => !removed.Contains(preference.Spread?.SpreadDescriptor ?? ""))
                .Concat(_flags.List("placement-pref-add").Select(ServiceFlagValues.Preference)).ToListOrNull();
        }
    }

    private void UpdateNetworks()
    {
        if (!_flags.ChangedAny("network-add", "network-rm"))
        {
            return;
        }

        var removed = _flags.List("network-rm").Select(_references.NetworkId).ToHashSet(StringComparer.Ordinal);
        var networks = (_task.Networks ?? []).Where(network => !removed.Contains(network.Target ?? "")).ToList();
        foreach (var network in _flags.List("network-add").Select(text => NetworkParser.Parse(text)))
        {
            var name = network.Target!;
            network.Target = _references.NetworkId(name);
            if (networks.Any(other => other.Target == network.Target))
            {
                throw new CliException($"service is already attached to network {name}");
            }

            networks.Add(network);
        }

        _task.Networks = networks.OrderBy(network => network.Target, StringComparer.Ordinal).ToListOrNull();
    }

    private void UpdateEndpoint()
    {
        if (!_flags.ChangedAny("endpoint-mode", "publish-add", "publish-rm"))
        {
            return;
        }

        var endpoint = _spec.EndpointSpec ??= new();
        if (_flags.Changed("endpoint-mode"))
        {
            endpoint.Mode = _flags.Text("endpoint-mode");
        }

        var ports = new Dictionary<string, PortConfig>(StringComparer.Ordinal);
        foreach (var port in endpoint.Ports ?? [])
        {
            ports.TryAdd(PortParser.SortKey(port), port);
        }

        foreach (var port in _flags.List("publish-rm").SelectMany(PortParser.Parse))
        {
            // By target port, as Docker does; one number that is none is a published port.
            var meant = ports.Where(item => Matches(item.Value, port, item.Value.TargetPort)).ToList();
            if (meant.Count == 0 && port.PublishedPort is null)
            {
                meant = [.. ports.Where(item => Matches(item.Value, port, item.Value.PublishedPort))];
            }

            meant.ForEach(item => ports.Remove(item.Key));
        }

        foreach (var port in _flags.List("publish-add").SelectMany(PortParser.Parse))
        {
            ports[PortParser.SortKey(port)] = port;
        }

        if (_flags.ChangedAny("publish-add", "publish-rm"))
        {
            endpoint.Ports = ports.OrderBy(item => item.Key, StringComparer.Ordinal).Select(item => item.Value).ToListOrNull();
        }
    }

    private static bool Matches(PortConfig port, PortConfig pattern, uint? number) => (port.Protocol ?? "tcp") == pattern.Protocol && number == pattern.TargetPort;
}
