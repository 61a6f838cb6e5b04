using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.WireGuard.Devices;
using SwarmNet.WireGuard.Paths;

namespace SwarmNet.WireGuard;

/// <summary>
/// Carries some ports' traffic between hosts over WireGuard, also through NAT: directly where that is possible, and otherwise through a
/// relay, which sees only ciphertext. The caller distributes the members. It carries IPv4, over IPv4 or IPv6. Thread-safe.
/// </summary>
/// <remarks>
/// The link, its routes and its filter outlive this object and its process, and so do the paths that were chosen last. A new object
/// adopts them. While it lives, it repairs them. A host has one mesh.
/// </remarks>
public sealed class PeerMesh : IAsyncDisposable, IPathActions
{
    /// <summary>The name of its nftables tables, in the families ip and ip6.</summary>
    public const string TableName = "swarmnet_wireguard";

    private static readonly TimeSpan _checkPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _repairPeriod = TimeSpan.FromSeconds(30);

    /// <summary>How long a reader waits for a call to the device, before it takes the paths of the last check.</summary>
    private static readonly TimeSpan _readTimeout = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly long _started = TimeProvider.System.GetTimestamp();
    private readonly HostClaim _claim;
    private readonly MeshLink _link;
    private readonly MeshTelemetry _telemetry;
    private readonly MeshSockets _sockets;
    private readonly PathSelector _selector;
    private readonly Timer _timer;
    private readonly Task _listening;
    private Dictionary<WireGuardKey, WireGuardTraffic> _traffic = [];
    private volatile IReadOnlyList<PeerPath> _lastPaths = [];
    private volatile PeerMeshPlan? _settled;
    private int _dueTicks;
    private PeerMeshPlan? _plan;
    private TimeSpan _nextCheck;
    private TimeSpan _nextRepair;
    private bool _isDisposed;
    private bool _hasNewPath;
    private volatile string? _fault;

    private PeerMesh(PeerMeshOptions options, HostClaim claim, MeshLink link)
    {
        (Options, _claim, _link) = (options, claim, link);
        _sockets = new MeshSockets(options.Namespace, options.Port);
        _telemetry = new MeshTelemetry(options, GetPaths);
        _selector = new PathSelector(options.Port, this);
        _timer = new Timer(_ => OnTimer());
        _listening = _sockets.ListenAsync(
            (sender, probe, isReply) => Step(() => _selector.Receive(sender, probe, isReply, Now)),
            (source, knock) => Step(() => _selector.Receive(source, knock, Now)));
    }

    /// <summary>
    /// Raised on any thread, outside the lock, when <see cref="PrivateKey"/> or <see cref="Fault"/> has changed by itself.
    /// </summary>
    public event Action? Changed;

    /// <summary>Raised on any thread, outside the lock, when a peer has come up, has gone down or has taken another path.</summary>
    public event Action? PathsChanged;

    /// <summary>The addresses that meshes use for themselves: 247.0.0.0/8.</summary>
    public static IPNetwork AddressRange => MeshAddresses.All;

    /// <summary>Why this host has neither the kernel's WireGuard nor wireguard-go in its PATH; null when it has one.</summary>
    public static string? WhyNot => MeshLink.HasKernelSupport(null) || UserspaceDevice.IsInstalled ? null : UserspaceDevice.Missing;

    /// <summary>The host's side.</summary>
    public PeerMeshOptions Options { get; }

    /// <summary>Why the plan is not in force; null when it is. It is tried again every two seconds.</summary>
    public string? Fault => _fault;

    /// <summary>A likely mistake in the plan while no peer answers; otherwise null.</summary>
    public string? Hint
    {
        get
        {
            // It is no fault, because a router may forward one port to another.
            PeerMeshMember? self = _settled?.Self;
            IPEndPoint? other = self?.Endpoints.Append(self.LanEndpoint).FirstOrDefault(one => one is not null && one.Port != Options.Port);
            if (other is null || GetPaths().Any(static path => path.IsUp == true))
            {
                return null;
            }

            return $"No peer answers. This host's member has the endpoint {other}, but the mesh listens on port {Options.Port}: "
                + "correct the endpoint or PeerMeshOptions.Port, or forward the port.";
        }
    }

    /// <summary>
    /// The key in use: the plan's private key, or its next one once the peers have followed the change. Null before the first plan.
    /// </summary>
    public WireGuardSecret? PrivateKey => _settled?.PrivateKey;

    private TimeSpan Now => TimeProvider.System.GetElapsedTime(_started);

