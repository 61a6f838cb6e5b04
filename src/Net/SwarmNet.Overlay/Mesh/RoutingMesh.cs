using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Published ports of a host: what arrives at any of its addresses (also 127.0.0.1, also from the host itself and its tasks) on
/// a published port is translated to a backend, in turn. Backends may be anywhere on the ingress overlay, or local.
/// </summary>
/// <remarks>
/// <para>Backends see the client's own address; a <see cref="ReturnPath"/> in their namespace sends the answers back through the host that was asked. They see this
/// host's address on the ingress overlay instead when the client is 127.0.0.1, a neighbour on the ingress overlay, one of
/// <see cref="RoutingMeshOptions.LocalSources"/>, or when they ask for it (<see cref="PortBackend.TranslatesSource"/>).</para>
/// <para>One nf_tables table whose rules do not grow in number; ports are elements of its maps, updates are transactions of what
/// differs. Every published port is also held by a socket, so that a port in use is noticed before anything is applied.
/// Turns on IPv4 forwarding. The state is the kernel's: a new object over a namespace that has the table goes on from it.
/// Thread-safe.</para>
/// <para>A second table, <see cref="UserTableName"/>, is the host owner's: it is made when it is not there, and never touched again. Its chain
/// <see cref="UserChainName"/> sees what clients send to published ports, at priority -10 of the forward hook, before this mesh's rules and other firewalls' usual ones.</para>
/// <para>Where the kernel has flow tables a third, <see cref="FlowsTableName"/>, lets long TCP connections pass by all rules, while the owner's table has none and
/// <see cref="Counting.PortCounters"/> counts no bytes; <see cref="Repair"/> notices when that changes. The ports' IPv6 side is an <see cref="IPv6Mesh"/>.</para>
/// </remarks>
public sealed class RoutingMesh : IDisposable
{
    /// <summary>Name of the table (family ip).</summary>
    public const string TableName = "swarmnet_mesh";

    /// <summary>Name of the table (family ip) with the host owner's rules.</summary>
    public const string UserTableName = UserRules.TableName;

    /// <summary>The chain in it that is the owner's to fill.</summary>
    public const string UserChainName = UserRules.Chain;

    /// <summary>Name of the table (family ip) with the flow table.</summary>
    public const string FlowsTableName = FlowOffload.TableName;

    /// <summary>Name of the table (family ip) that is there while a port has a <see cref="PublishedPort.Scope"/>.</summary>
    public const string ScopesTableName = PortScreen.TableName;

    /// <summary>Name of the table (family ip) of <see cref="RoutingMeshOptions.IsolatesIngress"/>.</summary>
    public const string IngressTableName = IngressLinkRules.TableName;

    /// <summary>Name of the table (families ip and ip6) that is there while a host with source-based routing publishes ports.</summary>
    public const string RepliesTableName = ReplyRouting.TableName;

    private static readonly NfTable _table = new(NfFamily.Ip, TableName);

    private readonly RoutingMeshOptions _options;
    private readonly Lock _lock = new();
    private readonly BalancerEngine _engine;
    private readonly TranslatedBackends _translated = new(_table);
    private readonly PortGuard _guard;
    private readonly FlowOffload _offload;
    private readonly StaleFlows _staleFlows;
    private readonly MeshFastPath _fastPath;
    private readonly PortScreen _screen;
    private readonly ReplyRouting _replies;
    private readonly IngressLink? _link;
    private PublishedPort[]? _ports;
    private List<GuardedPort> _guarded = [];

    // Null while the kernel's are unknown.
    private List<GuardedPort>? _exempt;

    private RoutingMesh(RoutingMeshOptions options)
    {
        _options = options;
        _guard = new PortGuard(options.Namespace);
        string version = string.Join(
            '_',
            ["v11", options.IngressInterface, .. options.LocalSources.Select(static source => $"{source.NetworkValue:x8}{source.Length}")]);
        var codec = new PortCodec();
        _engine = new BalancerEngine(options.Namespace, _table, codec, version, (batch, sets) => MeshRules.Define(batch, _table, sets, codec, options))
        {
            Ask = (batch, sets, before, now) => MeshRules.Ask(batch, _table, sets, codec, options, before, now),
            CarryOver = batch => _translated.Append(batch, [], TranslatedBackends.List(_engine!.Socket, _table)),
        };
        _offload = new FlowOffload(options, NfFamily.Ip, _engine.Socket);
        _staleFlows = new StaleFlows(options, _lock, _engine, _offload, AddressFamily.InterNetwork);
        _fastPath = new MeshFastPath(options, _engine.Socket);
        _screen = new PortScreen(_engine.Socket, NfFamily.Ip);
        _replies = new ReplyRouting(options, NfFamily.Ip, _engine.Socket);
        _link = options.IsolatesIngress ? new IngressLink(options, _engine.Socket) : null;
    }

