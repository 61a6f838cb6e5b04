using System.Net;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Agent.Network;

/// <summary>
/// What the endpoints of one network mean: names and their addresses, and virtual addresses and who answers them.
/// A pure function of the endpoint records; every node that has the same records computes the same, in whatever order they came.
/// Not thread-safe.
/// </summary>
public sealed class NetworkNames
{
    private readonly HashSet<NetworkEndpoint> _endpoints = [];
    private readonly Groups<IPAddress, NetworkEndpoint> _behind = new();
    private readonly Dictionary<IPAddress, VirtualService> _virtual = [];

    // Null until they are asked for.
    private Dictionary<string, List<IPAddress>>? _names;

    private NetworkNames()
    {
    }

    /// <summary>
    /// Names (without regard to case) and their addresses: services, <c>tasks.</c>services, aliases, tasks. One of which nothing serves has none.
    /// Computed when it is asked for: this is what the doctor checks the resolver against.
    /// </summary>
    public IReadOnlyDictionary<string, List<IPAddress>> Names => _names ??= NamesOf([.. InOrder(_endpoints)]);

    /// <summary>Virtual addresses and the endpoints that answer them; those that are stopping are drained.</summary>
    public IReadOnlyDictionary<IPAddress, VirtualService> VirtualServices => _virtual;

    /// <summary>The endpoints that count.</summary>
    internal IEnumerable<NetworkEndpoint> Endpoints => _endpoints;

    /// <summary>Computes the meaning of <paramref name="endpoints"/>. Two records of one address (an owner that restarted) count once.</summary>
    public static NetworkNames Of(IEnumerable<NetworkEndpoint> endpoints)
    {
        var result = new NetworkNames();
        result.Change(endpoints, []);
        return result;
    }

    /// <summary>Computes anew the services that these endpoints belong to, and returns their virtual addresses.</summary>
    internal HashSet<IPAddress> Change(IEnumerable<NetworkEndpoint> come, IEnumerable<NetworkEndpoint> gone)
    {
        HashSet<IPAddress> touched = [];
        foreach (var (endpoint, hasCome) in gone.Select(e => (e, false)).Concat(come.Select(e => (e, true))))
        {
            _ = hasCome ? _endpoints.Add(endpoint) : _endpoints.Remove(endpoint);
            _names = null;
            foreach (var vip in new[] { endpoint.VirtualIp, endpoint.VirtualIp6 }.OfType<IPAddress>())
            {
                _ = hasCome ? _behind.Add(vip, endpoint) : _behind.Remove(vip, endpoint);
                touched.Add(vip);
            }
        }

        foreach (var vip in touched)
        {
            // Records come from elsewhere: an address that is virtual in both families would be nonsense, and no reason to fail.
            var endpoints = ServingFirst(_behind[vip]).ToList();
            if ((ServiceOf(vip, endpoints.FindAll(e => vip.Equals(e.VirtualIp)), static e => e.Address)
                ?? ServiceOf(vip, endpoints.FindAll(e => vip.Equals(e.VirtualIp6) && e.Address6 is not null), static e => e.Address6!)) is { } service)
            {
                _virtual[vip] = service;
            }
            else
            {
                _virtual.Remove(vip);
            }
        }

        return touched;
    }

    private static IEnumerable<NetworkEndpoint> InOrder(IEnumerable<NetworkEndpoint> endpoints) =>
        endpoints.OrderBy(e => e.Address, AddressComparer.Instance).ThenBy(e => e.Id, StringComparer.Ordinal);

    /// <summary>Of services, those that serve before those that only finish what they have: of two records of one address the first counts.</summary>
    internal static IEnumerable<NetworkEndpoint> ServingFirst(IEnumerable<NetworkEndpoint> endpoints) =>
        InOrder(endpoints.Where(e => e.ServiceId.Length > 0)).OrderBy(e => e.IsDisabled).ThenBy(e => !e.IsStarting);

