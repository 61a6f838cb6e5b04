using System.Collections.Immutable;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Store;

/// <summary>The names and aliases of the services on each network, and how many services have each. Immutable.</summary>
internal sealed class ServiceNameIndex(
    ImmutableDictionary<(string NetworkId, bool IsOfProject), ImmutableSortedDictionary<string, int>> lists)
{
    public static readonly ServiceNameIndex Empty = new(ImmutableDictionary<(string, bool), ImmutableSortedDictionary<string, int>>.Empty);

    private static readonly ImmutableSortedDictionary<string, int> NoNames = ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);

    /// <summary>Whether a change of a service is one of its names or networks. Null: it is not there.</summary>
    public static bool Differ(Service? before, Service? after) => !NamesOf(before).SequenceEqual(NamesOf(after));

    /// <summary>The networks that a service is on before or after a change.</summary>
    public static IEnumerable<string> NetworksOf(Service? before, Service? after) =>
        NamesOf(before).Concat(NamesOf(after)).Select(name => name.NetworkId).Distinct();

    /// <summary>The same object until a service of this network changes its names.</summary>
    public IReadOnlyDictionary<string, int> On(string networkId) => lists.GetValueOrDefault((networkId, false), NoNames);

    /// <summary>The lines of <see cref="AssignmentsMessage.ProjectNames"/>. They change only together with <see cref="On"/>.</summary>
    public IEnumerable<string> OfProjectsOn(string networkId) => lists.GetValueOrDefault((networkId, true), NoNames).Keys;

    /// <summary>The index after a change of one service.</summary>
    public ServiceNameIndex Change(Service? before, Service? after) => Differ(before, after) ? Count(before, -1).Count(after, 1) : this;

    private static IEnumerable<(string NetworkId, bool IsOfProject, string Name)> NamesOf(Service? service) =>
        service?.Spec is { Annotations.Name: var own } spec
            ? NetworkRules.Attachments(spec).SelectMany(network => network.Aliases.Prepend(own)
                .Select(name => (network.Target, false, name))
                .Concat(ProjectNamesOf(service, network).Select(line => (network.Target, true, line))))
            : [];

    private static IEnumerable<string> ProjectNamesOf(Service service, NetworkAttachmentConfig network)
    {
        var spec = service.Spec;
        if (ServiceStates.ProjectOf(spec.Annotations) is not { } project)
        {
            return [];
        }

        var names = network.Aliases.Select(alias => (Name: alias, Target: spec.Annotations.Name))
            .Append((Name: spec.Task?.Container?.Hostname ?? "", Target: $"tasks.{spec.Annotations.Name}"))
            .Concat(service.PrivateHostnames.Select(one => (Name: one.Value, Target: ReplicaNames.OfSlot(spec.Annotations.Name, one.Key))))
            .DistinctBy(one => one.Name);

        // On the node, this line overrides that of the alias.
        if (spec.Replicated?.Replicas > 1 && ReplicaNames.FirstAmong(network.Aliases) is { } first)
        {
            names = names.Append((first, ReplicaNames.OfSlot(spec.Annotations.Name, 1)));
        }

        // A space would let an alias speak for another project. Only a node can expand a template.
        return names.Where(one => one.Name.Length > 0 && !one.Name.AsSpan().ContainsAny(' ', '{'))
            .Select(one => $"{one.Name} {one.Target} {project}");
    }

    private ServiceNameIndex Count(Service? service, int step)
    {
        var counted = lists;
        foreach (var (networkId, isOfProject, name) in NamesOf(service))
        {
            var key = (networkId, isOfProject);
            var names = counted.GetValueOrDefault(key, NoNames);
            var count = names.GetValueOrDefault(name) + step;
            names = count > 0 ? names.SetItem(name, count) : names.Remove(name);
            counted = names.IsEmpty ? counted.Remove(key) : counted.SetItem(key, names);
        }

        return new ServiceNameIndex(counted);
    }
}
