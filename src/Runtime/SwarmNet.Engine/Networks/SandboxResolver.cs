using SwarmNet.Dns;
using SwarmNet.Engine.Names;
using SwarmNet.Linux;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Networks;

/// <summary>One namespace's use of the host's resolver: the names of this host's networks, then those of the swarm's, then other servers. Thread-safe.</summary>
/// <param name="host">The resolver.</param>
/// <param name="ns">The namespace.</param>
/// <param name="hooks">Lead its port 53 there; null = nf_tables does.</param>
internal sealed class SandboxResolver(HostResolver host, NetworkNamespace ns, SocketHooks? hooks = null) : IDisposable
{
    // The giver of a lease may never come: its swarm is locked, or was left.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private IReadOnlyList<NetworkView> _local = [];

    /// <summary>What an earlier daemon has shown counts until this one knows better.</summary>
    private IReadOnlyList<NetworkView> _swarm = host.ViewOf(ns)?.Swarm ?? [];
    private SandboxView _outside = new();
    private DnsRedirect? _redirect;
    private ITimer? _waiting;

    /// <summary>Whether queries to other servers leave from the namespace, by its routes and through its firewall.</summary>
    public bool ForwardsFromInside { get; init; }

    public bool IsOpen => _redirect is not null;

    /// <summary>Answers from now on.</summary>
    /// <param name="local">Its networks of this host.</param>
    /// <param name="resolvConfPath">Names the host's servers; null when nobody outside is to be asked.</param>
    /// <param name="own">May name others.</param>
    public void Open(IReadOnlyList<NetworkView> local, string? resolvConfPath, ContainerSpec.Types.DNSConfig? own)
    {
        lock (_lock)
        {
            var servers = new ResolvConf([], [], []).With(own).Upstreams.Select(server => server.Address.ToString());
            (_local, _outside) = (local, resolvConfPath is null
                ? new() { InternalServers = { servers } }
                : new() { ResolvConf = Path.GetFullPath(resolvConfPath), Servers = { servers } });
            _outside = ForwardsFromInside && resolvConfPath is not null ? new() { FromInside = _outside } : _outside;
            _outside.Search.Add(resolvConfPath is null ? [] : ContainerResolver.ReadHost(resolvConfPath).With(own).Search);
            var wasServed = host.ViewOf(ns) is not null;
            var sockets = host.Show(ns, View());
            if (_redirect is null)
            {
                _redirect = DnsRedirect.Open(ns, hooks);
                _redirect.Set(ContainerResolver.Address, (ushort)sockets.UdpEndPoint.Port, (ushort)sockets.TcpEndPoint.Port, keepFlows: wasServed);
            }
        }
    }

    /// <summary>Without names of the swarm, asks nobody else until <see cref="ShowSwarm"/>, for a while: outside somebody may answer to the name of a service.</summary>
    public void AwaitSwarm(TimeProvider time)
    {
        lock (_lock)
        {
            _waiting = _swarm.Count > 0 ? null : time.CreateTimer(_ => EndWaiting(null), null, s_patience, Timeout.InfiniteTimeSpan);
        }
    }

    public void ShowSwarm(IReadOnlyList<NetworkView> networks) => EndWaiting(networks);

    /// <summary>Its place on a network of the swarm has ended, be it one that this daemon never heard of.</summary>
    public void Hide(string networkId)
    {
        lock (_lock)
        {
            EndWaiting([.. _swarm.Where(network => network.Id != networkId)]);
        }
    }

    public IReadOnlyList<Repair> Repair(bool inspectOnly)
    {
        lock (_lock)
        {
            return _redirect?.Repair(inspectOnly) ?? [];
        }
    }

    /// <summary>Removes what would not go with the namespace.</summary>
    public void EndNamespace()
    {
        lock (_lock)
        {
            if (hooks is not null)
            {
                _redirect?.Delete();
            }
        }
    }

    /// <summary>Answers go on, until <see cref="HostResolver.Close"/>.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _waiting?.Dispose();
            _redirect?.Dispose();
            _redirect = null;
        }
    }

    private void EndWaiting(IReadOnlyList<NetworkView>? networks)
    {
        lock (_lock)
        {
            _waiting?.Dispose();
            (_swarm, _waiting) = (networks ?? _swarm, null);
            if (IsOpen && host.ViewOf(ns) is not null)
            {
                host.Show(ns, View());
            }
        }
    }

    private SandboxView View() => new(_waiting is null ? _outside : new()) { Local = { _local }, Swarm = { _swarm } };
}
