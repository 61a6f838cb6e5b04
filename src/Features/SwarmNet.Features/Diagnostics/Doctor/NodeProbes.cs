using System.Net;
using System.Net.Sockets;
using SwarmNet.Features.WireGuard;
using SwarmNet.Gossip;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Probes;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>
/// This node's part in surveys of the paths between nodes, which a manager leads and names by a random token. They share one <see cref="ProbeTunnel"/>,
/// which is there only while one of them is, or while the node pings others. Thread-safe.
/// </summary>
/// <param name="tunnelAddress">This node's tunnel end.</param>
/// <param name="advertise">Where others reach its gossip.</param>
/// <param name="gossip">Null while it does not run.</param>
/// <param name="time">The clock.</param>
/// <param name="host">Where tunnel packets leave and arrive; null = the namespace of this process.</param>
public sealed class NodeProbes(IPAddress tunnelAddress, IPAddress advertise, Func<GossipNode?> gossip, TimeProvider time, NetworkNamespace? host = null) : IDisposable
{
    /// <summary>Other nodes in one order.</summary>
    public const int MaxPeers = 128;

    internal const int MaxSurveys = 64;
    private const int MaxSizes = 64;

    /// <summary>Of a survey whose manager does not come back.</summary>
    private static readonly TimeSpan _lifetime = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan _sweepPeriod = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan _pingMemory = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _portPatience = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, (ProbeSocket? Socket, long Opened)> _surveys = [];
    private readonly int _sharedMtu = LinkWith(tunnelAddress, host)?.Mtu ?? 0;
    private ProbeTunnel? _tunnel;
    private ITimer? _sweeper;
    private long? _pingedAt;
    private bool _isDisposed;

    /// <summary>This node's tunnel end.</summary>
    public IPAddress TunnelAddress => tunnelAddress;

    /// <inheritdoc cref="Agent.Network.NodeNetworkOptions.AdvertisedTunnelAddress"/>
    public IPAddress AdvertisedTunnelAddress { get => field ?? tunnelAddress; init; }

    /// <inheritdoc cref="Agent.Network.NodeGossip.Fault"/>
    public Func<string> GossipFault { get; init; } = static () => "";

    /// <summary>The node's part of a swarm over WireGuard.</summary>
    internal Func<WireGuardNode?> WireGuard { get; init; } = static () => null;

    /// <summary>Tries what a task needs; null on a node without a network.</summary>
    internal Func<CancellationToken, Task<TaskOutcomes>>? TryAsTask { get; init; }

    /// <summary>Begins to listen at the swarm's data path port. Throws <see cref="InvalidOperationException"/> when 64 surveys are under way.</summary>
    public ProbeEnd Open(ulong token, ushort port) => Open(token, port, isBrief: false);

