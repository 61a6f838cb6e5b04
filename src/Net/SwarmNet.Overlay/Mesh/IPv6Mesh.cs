using System.Net.Sockets;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The ports of a <see cref="RoutingMesh"/> on the host's IPv6 addresses. TCP and UDP are translated in the kernel to the <see cref="MeshAddress"/> of the backends that
/// accept IPv6 (<see cref="PortBackend.AcceptsIPv6"/>), which see the client's address.
/// </summary>
/// <remarks>
/// <para>Other TCP connections are carried to the <see cref="RoutingMesh"/> by a <see cref="PortProxy"/>, and their backends see this host: those to a port of which no
/// backend accepts IPv6 or one wants the source translated, and those from ::1 and link-local addresses, which cannot be forwarded. UDP is refused in these cases.</para>
/// <para>But for the table of scopes, nothing is made in the kernel before a backend accepts IPv6, nor where the host has IPv6 turned off. From then on the host forwards IPv6, and has the tables of a
/// <see cref="RoutingMesh"/> in the family ip6 too, the owner's among them. The state is the kernel's. Thread-safe.</para>
/// </remarks>
public sealed class IPv6Mesh : IAsyncDisposable
{
    private static readonly NfTable _table = new(NfFamily.Ip6, RoutingMesh.TableName);

    private readonly Lock _lock = new();
    private readonly BalancerEngine _engine;
    private readonly IngressLink6 _link;
    private readonly FlowOffload _offload;
    private readonly StaleFlows _staleFlows;
    private readonly PortProxy _proxy;
    private readonly PortGuard _guard;
    private readonly PortScreen _screen;
    private readonly ReplyRouting _replies;
    private List<PublishedPort> _translated = [];

    // What was last asked for, if all of it is in force.
    private PublishedPort[]? _ports;
    private bool _isUnsupported;

    /// <summary>Opens sockets; the host is not touched.</summary>
    /// <param name="options">Those of the <see cref="RoutingMesh"/>; the namespace must stay open.</param>
    public IPv6Mesh(RoutingMeshOptions options)
    {
        var codec = new PortCodec(NfFamily.Ip6);
        _engine = new BalancerEngine(
            options.Namespace, _table, codec, $"v4_{options.IngressInterface}",
            (batch, sets) => MeshRules.Define6(batch, _table, sets, codec, options))
        {
            Ask = (batch, sets, before, now) => MeshRules.Ask(batch, _table, sets, codec, options, before, now),
        };
        _link = new IngressLink6(options);
        _offload = new FlowOffload(options, NfFamily.Ip6, _engine.Socket);
        _staleFlows = new StaleFlows(options, _lock, _engine, _offload, AddressFamily.InterNetworkV6);
        _proxy = new PortProxy(options.Namespace);
        _guard = new PortGuard(options.Namespace, AddressFamily.InterNetworkV6);
        _screen = new PortScreen(_engine.Socket, NfFamily.Ip6);
        _replies = new ReplyRouting(options, NfFamily.Ip6, _engine.Socket);
    }

    /// <summary>The TCP ports on which the <see cref="PortProxy"/> listens, in ascending order.</summary>
    public IReadOnlyList<ushort> ProxiedPorts => _proxy.GetListeningPorts();

    /// <summary>Answers on these, and only these, ports; SCTP and ports on single addresses are left out.</summary>
    /// <param name="ports">What the <see cref="RoutingMesh"/> has taken.</param>
    /// <returns>Ports that somebody else has with IPv6, and keeps; the next call tries them again.</returns>
    public IReadOnlyList<GuardedPort> SetPorts(IReadOnlyList<PublishedPort> ports)
    {
        lock (_lock)
        {
            (BackendChange? change, _ports) = (BackendChange.Between(_ports, ports), null);
            if (change is not null && TryChange(change))
            {
                _ports = change.Ports;
                return [];
            }

            try
            {
                List<GuardedPort> others = _screen.Around(ports, () => Answer(ports));
                _ports = others.Count == 0 ? [.. ports.Select(MeshWishes.Copy)] : null;
                return others;
            }
            catch (NetlinkException e) when (ports.Any(static port => port.Scope is not null))
            {
                // A port whose scope cannot be kept is closed.
                List<GuardedPort> taken = Answer([.. ports.Where(static port => port.Scope is null)]);
                if (KernelSupport.IsUnsupported(e.Errno))
                {
                    return taken;
                }

                throw;
            }
        }
    }

    /// <summary>Compares the kernel with what was last published, and puts right what somebody else changed.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different; empty when all was well.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            List<Repair> scopes = _screen.Repair(inspectOnly);
            List<Repair> repairs = _engine.IsKnown
                ?
                [
                    .. scopes, .. _engine.Repair(inspectOnly), .. UserRules.Repair(_engine.Socket, NfFamily.Ip6, inspectOnly),
                    .. _link.Repair(_translated, inspectOnly), .. _offload.Repair(inspectOnly), .. _replies.Repair(inspectOnly),
                ]
                : [.. scopes, .. _replies.Repair(inspectOnly)];
            if (!inspectOnly && _engine.IsKnown)
            {
                _staleFlows.Flush();
            }

            if (repairs.Count > 0 && !inspectOnly)
            {
                _offload.Forget(MeshFlows.FindUnanswered(_engine.Socket.Conntrack, _translated, AddressFamily.InterNetworkV6));
            }