    internal MeshAcceleration? Acceleration => _fastPath.Active;

    /// <summary>
    /// Opens the mesh of a host: makes its table, without ports, unless an earlier process left one. From then on nobody but the
    /// host reaches the ingress overlay except by a published port.
    /// </summary>
    public static RoutingMesh Open(RoutingMeshOptions options)
    {
        if (options.IngressInterface.Length is 0 or > 15)
        {
            throw new ArgumentException($"The interface name \"{options.IngressInterface}\" must have 1 to 15 characters.", nameof(options));
        }

        var mesh = new RoutingMesh(options);
        try
        {
            UserRules.Repair(mesh._engine.Socket, NfFamily.Ip, inspectOnly: false);
            mesh.Prepare();
            return mesh;
        }
        catch
        {
            mesh.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Publishes these, and only these, ports. The same ports in the same order again cost nothing: no system call, no allocation. Where
    /// only backends differ, the other ports are not touched. A call that fails changed nothing.
    /// </summary>
    /// <returns>Number of map elements that changed.</returns>
    /// <exception cref="ArgumentException">A port makes no sense.</exception>
    /// <exception cref="PortConflictException">
    /// A port is there twice, or a process of the host has bound one that is not <see cref="PublishedPort.IsReserved"/>.
    /// </exception>
    /// <exception cref="OverlayException">There are more than 16,384 ports, or one is wanted on an address that the host does not have.</exception>
    public int SetPorts(IReadOnlyList<PublishedPort> ports)
    {
        lock (_lock)
        {
            if (_engine.IsKnown && _ports is not null && MeshWishes.AreSame(_ports, ports))
            {
                // Ports that were beyond the budget of descriptors may have room now.
                _guard.HoldSkipped();
                return 0;
            }

            return (BackendChange.Between(_ports, ports) is { } change ? TryChange(change) : null) ?? Change(ports);
        }
    }

    /// <summary>
    /// With <see cref="RoutingMeshOptions.IsolatesIngress"/>: the ingress interface has appeared, was replaced or was down. The published
    /// ports use it from now on, rather than from the next <see cref="Repair"/>.
    /// </summary>
    public void UseIngressInterface()
    {
        lock (_lock)
        {
            _ = _ports is null ? null : _link?.Repair(inspectOnly: false);
            _fastPath.Follow();
        }
    }

    /// <summary>
    /// Lets a fast path translate busy IPv4 TCP connections to ports on the ingress overlay, which must use the same one. Their packets
    /// skip the host's routing and rules, apart from one in each <see cref="FastPathOptions.Lease"/>. That ends while the owner's table
    /// has rules or bytes are counted. <see cref="Repair"/> throws if the kernel refuses the programs.
    /// </summary>
    /// <param name="path">The host's; null leaves all connections to the kernel's path.</param>
    public void UseFastPath(FastPath? path)
    {
        lock (_lock)
        {
            _fastPath.Use(path);
        }
    }

    /// <summary>Compares the kernel with what was last published, and puts right what somebody else changed.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different; empty when all was well.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            // The scopes first: a port does not come back without its own.
            List<Repair> repairs =
            [
                .. _screen.Repair(inspectOnly), .. _ports is null ? [] : _link?.Repair(inspectOnly) ?? [],
                .. RepairTable(inspectOnly), .. UserRules.Repair(_engine.Socket, NfFamily.Ip, inspectOnly),
                .. _ports is null ? [] : _offload.Repair(inspectOnly), .. _replies.Repair(inspectOnly),
            ];
            if (!inspectOnly && _engine.IsKnown)
            {
                _staleFlows.Flush();
            }

            if (repairs.Count > 0 && !inspectOnly)
            {
                _offload.Forget(MeshFlows.FindUnanswered(_engine.Socket.Conntrack, _ports ?? [], AddressFamily.InterNetwork));
            }

            return [.. repairs, .. _fastPath.Repair(inspectOnly)];
        }
    }

    /// <summary>Removes the table and gives the ports up. The owner's table stays, unless there is nothing of the owner in it.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            if (_engine.IsKnown)
            {
                _staleFlows.Flush();
            }

