using Google.Protobuf;
using SwarmNet.Engine.Names;

namespace SwarmNet.Agent.Network;

/// <summary>Turns the endpoints of one network into changes of its table in the resolver. Only those that have come or gone are encoded and sent. No IO.</summary>
/// <param name="networkId">The network.</param>
/// <param name="inherited">What the table has from an earlier daemon.</param>
internal sealed class EndpointNames(string networkId, List<ByteString> inherited)
{
    /// <summary>The table, and how many want each entry: all tasks of a service bring that of its virtual address.</summary>
    private readonly Dictionary<ByteString, int> _wanted = inherited.ToDictionary(entry => entry, _ => 1);
    private readonly HashSet<NetworkEndpoint> _endpoints = [];
    private readonly HashSet<NetworkEndpoint> _starting = [];
    private ByteString[] _standInEntries = [];
    private string[] _serviceNames = [];
    private ByteString[] _projectEntries = [];

    public LapsedNames Lapsed { get; } = new();

    /// <summary>Its entries go into the table with the next change.</summary>
    public ProjectNames Projects { get; } = new();

    /// <summary>What differs from the last time.</summary>
    /// <param name="endpoints">All; those that do not serve yet as disabled.</param>
    /// <param name="serviceNames">Taken even without an endpoint. Null before a manager has told: until then inherited names stay taken.</param>
    /// <param name="now">For names that linger.</param>
    public TableChange Update(HashSet<NetworkEndpoint> endpoints, string[]? serviceNames, DateTimeOffset now) =>
        Change(Without(endpoints, _endpoints), Without(_endpoints, endpoints), serviceNames, now);

    /// <summary>The same for one who knows which endpoints have come and gone. The same array of names again costs nothing.</summary>
    public TableChange Change(List<NetworkEndpoint> come, List<NetworkEndpoint> gone, string[]? serviceNames, DateTimeOffset now)
    {
        _endpoints.ExceptWith(gone);
        _endpoints.UnionWith(come);
        var lapsed = gone.SelectMany(NamesOf).Except(come.SelectMany(NamesOf)).ToHashSet();
        List<string> taken = [.. lapsed], freed = Lapsed.Update(lapsed, now);
        if (serviceNames is not null && serviceNames != _serviceNames)
        {
            taken.AddRange(serviceNames.Except(_serviceNames));
            freed.AddRange(_serviceNames.Except(serviceNames));
            _serviceNames = serviceNames;
        }

        var entering = come.SelectMany(EntriesOf).Concat(taken.Select(Taken));
        var leaving = gone.SelectMany(EntriesOf).Concat(freed.Select(Taken));
        if (come.Count + gone.Count > 0)
        {
            _starting.ExceptWith(gone);
            _starting.UnionWith(come.Where(endpoint => endpoint.IsStarting));
            leaving = leaving.Concat(_standInEntries);
            _standInEntries = [.. StartingEndpoints.StandIns(_starting, _endpoints)
                .SelectMany(one => EntriesOf(one.Endpoint, one.OwnNames, one.ServiceNames)).Where(entry => !entry.IsEmpty)];
            entering = entering.Concat(_standInEntries);
        }

        if (Projects.Entries != _projectEntries)
        {
            entering = entering.Concat(Projects.Entries);
            leaving = leaving.Concat(_projectEntries);
            _projectEntries = Projects.Entries;
        }

        List<ByteString> added = [.. entering.Where(entry => (_wanted[entry] = _wanted.GetValueOrDefault(entry) + 1) == 1)];
        List<ByteString> removed =
            [.. leaving.Concat(inherited.Where(IsSuperseded)).Where(entry => --_wanted[entry] == 0 && _wanted.Remove(entry))];
        inherited.RemoveAll(IsSuperseded);

        // Of more lapsed names than there is room for, some come and go at once.
        return new TableChange { NetworkId = networkId, Added = { added.Except(removed) }, Removed = { removed.Except(added) } };

        bool IsSuperseded(ByteString entry) => serviceNames is not null || !NameEntry.First(entry.Span, NameEntry.Address).IsEmpty;
    }

    private static List<T> Without<T>(HashSet<T> these, HashSet<T> those) => [.. these.Where(one => !those.Contains(one))];

    private static ByteString Taken(string name) => NameEntry.Of([name], []);

    private static IEnumerable<string> ServiceNamesOf(NetworkEndpoint e) => e.ServiceId.Length == 0 ? [] : e.Aliases.Prepend(e.ServiceName).Where(name => name.Length > 0);

    private static IEnumerable<string> OwnNamesOf(NetworkEndpoint e) => [e.Name, .. e.TaskAliases, .. ServiceNamesOf(e).Select(name => "tasks." + name)];

    private static IEnumerable<string> NamesOf(NetworkEndpoint e) => OwnNamesOf(e).Concat(ServiceNamesOf(e));

    private static ByteString[] EntriesOf(NetworkEndpoint e) =>
        e.IsDisabled ? [NameEntry.Of(NamesOf(e), [])] : EntriesOf(e, OwnNamesOf(e), ServiceNamesOf(e));

    private static ByteString[] EntriesOf(NetworkEndpoint e, IEnumerable<string> ownNames, IEnumerable<string> serviceNames)
    {
        var ports = e.Ports.Concat(e.ServicePorts).Select(port => ServicePorts.Field(port.Protocol, port.Target, port.Published, port.Name));
        return e is { VirtualIp: null, VirtualIp6: null } ? [NameEntry.Of(ownNames.Concat(serviceNames), [e.Address, e.Address6], ports)]
            :
            [
                NameEntry.Of(serviceNames, [e.VirtualIp ?? e.Address, e.Address6 is null ? null : e.VirtualIp6 ?? e.Address6], ports),
                NameEntry.Of(ownNames, [e.Address, e.Address6], ports),
            ];
    }
}
