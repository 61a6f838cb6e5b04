using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The server's side of a mesh that shows clients' true addresses: in the namespace of a server on the ingress overlay, makes answers to a client leave by
/// the ingress interface and go to the host that the client asked, which alone can translate them back.
/// </summary>
/// <remarks>
/// <para>What a client sends is marked with the last four bytes of its sender's Ethernet address. Entry hosts have addresses as <see cref="Networks.OverlayNetwork.MacOf"/>
/// makes them, so this is the host's IPv4 address on the ingress overlay, and the answer's Ethernet destination can be computed: nobody needs to know the hosts. The mark is
/// kept as <see cref="Memory"/> says and given to the answers, where the egress hook reads it, or routing rules.</para>
/// <para>A server that answers UDP from an unbound socket would send from the address of its default route; what goes to a client of the ingress overlay gets
/// the address that the client's question was translated to.</para>
/// <para>With <see cref="ReturnMemory.Sockets"/> and the egress hook the interface also gets its <see cref="MeshAddress"/>, for the clients of an <see cref="IPv6Mesh"/>,
/// unless IPv6 is turned off in the namespace.</para>
/// <para>A flow gets another source port if its client already has one from that port through another entry host. For that the
/// namespace's flows are tracked, except with <see cref="ReturnMemory.Sockets"/> on Linux 6.11 or later. A return path of an earlier
/// release keeps its tracking, or goes on without it.</para>
/// <para>A client may have any address, also one of the ingress overlay or of the server itself, and an entry host may be in any subnet.
/// Thread-safe.</para>
/// </remarks>
public sealed class ReturnPath : IDisposable
{
    /// <summary>Name of the tables (families ip, ip6 and netdev).</summary>
    public const string TableName = ReturnRules.TableName;

    private readonly ReturnPathOptions _options;
    private readonly Lock _lock = new();
    private readonly NfTablesSocket _netfilter;
    private readonly Rtnetlink _links;
    private readonly ReturnRules _rules;
    private ReturnRoutes _routes = null!; // set by Build
    private ReturnRoutes6? _routes6;

    private ReturnPath(ReturnPathOptions options)
    {
        _options = options;
        _netfilter = NfTablesSocket.Open(options.Namespace);
        _links = Rtnetlink.Open(options.Namespace);
        _rules = new ReturnRules(options, _netfilter);
    }

    /// <summary>How it works here.</summary>
    public ReturnPathMode Mode => _rules.Mode;

    /// <summary>Where entry hosts are remembered here.</summary>
    public ReturnMemory Memory => _rules.Memory;

    /// <summary>Whether <see cref="RedirectPublishedPorts"/> has taken effect, also in an earlier process.</summary>
    public bool RedirectsPublishedPorts => _rules.Redirects;

    /// <summary>Makes the return path of a namespace, or completes and adopts what an earlier process made.</summary>
    /// <exception cref="OverlayException">There is no such interface.</exception>
    /// <exception cref="NetlinkException">The kernel refuses.</exception>
    public static ReturnPath Open(ReturnPathOptions options)
    {
        var path = new ReturnPath(options);
        try
        {
            path.Build();
            return path;
        }
        catch
        {
            path.Dispose();
            throw;
        }
    }

    /// <summary>The entry hosts' addresses on the ingress overlay, all of them. Needed only by <see cref="ReturnPathMode.RoutingRules"/>; ignored else.</summary>
    public void SetEntries(IReadOnlyCollection<IPAddress> entries) => SetEntries(entries, new Dictionary<IPAddress, int>());

    /// <summary>The same where hosts have different MTUs: packets to each peer are kept within its own.</summary>
    /// <param name="entries">The entry hosts' addresses on the ingress overlay, all of them.</param>
    /// <param name="pathMtus">The MTU in bytes of each entry host and neighbour that has a smaller one than this interface.</param>
    public void SetEntries(IReadOnlyCollection<IPAddress> entries, IReadOnlyDictionary<IPAddress, int> pathMtus)
    {
        lock (_lock)
        {
            List<IPAddress> narrow = pathMtus.Count == 0 ? [] : [.. entries.Where(pathMtus.ContainsKey)];
            if (_routes.SetEntries(Mode == ReturnPathMode.RoutingRules ? entries : narrow, pathMtus) && _routes6 is not null)
            {
                _routes6.NarrowEntries =
                    [.. pathMtus.IntersectBy(narrow, static peer => peer.Key)
                        .Where(static peer => peer.Value >= OverlayNetworkOptions.MinimumMtu6)];
                _routes6.Repair(inspectOnly: false);
            }
        }
    }