            (_ports, _exempt) = (null, null);
            _offload.SetPorts([]);
            _fastPath.SetPorts([]);
            _engine.Delete();
            _link?.Delete();
            _replies.SetPublishing(false);
            _screen.Delete();
            UserRules.DeleteUnused(_engine.Socket, NfFamily.Ip);
            _guard.Keep(_guarded = []);
        }
    }

    /// <summary>Closes the sockets; the table keeps forwarding.</summary>
    public void Dispose()
    {
        _staleFlows.Dispose();
        _fastPath.Dispose();
        _guard.Dispose();
        _link?.Dispose();
        _engine.Dispose();
    }

    /// <summary>Null when it takes a whole <see cref="Change"/>, as for a port that is merged into a range.</summary>
    private int? TryChange(BackendChange change)
    {
        Dictionary<ulong, WantedFrontend?> wanted = MeshWishes.Of(change.After).Frontends;
        if (!wanted.Keys.All(_engine.Current.ContainsKey) || _link?.TryAdmit(change) == false)
        {
            return null;
        }

        _ports = null;
        _staleFlows.BeforeChange(wanted);
        BalancePlan plan = _engine.Apply(wanted, isComplete: false);
        _staleFlows.AfterChange(plan);
        _link?.Conclude(change);
        _ports = change.Ports;
        return plan.Count;
    }

    private int Change(IReadOnlyList<PublishedPort> ports)
    {
        MeshWishes wishes = MeshWishes.Of(ports);
        PublishedPort[] copy = [.. ports.Select(MeshWishes.Copy)];
        if (_guard.Reserve(wishes.Guarded) is { Count: > 0 } taken)
        {
            throw PortConflictException.InUse(taken, PortHolder.Find(_options.Namespace, taken[0]));
        }

        _ports = null;
        int changed;
        try
        {
            changed = _screen.Around(copy, () => _link is null ? Apply(wishes, copy) : _link.Around(copy, () => Apply(wishes, copy)));
        }
        catch
        {
            _guard.Keep(_guarded);
            throw;
        }

        _guard.Keep(_guarded = wishes.Guarded);
        _ports = copy;
        return changed;
    }

    private void Prepare()
    {
        if (!_engine.IsKnown)
        {
            _exempt = null;
            _engine.Prepare();
            _translated.Commit(TranslatedBackends.List(_engine.Socket, _table));
        }
    }

    private int Apply(MeshWishes wishes, PublishedPort[] ports)
    {
        Prepare();
        PrepareHost(ports.Length > 0);
        _replies.SetPublishing(ports.Length > 0);
        int differences = 0;
        List<GuardedPort> exempt = ExemptPorts.Of(ports);
        _staleFlows.BeforeChange(wishes.Frontends);
        BalancePlan plan = _engine.Apply(wishes.Frontends, isComplete: true, batch =>
        {
            differences = _translated.Append(batch, _translated.Addresses, wishes.Translated);
            if (_exempt?.SequenceEqual(exempt) != true)
            {
                ExemptPorts.Append(batch.FlushChain(_table, ExemptPorts.Chain), _table, ExemptPorts.Chain, exempt);
            }
        });
        _exempt = exempt;
        _translated.Commit(wishes.Translated);
        _offload.SetPorts(ports);
        _fastPath.SetPorts(ports);
        _staleFlows.AfterChange(plan);
        return plan.Count + differences;
    }

    private List<Repair> RepairTable(bool inspectOnly)
    {
        if (!_engine.IsKnown)
        {
            return [];
        }

        List<Repair> repairs = _engine.Repair(inspectOnly, batch =>
        {
            _translated.Append(batch, [], _translated.Addresses);
            ExemptPorts.Append(batch, _table, ExemptPorts.Chain, _exempt ?? []);
        });
        if (inspectOnly || repairs.Count == 0)
        {
            return repairs;
        }

        // When only elements differed the engine put its own right.
        var batch = new NfTablesBatch();
        if (_translated.Append(batch, TranslatedBackends.List(_engine.Socket, _table), _translated.Addresses) > 0)
        {
            _engine.Socket.Execute(batch);
        }

        return repairs;
    }

    /// <summary>
    /// Forwarding, and replies to 127.0.0.1 on the ingress interface (outsiders who try that are dropped by a rule). Where this host itself is the client, by an address
    /// of another interface, it still asks for its neighbours there by the one that they know.
    /// </summary>
    private void PrepareHost(bool publishes)
    {
        if (publishes)
        {
            HostSysctl.Set(_options.Namespace, "net.ipv4.ip_forward", "1");
            HostSysctl.TrySet(_options.Namespace, $"net/ipv4/conf/{_options.IngressInterface}/route_localnet", "1");
            HostSysctl.TrySet(_options.Namespace, $"net/ipv4/conf/{_options.IngressInterface}/arp_announce", "2");
        }
    }
}