    /// <summary>A brief answer lacks the WireGuard paths, which cost a pass over all peers.</summary>
    internal ProbeEnd Open(ulong token, ushort port, bool isBrief)
    {
        var link = LinkWith(tunnelAddress, host);
        var end = new ProbeEnd(
            $"{AdvertisedTunnelAddress}", $"{new IPEndPoint(advertise, GossipOptions.DefaultPort)}", link?.Name ?? "", link?.Mtu ?? 0, 0)
        {
            SharedMtu = _sharedMtu,
            GossipFault = GossipFault() is { Length: > 0 } fault ? fault : null,
        };
        if (WireGuard() is { Mtu: { } mtu } wireGuard)
        {
            var paths = isBrief ? null : wireGuard.Paths?.OrderBy(path => path.State == "direct").Take(MaxPeers).ToList();
            end = end with { Mtu = mtu, SharedMtu = mtu, WireGuardPaths = paths };
        }

        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Close(token);
            if (_surveys.Count >= MaxSurveys)
            {
                throw new InvalidOperationException($"this node takes part in {MaxSurveys} surveys already: try again in two minutes");
            }

            _sweeper ??= time.CreateTimer(_ => Sweep(), null, _sweepPeriod, _sweepPeriod);
            ProbeSocket? socket = null;
            try
            {
                socket = (_tunnel ??= OpenTunnel(port)).Listen(token);
                end = end with { InnerPort = socket.Port };
            }
            catch (NetlinkException e) when (e.Errno == Errno.EADDRINUSE)
            {
                end = end with { Fault = $"another program has the data path port {port}/udp", Cure = $"stop it; `ss -ulpn sport = {port}` and `ip -d link show type vxlan` find it" };
            }
            catch (NetlinkException e) when (e.Errno == Errno.EOPNOTSUPP)
            {
                var lack = HostFacts.Lack(KernelFeature.Vxlan);
                end = end with { Fault = lack.Text, Cure = lack.Cure };
            }
            catch (IOException e)
            {
                // An error response would look like a silent node, whose join waits until the leader gives up.
                var isTaken = e is NetlinkException { Errno: Errno.EEXIST };
                end = end with { ProbeFault = isTaken ? $"another VXLAN device has VNI 0 on {port}/udp" : e.Message };
            }

            _surveys[token] = (socket, time.GetTimestamp());
            return end;
        }
    }

    /// <summary>Sends the frames, and tells within about a second whether each port has answered.</summary>
    /// <exception cref="ArgumentException">The order is too large, or has something else for an address.</exception>
    /// <exception cref="InvalidOperationException">The survey is not open.</exception>
    public Task<bool[]> SendAsync(ulong token, ProbeOrder order)
    {
        if (order.Frames.Count > MaxPeers || order.Ports.Count > 3 * MaxPeers || order.Ports.Any(port => port is null)
            || order.Frames.Any(target => target is null || target.Sizes.Count > MaxSizes || !IPAddress.TryParse(target.Address, out _)))
        {
            throw new ArgumentException($"an order names at most {MaxPeers} IP addresses with {MaxSizes} sizes each, and {3 * MaxPeers} ports");
        }

        lock (_lock)
        {
            var socket = SocketOf(token);
            foreach (var target in order.Frames)
            {
                socket?.Send(order.Sender, IPAddress.Parse(target.Address), target.InnerPort, target.Sizes);
            }
        }

        return Task.WhenAll(order.Ports.Select(async port =>
            IPEndPoint.TryParse(port.EndPoint, out var target) && await (port.IsUdp ? PingAsync(target) : ConnectAsync(target)).ConfigureAwait(false)));
    }

    /// <summary>Pings these tunnel ends, and answers their pings. Throws <see cref="IOException"/> if the tunnel cannot be made.</summary>
    internal Task<bool[]> PingTunnelsAsync(IEnumerable<IPAddress> ends, ushort port, TimeSpan timeout)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _pingedAt = time.GetTimestamp();
            _sweeper ??= time.CreateTimer(_ => Sweep(), null, _sweepPeriod, _sweepPeriod);
            var tunnel = _tunnel ??= OpenTunnel(port);
            return Task.WhenAll(ends.Select(end => tunnel.PingAsync(end, timeout)).ToList());
        }
    }

    /// <summary>What has arrived so far. Throws <see cref="InvalidOperationException"/> when the survey is not open: a restart must not look like a loss.</summary>
    public ProbeResult Collect(ulong token)
    {
        lock (_lock)
        {
            return new ProbeResult(time.GetUtcNow(), SocketOf(token)?.Collect() ?? []);
        }
    }

    /// <summary>Ends a survey; absence is not an error. The tunnel goes some seconds later, for that takes longer than all the rest.</summary>
    public void Close(ulong token)
    {
        lock (_lock)
        {
            _surveys.Remove(token, out var survey);
            survey.Socket?.Dispose();
        }
    }

    /// <summary>Ends all surveys and removes the tunnel.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            Sweep();
        }
    }

    private ProbeTunnel OpenTunnel(ushort port) =>
        ProbeTunnel.Open(host, tunnelAddress, AdvertisedTunnelAddress, port, omitsUdpChecksum: true);

    private ProbeSocket? SocketOf(ulong token) =>
        _surveys.TryGetValue(token, out var survey) ? survey.Socket : throw new InvalidOperationException("this node does not know the survey: its daemon has restarted, or the time is up");

    private void Sweep()
    {
        lock (_lock)
        {
            _surveys.Where(survey => _isDisposed || time.GetElapsedTime(survey.Value.Opened) >= _lifetime).ToList().ForEach(survey => Close(survey.Key));
            var isPinging = !_isDisposed && _pingedAt is { } pingedAt && time.GetElapsedTime(pingedAt) < _pingMemory;
            if (_surveys.Count == 0 && !isPinging)
            {
                _sweeper?.Dispose();
                _tunnel?.Dispose();
                (_sweeper, _tunnel) = (null, null);
            }
        }
    }

    private async Task<bool> PingAsync(IPEndPoint target)
    {
        using var patience = new CancellationTokenSource(_portPatience, time);
        var ping = gossip()?.PingAsync(target, patience.Token);
        await (ping ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ping?.IsCompletedSuccessfully == true;
    }

    private static LinkEntry? LinkWith(IPAddress address, NetworkNamespace? host)
    {
        using var links = Rtnetlink.Open(host);
        return links.GetAddresses().FirstOrDefault(entry => entry.Address.Equals(address)) is { } found ? links.FindLink(found.Link) : null;
    }

    private async Task<bool> ConnectAsync(IPEndPoint target)
    {
        const int Tcp = 6, TcpInfo = 11, Established = 1;
        try
        {
            using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            var connecting = socket.ConnectAsync(target);
            await connecting.WaitAsync(_portPatience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // On a busy machine the timer may overtake the news, so the kernel has the last word: tcpi_state of tcp(7).
            var state = new byte[1];
            return connecting.IsCompletedSuccessfully || (socket.GetRawSocketOption(Tcp, TcpInfo, state) > 0 && state[0] == Established);
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