    private static Dictionary<string, List<IPAddress>> NamesOf(List<NetworkEndpoint> endpoints)
    {
        var names = new Dictionary<string, List<IPAddress>>(StringComparer.OrdinalIgnoreCase);
        foreach (var endpoint in endpoints)
        {
            if (endpoint.IsDisabled)
            {
                AddNames(names, endpoint, own: null, service: null);
                continue;
            }

            AddNames(names, endpoint, endpoint.Address, endpoint.VirtualIp ?? endpoint.Address);
            if (endpoint.Address6 is { } address6)
            {
                AddNames(names, endpoint, address6, endpoint.VirtualIp6 ?? address6);
            }
        }

        foreach (var (endpoint, ownNames, serviceNames) in StartingEndpoints.StandIns(endpoints.FindAll(e => e.IsStarting), endpoints))
        {
            foreach (var (own, vip) in new[] { (endpoint.Address, endpoint.VirtualIp), (endpoint.Address6, endpoint.VirtualIp6) })
            {
                ownNames.ForEach(name => AddName(names, name, own));
                serviceNames.ForEach(name => AddName(names, name, vip ?? own));
            }
        }

        return names;
    }

    private static void AddNames(Dictionary<string, List<IPAddress>> names, NetworkEndpoint endpoint, IPAddress? own, IPAddress? service)
    {
        AddName(names, endpoint.Name, own);
        foreach (var alias in endpoint.TaskAliases)
        {
            AddName(names, alias, own);
        }

        if (endpoint.ServiceId.Length == 0)
        {
            return;
        }

        foreach (var name in endpoint.Aliases.Prepend(endpoint.ServiceName))
        {
            AddName(names, name, service);
            AddName(names, "tasks." + name, own);
        }
    }

    private static VirtualService? ServiceOf(IPAddress vip, List<NetworkEndpoint> endpoints, Func<NetworkEndpoint, IPAddress> addressOf) => endpoints.Count == 0 ? null
        : new VirtualService(vip, [.. endpoints.DistinctBy(addressOf).Select(e => new Backend(addressOf(e), WeightOf(e, endpoints[0])))])
        {
            Affinity = AffinityOf(endpoints),
            Timeouts = TimeoutsOf(endpoints),
        };

    /// <summary>While a task is left, even one that is stopping, its service keeps its place: connections are refused, not lost.</summary>
    internal static int WeightOf(NetworkEndpoint endpoint) => endpoint.IsDisabled ? 0 : endpoint.Policy.Weight;

    /// <summary>If the first of a service's endpoints is starting, none is healthy, and the starting ones get the connections.</summary>
    private static int WeightOf(NetworkEndpoint endpoint, NetworkEndpoint first) =>
        endpoint.IsStarting && first.IsStarting ? endpoint.Policy.Weight : WeightOf(endpoint);

    // Tasks of one service say the same, save while it is updated.
    internal static ClientAffinity? AffinityOf(IEnumerable<NetworkEndpoint> endpoints) =>
        endpoints.Select(e => e.Policy.Affinity).FirstOrDefault(a => a is not null);

    internal static FlowTimeouts? TimeoutsOf(IEnumerable<NetworkEndpoint> endpoints) =>
        endpoints.Select(e => e.Policy.Timeouts).FirstOrDefault(t => t is not null);

    private static void AddName(Dictionary<string, List<IPAddress>> names, string name, IPAddress? address)
    {
        if (name.Length == 0)
        {
            return;
        }

        if (!names.TryGetValue(name, out var addresses))
        {
            names.Add(name, addresses = []);
        }

        if (address is not null && !addresses.Contains(address))
        {
            addresses.Add(address);
        }
    }
}

internal sealed class AddressComparer : IComparer<IPAddress>
{
    public static readonly AddressComparer Instance = new();

    public int Compare(IPAddress? x, IPAddress? y)
    {
        Span<byte> a = stackalloc byte[16], b = stackalloc byte[16];
        x!.TryWriteBytes(a, out var lengthA);
        y!.TryWriteBytes(b, out var lengthB);
        return lengthA != lengthB ? lengthA - lengthB : a[..lengthA].SequenceCompareTo(b[..lengthB]);
    }
}