    /// <summary>
    /// From now on the server's own traffic takes the ingress interface to these destinations only, instead of to the interface's whole
    /// subnet. Other addresses of that subnet follow the default route, so that real hosts which have them can be reached. Answers to
    /// clients do not depend on it, except those over SCTP and to <see cref="RedirectPublishedPorts"/>, whose entry hosts must be among
    /// these.
    /// </summary>
    public void SetNeighbours(IReadOnlyList<IPNetwork> neighbours)
    {
        lock (_lock)
        {
            _routes.SetNeighbours(neighbours);
        }
    }

    /// <summary>
    /// Answers entry hosts of another engine too, from now on and for later processes. They show their own address and send to the published port rather than to the server's:
    /// such <see cref="ReturnPathOptions.Ports"/> are redirected, for which the namespace's flows are tracked. One that is at the same time another's target is left alone.
    /// </summary>
    public void RedirectPublishedPorts()
    {
        lock (_lock)
        {
            _rules.Redirect();
        }
    }

    /// <summary>
    /// Those of <see cref="ReturnPathOptions.Ports"/> to which clients of IPv6 can be sent as they are (<see cref="PortBackend.AcceptsIPv6"/>): TCP ports on which
    /// somebody listens with IPv6 now, and UDP ports, for which there is no other way. None without a <see cref="MeshAddress"/>. Takes up to some milliseconds.
    /// </summary>
    public IReadOnlyList<ServedPort> FindIPv6Ports()
    {
        if (_routes6?.HasAddress != true)
        {
            return [];
        }

        var listening = new Lazy<HashSet<ushort>>(() => IPv6Listeners.PortsOn(_options.Namespace, MeshAddress.Of(_options.Address)));
        return [.. _options.Ports.Where(port => port.Protocol == ProtocolType.Udp || (port.Protocol == ProtocolType.Tcp && listening.Value.Contains(port.Target)))];
    }

    /// <summary>Compares the kernel with what was made, and puts right what somebody else changed.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different; empty when all was well.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            // An interface that is gone, or is another one, is not ours to repair: who attached it opens a new path.
            return _routes.IsThere ? [.. _rules.Repair(inspectOnly), .. RepairSettings(inspectOnly), .. _routes.Repair(inspectOnly), .. _routes6?.Repair(inspectOnly) ?? []] : [];
        }
    }

    /// <summary>Removes it. Needed only where the namespace lives on.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            _rules.Delete();
            _routes.Delete();
            _routes6?.Delete();
        }
    }

    /// <summary>Closes the sockets; the return path stays.</summary>
    public void Dispose()
    {
        _links.Dispose();
        _netfilter.Dispose();
    }

    private void Build()
    {
        int link = _links.FindLink(_options.InterfaceName)?.Index
            ?? throw new OverlayException($"There is no interface {_options.InterfaceName} in {_options.Namespace.Path}.");

        // Clients come in by an interface that the route to them does not lead to. The greater of this setting and the one of "all" counts, and 2 is the greatest.
        _options.Namespace.SetSysctl($"net/ipv4/conf/{_options.InterfaceName}/rp_filter", "2");

        // They may have the server's own addresses, or broadcast addresses of its other networks: the check of the source takes their way
        // back.
        _options.Namespace.SetSysctl($"net/ipv4/conf/{_options.InterfaceName}/accept_local", "1");
        _options.Namespace.SetSysctl($"net/ipv4/conf/{_options.InterfaceName}/src_valid_mark", "1");
        try
        {
            _rules.Build();
        }
        finally
        {
            // Also where the kernel refuses the rules: entry hosts that translate the source are answered by the routes alone.
            _routes = new ReturnRoutes(_options, _links, link, Mode, Memory);
            _routes.Build();
        }

        RepairSettings(inspectOnly: false);
        _routes6 = _rules.HasIPv6 ? new ReturnRoutes6(_options, _links, link) : null;
        _routes6?.Repair(inspectOnly: false);
    }

    private List<Repair> RepairSettings(bool inspectOnly)
    {
        List<(string Name, string Value)> wrong =
        [
            .. Memory == ReturnMemory.Sockets ? SocketMarkRules.Settings.Select(static name => (name, "1")) : [],
            .. _rules.ResolvesCollisions ? CollisionRules.Settings : [],
        ];
        wrong.RemoveAll(setting => _options.Namespace.TryGetSysctl(setting.Name) != Opposite(setting.Value));
        if (!inspectOnly)
        {
            wrong.ForEach(setting => _options.Namespace.SetSysctl(setting.Name, setting.Value));
        }

        return wrong.ConvertAll(static each => new Repair($"setting {each.Name}", $"was {Opposite(each.Value)} instead of {each.Value}"));

        static string Opposite(string value) => value == "1" ? "0" : "1";
    }
}
