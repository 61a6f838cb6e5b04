using System.Net;
using SwarmNet.Dns;
using SwarmNet.Linux;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Engine.Networks;

/// <summary>A container's resolver: the names of this host's networks, then those of networks on which it has a lease, then other servers. Thread-safe.</summary>
internal sealed class SandboxResolver(DnsServer server, NetworkNamespace ns) : IDisposable
{
    // The giver of a lease may never come: its swarm is locked, or was left.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private IReadOnlyList<ZoneNetwork> _local = [];
    private IReadOnlyList<ZoneNetwork> _leased = [];
    private IReadOnlyList<IPEndPoint> _upstreams = [];
    private DnsEndpoint? _dns;
    private DnsRedirect? _redirect;
    private ITimer? _waiting;

    public bool IsOpen => _dns is not null;

    /// <summary>Answers from now on, and asks these servers for what it does not know.</summary>
    public void Open(IReadOnlyList<IPEndPoint> upstreams)
    {
        lock (_lock)
        {
            _upstreams = upstreams;
            _dns ??= server.Attach(ns, ZoneView.Empty, []);
            Apply();
            if (_redirect is null)
            {
                _redirect = DnsRedirect.Open(ns);
                _redirect.Set(ContainerResolver.Address, (ushort)_dns.UdpPort, (ushort)_dns.TcpPort);
            }
        }
    }

    /// <summary>Asks nobody else until <see cref="ShowLeased"/>, for a while: outside somebody may answer to the name of a service.</summary>
    public void AwaitLeased(TimeProvider time)
    {
        lock (_lock)
        {
            _waiting = time.CreateTimer(_ => EndWaiting(null), null, s_patience, Timeout.InfiniteTimeSpan);
        }
    }

    public void ShowLocal(IReadOnlyList<ZoneNetwork> zones)
    {
        lock (_lock)
        {
            _local = zones;
            Apply();
        }
    }

    public void ShowLeased(IReadOnlyList<ZoneNetwork> zones) => EndWaiting(zones);

    public IReadOnlyList<Repair> Repair(bool inspectOnly)
    {
        lock (_lock)
        {
            return _redirect?.Repair(inspectOnly) ?? [];
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _waiting?.Dispose();
            _dns?.Dispose();
            _redirect?.Dispose();
            (_dns, _redirect) = (null, null);
        }
    }

    private void EndWaiting(IReadOnlyList<ZoneNetwork>? zones)
    {
        lock (_lock)
        {
            _waiting?.Dispose();
            (_leased, _waiting) = (zones ?? _leased, null);
            Apply();
        }
    }

    private void Apply()
    {
        _dns?.UpdateZone(new ZoneView(_local.Concat(_leased)));
        _dns?.UpdateUpstreams(_waiting is null ? _upstreams : []);
    }
}
