using System.Collections.Immutable;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Store;

/// <summary>The names and aliases of the services on each network, and how many services have each. Immutable.</summary>
internal sealed class ServiceNameIndex(ImmutableDictionary<string, ImmutableSortedDictionary<string, int>> networks)
{
    public static readonly ServiceNameIndex Empty = new(ImmutableDictionary<string, ImmutableSortedDictionary<string, int>>.Empty);

    private static readonly ImmutableSortedDictionary<string, int> NoNames = ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);

    /// <summary>Whether a change of a service is one of its names or networks. Null: it is not there.</summary>
    public static bool Differ(Service? before, Service? after) => !NamesOf(before).SequenceEqual(NamesOf(after));

    /// <summary>The networks that a service is on before or after a change.</summary>
    public static IEnumerable<string> NetworksOf(Service? before, Service? after) =>
        NamesOf(before).Concat(NamesOf(after)).Select(name => name.NetworkId).Distinct();

    /// <summary>The same object until a service of this network changes its names.</summary>
    public IReadOnlyDictionary<string, int> On(string networkId) => networks.GetValueOrDefault(networkId, NoNames);

    /// <summary>The index after a change of one service.</summary>
    public ServiceNameIndex Change(Service? before, Service? after) => Differ(before, after) ? Count(before, -1).Count(after, 1) : this;

    private static IEnumerable<(string NetworkId, string Name)> NamesOf(Service? service) => service?.Spec is { Annotations.Name: var own } spec
        ? NetworkRules.Attachments(spec).SelectMany(network => network.Aliases.Prepend(own).Select(name => (network.Target, name)))
        : [];

    private ServiceNameIndex Count(Service? service, int step)
    {
        var counted = networks;
        foreach (var (networkId, name) in NamesOf(service))
        {
            var names = counted.GetValueOrDefault(networkId, NoNames);
            var count = names.GetValueOrDefault(name) + step;
            names = count > 0 ? names.SetItem(name, count) : names.Remove(name);
            counted = names.IsEmpty ? counted.Remove(networkId) : counted.SetItem(networkId, names);
        }

        return new ServiceNameIndex(counted);
    }
}
