using System.Net;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Paths;

/// <summary>
/// Finds the hosts that a network's tunnel does not reach, so that new connections can go to the backends of other hosts. It probes only
/// hosts that get traffic. Their kernels answer, so they need no running process and no watch of their own.
/// </summary>
/// <remarks>It watches the traffic of the network's first subnet. Not thread-safe.</remarks>
/// <param name="network">The object that sets the peers. Dispose the watch before it.</param>
/// <param name="time">The clock; null is the system's.</param>
public sealed class PathWatch(OverlayNetwork network, TimeProvider? time = null) : IDisposable
{
    /// <summary>The time between two looks for traffic.</summary>
    internal static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>The kernel keeps an answer so long.</summary>
    internal static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_roundLength = TimeSpan.FromSeconds(1);

    // A timer may fire a little early.
    private static readonly TimeSpan s_tolerance = TimeSpan.FromMilliseconds(200);

    private readonly OverlaySubnet _subnet = network.Options.Subnets[0];
    private readonly PathStates _states = new();
    private readonly TunnelTraffic _traffic = new();
    private Dictionary<IPAddress, GatewayPing[]> _round = [];
    private Dictionary<IPAddress, GatewayPing[]> _earlierRound = [];
    private PathProber? _prober;
    private TimeSpan _roundStart;
    private TimeSpan _nextLook;
    private bool _hasChanged;

    /// <summary>Selects the tunnel ends of other software, such as Docker. They would not answer, and count as reachable.</summary>
    public Predicate<IPAddress> IsForeign { get; init; } = static _ => false;

    /// <summary>The tunnel ends that have missed five rounds, until they answer three in a row or have no endpoint left.</summary>
    public IReadOnlySet<IPAddress> Unreachable => _states.Unreachable;

    /// <summary>When to call <see cref="Check"/> again: in 1 s while probes are under way, and in 5 s otherwise.</summary>
    public TimeSpan Interval => _round.Count > 0 ? s_roundLength : Period;

    /// <summary>Reads the answers, and sends the probes that are due. It does not wait, and calling it early does no harm.</summary>
    /// <returns>Whether <see cref="Unreachable"/> has changed. If so, set the services and ports again.</returns>
    /// <exception cref="NetlinkException">The kernel refuses, for example because it lacks CONFIG_NF_TABLES_NETDEV.</exception>
    public bool Check()
    {
        TimeSpan now = (time ?? TimeProvider.System).GetElapsedTime(0);
        TimeSpan due = _round.Count > 0 ? _roundStart + s_roundLength : _nextLook;
        if (now + s_tolerance < due)
        {
            return false;
        }

        EndRound(now);
        network.UseFirstSubnet((links, peers, endpoints) => StartRound(links, peers, endpoints, now));
        (bool hasChanged, _hasChanged) = (_hasChanged, false);
        return hasChanged;
    }

    /// <summary>Gives weight 0 to the backends on unreachable hosts, but to at most half of those that serve.</summary>
    public VirtualService Drain(VirtualService service)
    {
        if (Unreachable.Count == 0)
        {
            return service;
        }

        var drained = PathStates.ChooseDrained(service.Backends.Where(one => one.Weight > 0).Select(one => one.Ip), IsCutOff);
        return service with { Backends = [.. service.Backends.Select(one => drained.Contains(one.Ip) ? one with { Weight = 0 } : one)] };
    }

    /// <inheritdoc cref="Drain(VirtualService)"/>
    public PublishedPort Drain(PublishedPort port)
    {
        if (Unreachable.Count == 0)
        {
            return port;
        }

        var drained = PathStates.ChooseDrained(port.Backends.Where(one => one.Weight > 0).Select(one => one.Ip), IsCutOff);
        return port with { Backends = [.. port.Backends.Select(one => drained.Contains(one.Ip) ? one with { Weight = 0 } : one)] };
    }

    /// <summary>Closes the sockets.</summary>
    public void Dispose() => _prober?.Dispose();

    private bool IsCutOff(IPAddress backend) => network.HostOf(backend) is { } host && Unreachable.Contains(host);

    /// <summary>A late answer to the round before counts too, so a slow link is no broken one.</summary>
    private void EndRound(TimeSpan now)
    {
        var (round, earlier) = (_round, _earlierRound);
        (_round, _earlierRound) = ([], round);
        if (round.Count == 0 || now - _roundStart >= MaxInterval)
        {
            return;
        }

        HashSet<int> answers = _prober!.ReadAnswers();
        if (!round.Keys.All(HasAnswered) && !_prober.Verify())
        {
            return;
        }

        foreach (IPAddress host in round.Keys)
        {
            _hasChanged |= _states.Record(host, HasAnswered(host));
        }

        bool HasAnswered(IPAddress host) => round[host].Concat(earlier.GetValueOrDefault(host, [])).Any(one => answers.Contains(one.Token));
    }

    private void StartRound(Rtnetlink links, PeerClaims peers, NetworkEndpoints endpoints, TimeSpan now)
    {
        LinkEntry? tunnel = peers.Count > 0 ? links.FindLink(_subnet.Tunnel) : null;
        HashSet<IPAddress> hosts = [.. _states.Doubted];
        if (now >= _nextLook - s_tolerance)
        {
            // A drained host gets no traffic that could show its return.
            hosts.UnionWith(tunnel is null ? Unreachable : Unreachable.Concat(_traffic.FindHosts(links, tunnel, peers, now)));
            _nextLook = now + Period - s_roundLength;
        }

        if (hosts.Count == 0)
        {
            return;
        }

        List<IPAddress> sources = [.. endpoints.Addresses.Where(_subnet.Subnet.Contains)];
        HashSet<IPAddress> present = tunnel is null || sources.Count == 0 ? [] : [.. peers.Hosts];
        foreach (IPAddress host in hosts.Where(host => !present.Contains(host) || IsForeign(host)).ToList())
        {
            hosts.Remove(host);
            _hasChanged |= _states.Forget(host);
        }

        if (hosts.Count > 0)
        {
            var round = hosts.ToDictionary(host => host, host => Enumerable.Range(0, _states.ProbesFor(host)).Select(NewPing).ToArray());
            (_prober ??= new PathProber(network.Namespace, _subnet)).Send(links, tunnel!.Index, round);
            (_round, _roundStart) = (round, now);
        }

        // A host whose process is stopped knows only the older endpoints, which mostly come first.
        GatewayPing NewPing(int number)
        {
            IPAddress source = sources[number == 0 ? 0 : Random.Shared.Next(sources.Count)];
            return new(Random.Shared.Next(), source, endpoints.MacOf(source));
        }
    }
}