    /// <summary>Opens its sockets, and changes nothing yet. It needs CAP_NET_ADMIN and CAP_NET_RAW.</summary>
    /// <exception cref="ArgumentException">A port's address is not IPv4, or the MTU is too small.</exception>
    /// <exception cref="PeerMeshException">The host has another mesh.</exception>
    public static PeerMesh Open(PeerMeshOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.UnderlayMtu, 576);
        if (options.Ports.SelectMany(static port => new[] { port.Local, port.Announced })
            .FirstOrDefault(static address => address.AddressFamily != AddressFamily.InterNetwork) is { } other)
        {
            throw new ArgumentException($"The WireGuard mesh carries IPv4, and {other} is no IPv4 address.");
        }

        var claim = HostClaim.Take(options.Namespace);
        MeshLink? link = null;
        try
        {
            link = new MeshLink(options);
            return link.OtherLink is { } name
                ? throw new PeerMeshException($"This host has a WireGuard mesh on the link {name}: delete it, or add your ports to it.")
                : new PeerMesh(options, claim, link);
        }
        catch
        {
            link?.Dispose();
            claim.Dispose();
            throw;
        }
    }

    /// <summary>Removes a mesh from the host. Dispose its object first. Absence is not an error.</summary>
    public static void Delete(PeerMeshOptions options)
    {
        using var link = new MeshLink(options);
        link.Delete();
    }

    /// <summary>The address that a member has in the tunnel. A host without a unique address of its own can announce this one.</summary>
    public static IPAddress AddressOf(ushort number) => MeshAddresses.Of(number);

    /// <summary>The public key of a private one.</summary>
    /// <exception cref="PeerMeshException">OpenSSL is missing, or refuses.</exception>
    public static WireGuardKey PublicKeyOf(WireGuardSecret privateKey) => PublicKeys.Of(privateKey);

    /// <summary>Puts a plan into force. A peer that it no longer has is locked out when this returns.</summary>
    /// <exception cref="ArgumentException">The members contradict each other. Nothing has changed.</exception>
    /// <exception cref="PeerMeshException">
    /// The host lacks something, which is named. The plan is kept and tried again, and its traffic is dropped unless its mode is
    /// <see cref="PeerMeshMode.Accept"/>.
    /// </exception>
    public void Apply(PeerMeshPlan plan)
    {
        plan.Check();
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _plan = plan;
            Try(Repair);
            Settle();
            _timer.Change(TimeSpan.Zero, PathSelector.TickPeriod);
            if (_fault is { } fault)
            {
                throw new PeerMeshException(fault);
            }
        }
    }

    /// <summary>The path to each peer. Endpoints and handshakes are up to 2 s old, and 2 min in a mesh of more than 64 peers.</summary>
    public IReadOnlyList<PeerPath> GetPaths() => Look(ListPaths) ?? _lastPaths;

    /// <summary>The numbers of the peers whose <see cref="PeerPath.IsUp"/> is false. It costs nothing for unprobed peers.</summary>
    public IReadOnlyList<ushort> GetSilentPeers() => Look(() => _selector.Watched
        .Where(peer => _selector.IsProbed(peer) && !peer.IsUp).Select(static peer => peer.Member.Number).ToList())
        ?? [.. _lastPaths.Where(static path => path.IsUp == false).Select(static path => path.Number)];

    /// <summary>Stops choosing paths. Traffic goes on.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _link.Dispose();
        }

        await _timer.DisposeAsync().ConfigureAwait(false);
        _sockets.Dispose();
        await _listening.ConfigureAwait(false);
        _telemetry.Dispose();
        _claim.Dispose();
    }

    void IPathActions.SetEndpoint(PeerState peer)
    {
        if (peer.RoundTrip is null && _traffic.GetValueOrDefault(peer.Key).LastHandshake is null)
        {
            _link.Device.SetPeers([Wanted(peer)], []);
        }
        else
        {
            _link.Device.SetEndpoint(peer.Key, peer.Endpoint!);
        }
    }

    /// <summary>In two steps, because wireguard-go drops the packets for a peer that it is still setting up.</summary>
    void IPathActions.AddPeer(PeerState peer) =>
        _link.Device.SetPeers([new WireGuardPeer { PublicKey = peer.Key, Endpoint = peer.Endpoint }, Wanted(peer)], []);

    void IPathActions.RemovePeer(WireGuardKey key) => _link.Device.SetPeers([], [key]);

    void IPathActions.UseNextKey()
    {
        _plan = _plan! with { PrivateKey = _plan.NextPrivateKey!.Value, NextPrivateKey = null };
        _link.Device.SetDevice(_plan.PrivateKey, port: null);
        _telemetry.KeyChanged();
    }

    void IPathActions.Send(PeerState peer, Probe probe) => _sockets.Send(peer.Member.Number, probe);

    void IPathActions.Send(IPEndPoint target, Knock knock) => _sockets.Send(target, knock);

    ulong IPathActions.NewNonce() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <summary>Null while the device keeps the lock's holder waiting.</summary>
    private T? Look<T>(Func<T> read)
        where T : class
    {
        if (!_lock.TryEnter(_readTimeout))
        {
            return null;
        }

        try
        {
            return read();
        }
        finally
        {
            _lock.Exit();
        }
    }

    private IReadOnlyList<PeerPath> ListPaths() =>
    [
        .. _selector.Peers.Select(peer => new PeerPath(
            peer.Member.Number,
            _selector.IsProbed(peer) ? peer.IsUp : null,
            peer.IsRelayed ? null : peer.Endpoint,
            _selector.RelayIn(MeshAddresses.SlotOf(peer.Endpoint))?.Member.Number,
            _selector.IsProbed(peer) && peer.IsUp ? peer.RoundTrip : null,
            _traffic.GetValueOrDefault(peer.Key).LastHandshake,
            peer.IsRelayed ? Options.RelayedMtu : Options.DirectMtu)),
    ];

    /// <summary>Ticks that become due during one are merged into one more, so a device that hangs holds one thread.</summary>
    private void OnTimer()
    {
        if (Interlocked.Increment(ref _dueTicks) > 1)
        {
            return;
        }

        do
        {
            Volatile.Write(ref _dueTicks, 1);
            Step(Tick);
        }
        while (Interlocked.CompareExchange(ref _dueTicks, 0, 1) != 1);
    }

    private void Step(Action step)
    {
        bool hasChanged, hasNewPath;
        lock (_lock)
        {
            (WireGuardSecret?, string?) before = (PrivateKey, _fault);
            if (_plan is not null && !_isDisposed)
            {
                Try(step);
                Settle();
                WakeEarly();
            }

            (hasChanged, hasNewPath, _hasNewPath) = (before != (PrivateKey, _fault), _hasNewPath, false);
        }

        if (hasChanged)
        {
            Changed?.Invoke();
        }

        if (hasNewPath)
        {
            PathsChanged?.Invoke();
        }
    }

    /// <summary>A caller that published the new key any earlier would make the peers follow it at the wrong moment.</summary>
    private void Settle() => _settled = _selector.IsChangingKey ? _settled : _plan;

    private void Try(Action step)
    {
        try
        {
            step();
        }
        catch (Exception e) when (e is IOException or PeerMeshException or UnauthorizedAccessException)
        {
            _fault = e is LinuxException { Errno: Errno.EADDRINUSE } or NetlinkException { Errno: Errno.EADDRINUSE }
                ? $"Another program has WireGuard's port {Options.Port}/udp: 'ss -ulpn sport = {Options.Port}' finds it."
                : e.Message;
        }
    }

    private void Tick()
    {
        if (Now >= _nextCheck)
        {
            _nextCheck = Now + _checkPeriod - (PathSelector.TickPeriod / 2);
            if (_fault is not null || Now >= _nextRepair || !_link.IsIntact)
            {
                Repair();
            }
            else
            {
                _link.SetRules(_plan!.Mode);

                // Reading a large device is costly, so it is done only for a peer that must be heard from first.
                if (_selector.IsSmall || _selector.Watched.Any(static peer => peer.WantsEndpoint))
                {
                    _selector.Observe(EndpointsOf(Read()));
                }
                else if (_selector.Watched.Any(static peer => peer.Unanswered is PeerState.MaxMisses or PeerState.MaxMisses + 1))
                {
                    // This changes nothing, and finds out whether the device hangs.
                    _link.Device.SetDevice(key: null, port: null);
                }
            }
        }

        if (_fault is null)
        {
            _selector.Tick(Now);
            AlignTicks();
            foreach (PeerState peer in _selector.Watched.Where(_selector.IsProbed))
            {
                _hasNewPath |= _telemetry.NotePath(peer, _selector.RelayIn(MeshAddresses.SlotOf(peer.Endpoint)));
            }
        }
    }

    /// <summary>
    /// A large mesh sends few probes, so waking is most of its idle cost. It ticks when the timer clock reaches a multiple of the period,
    /// and so shares the wake-up with the process's other timers that do the same.
    /// </summary>
    private void AlignTicks()
    {
        const long ToleranceMs = 10;
        long periodMs = (long)PathSelector.TickPeriod.TotalMilliseconds;
        if (!_selector.IsSmall && Environment.TickCount64 % periodMs is > ToleranceMs and var lateMs)
        {
            _timer.Change(TimeSpan.FromMilliseconds(periodMs - lateMs + (2 * lateMs > periodMs ? periodMs : 0)), PathSelector.TickPeriod);
        }
    }

    private void WakeEarly()
    {
        if (_selector.Deadline is { } deadline && _fault is null)
        {
            _timer.Change(new TimeSpan(Math.Max((deadline - Now).Ticks, TimeSpan.TicksPerMillisecond)), PathSelector.TickPeriod);
        }
    }

    /// <summary>Creating, adopting and repairing are the same.</summary>
    private void Repair()
    {
        _nextRepair = Now + (_repairPeriod * (_plan!.Members.Count > PathSelector.SmallMesh ? 4 : 1));
        _link.Ensure(_plan!);
        WireGuardDevice device = Read();
        if (device.PrivateKey is { } used && used == _plan!.NextPrivateKey)
        {
            _plan = _plan with { PrivateKey = used, NextPrivateKey = null };
        }

        PeerMeshPlan plan = _plan!;
        if (device.PrivateKey != plan.PrivateKey || device.ListenPort != Options.Port)
        {
            _link.Device.SetDevice(plan.PrivateKey, device.ListenPort == Options.Port ? null : Options.Port);
        }

        PeerMeshMember self = plan.Self with
        {
            Key = PublicKeys.Of(plan.PrivateKey),
            NextKey = plan.NextPrivateKey is { } next ? PublicKeys.Of(next) : null,
        };
        _selector.SetMembers(self, plan.Members, EndpointsOf(device), Now);
        Dictionary<WireGuardKey, WireGuardPeer> found = device.Peers.ToDictionary(static peer => peer.PublicKey);
        List<WireGuardPeer> changed =
        [
            .. _selector.Peers.Select(Wanted).Where(wanted => !found.Remove(wanted.PublicKey, out WireGuardPeer? peer)
                || peer.KeepaliveSeconds != wanted.KeepaliveSeconds || !Equals(peer.Endpoint, wanted.Endpoint)
                || peer.AllowedAddresses.Count != wanted.AllowedAddresses.Count
                || !wanted.AllowedAddresses.All(peer.AllowedAddresses.Contains)),
        ];
        foreach (WireGuardKey retired in _selector.Watched.Select(static peer => peer.RetiredKey).OfType<WireGuardKey>())
        {
            found.Remove(retired);
        }

        if (changed.Count + found.Count > 0)
        {
            _link.Device.SetPeers(changed, found.Keys);
        }

        _telemetry.Keep(_selector.Peers);
        _fault = null;
    }

    private WireGuardDevice Read()
    {
        _lastPaths = ListPaths();
        (WireGuardDevice device, Dictionary<WireGuardKey, WireGuardTraffic> traffic) = _link.Device.Read();
        _telemetry.NoteTraffic(_selector.Peers, _traffic, traffic, _plan!.Self.RelaySlot > 0 ? _link.RelayedBytes : 0);
        _traffic = traffic;
        return device;
    }

    private static Dictionary<WireGuardKey, IPEndPoint?> EndpointsOf(WireGuardDevice device) =>
        device.Peers.ToDictionary(static peer => peer.PublicKey, static peer => peer.Endpoint);

    /// <summary>A keepalive begins with a handshake. Without an endpoint that would fail, and delay the next one by five seconds.</summary>
    private WireGuardPeer Wanted(PeerState peer) => new()
    {
        PublicKey = peer.Key,
        Endpoint = peer.Endpoint,
        KeepaliveSeconds = (ushort)(_selector.NeedsKeepalive && peer.Endpoint is not null ? PathSelector.SlowPeriod.TotalSeconds : 0),
        AllowedAddresses =
        [
            .. peer.Member.Addresses.Append(MeshAddresses.Of(peer.Member.Number)).Distinct()
                .Select(static address => new IPNetwork(address, 32)),
            .. peer.Member.RelaySlot > 0 ? [MeshAddresses.RangeOf(peer.Member.RelaySlot)] : Array.Empty<IPNetwork>(),
        ],
    };
}