            return repairs;
        }
    }

    /// <summary>Removes what was made, but for forwarding, and gives the ports up. The owner's table stays, unless there is nothing of the owner in it.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            _proxy.SetPorts([]);
            _guard.Keep([]);
            (_translated, _ports) = ([], null);
            if (_engine.IsKnown)
            {
                _staleFlows.Flush();
            }

            if (_engine.Socket.FindTable(_table) is not null)
            {
                _link.Close();
                _offload.SetPorts([]);
                _engine.Delete();
                UserRules.DeleteUnused(_engine.Socket, NfFamily.Ip6);
            }

            _replies.SetPublishing(false);
            _screen.Delete();
        }
    }

    /// <summary>Ends the connections that the proxy carries; the table keeps forwarding.</summary>
    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync().ConfigureAwait(false);
        _staleFlows.Dispose();
        _guard.Dispose();
        _link.Dispose();
        _engine.Dispose();
    }

    /// <summary>The ports that have backends for IPv6, with only those. Pure.</summary>
    internal static List<PublishedPort> Translatable(IReadOnlyList<PublishedPort> ports) =>
    [
        .. ports.Where(static port => port.Backends.Any(backend => IsTranslated(port, backend)))
            .Select(static port =>
            {
                // Another engine's backends get their share by the proxy alone. Ours are drained then, so that their connections go on.
                bool isProxied = port.Protocol == ProtocolType.Tcp && port.Backends.Any(static backend => backend is { TranslatesSource: true, Weight: > 0 });
                return port with { Except = [], Backends = [.. port.Backends.Where(static backend => backend.AcceptsIPv6).Select(backend => isProxied ? backend with { Weight = 0 } : backend)] };
            }),
    ];

    private static bool IsTranslated(PublishedPort port, PortBackend backend) =>
        backend.AcceptsIPv6 && port is { HostIp: null, Protocol: ProtocolType.Tcp or ProtocolType.Udp };

    private static GuardedPort KeyOf(PublishedPort port) => new(port.Protocol, port.Port);

    /// <summary>False when it takes a whole <see cref="Answer"/>, as for a port's first or last backend with IPv6.</summary>
    private bool TryChange(BackendChange change)
    {
        List<PublishedPort> changed = Translatable(change.After);
        if (!changed.Select(KeyOf).SequenceEqual(Translatable(change.Before).Select(KeyOf)))
        {
            return false;
        }

        if (changed.Count == 0 || _isUnsupported || (_engine is { IsKnown: true, Current.Count: 0 } or { IsKnown: false } && !_link.IsOn))
        {
            return true;
        }

        Dictionary<ulong, WantedFrontend?> wanted = MeshWishes.Of(changed).Frontends;
        if (!wanted.Keys.All(_engine.Current.ContainsKey) || !_link.TryChange(change.FindArrived(IsTranslated), []))
        {
            return false;
        }

        _staleFlows.BeforeChange(wanted);
        BalancePlan plan = _engine.Apply(wanted, isComplete: false);
        Dictionary<GuardedPort, PublishedPort> byKey = changed.ToDictionary(KeyOf);
        _translated = _translated.ConvertAll(port => byKey.GetValueOrDefault(KeyOf(port), port));
        _staleFlows.AfterChange(plan);
        return _link.TryChange([], change.FindDeparted(IsTranslated));
    }

    private List<GuardedPort> Answer(IReadOnlyList<PublishedPort> ports)
    {
        List<GuardedPort> taken = [.. _proxy.SetPorts(ports)];
        List<PublishedPort> wanted = Translatable(ports);

        // Also for the ports that a gateway translates to its dual-stack containers.
        _replies.SetPublishing(ports.Count > 0);
        if (!Prepare(isNeeded: wanted.Count > 0))
        {
            return taken;
        }

        // TCP ports are held by the proxy's listeners.
        List<GuardedPort> udp = MeshWishes.Of([.. wanted.Where(static port => port.Protocol == ProtocolType.Udp)]).Guarded;
        taken.AddRange(udp.SelectMany(port => _guard.Reserve([port])));
        wanted.RemoveAll(port => taken.Exists(other => other.Protocol == port.Protocol && other.Port >= port.Port && other.Port <= port.LastPort));
        Translate(wanted);
        _guard.Keep(udp);
        return taken;
    }

    /// <summary>Makes the table where it is needed and can be had, or takes up that of an earlier process. False when there is none.</summary>
    private bool Prepare(bool isNeeded)
    {
        if (_engine.IsKnown)
        {
            return true;
        }

        if (_isUnsupported || !((isNeeded && _link.IsOn) || _engine.Socket.FindTable(_table) is not null))
        {
            return false;
        }

        try
        {
            _engine.Prepare();
            UserRules.Repair(_engine.Socket, NfFamily.Ip6, inspectOnly: false);
            return true;
        }
        catch (NetlinkException e) when (KernelSupport.IsUnsupported(e.Errno))
        {
            _isUnsupported = true;
            return false;
        }
    }

    private void Translate(List<PublishedPort> ports)
    {
        // A backend can be reached before a client is sent to it, and for as long.
        _link.Repair([.. _translated, .. ports], inspectOnly: false);
        Dictionary<ulong, WantedFrontend?> wanted = MeshWishes.Of(_link.IsOn ? ports : []).Frontends;
        _staleFlows.BeforeChange(wanted);
        BalancePlan plan = _engine.Apply(wanted, isComplete: true);
        _translated = ports;
        _offload.SetPorts(ports);
        _staleFlows.AfterChange(plan);
        _link.DropOthers(ports);
    }
}
