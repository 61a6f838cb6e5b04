using System.Net;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Simulation;

/// <summary>An IP packet in the tunnel. <paramref name="Depth"/> counts the tunnel packets inside it.</summary>
internal sealed record Packet(IPAddress Source, IPAddress Destination, object Payload, int Depth = 0);

/// <summary>
/// WireGuard without cryptography: the handshake, its timers, the three sessions and the queue of each peer, and allowed addresses. It
/// follows <c>device/</c> of wireguard-go, with which Linux's <c>drivers/net/wireguard</c> agrees in these. There are no cookies.
/// </summary>
/// <param name="net">Time and randomness.</param>
/// <param name="key">The first key.</param>
/// <param name="send">Sends a datagram.</param>
/// <param name="deliver">Takes a decrypted packet.</param>
internal sealed class Device(MeshSimulation net, WireGuardKey key, Action<IPEndPoint, object> send, Action<Packet> deliver)
{
    private const int MaxStaged = 128, MaxAttempts = 18;

    private static readonly TimeSpan _rekeyTimeout = TimeSpan.FromSeconds(5), _keepaliveTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _rekeyAfter = TimeSpan.FromSeconds(120), _rejectAfter = TimeSpan.FromSeconds(180);
    private static readonly TimeSpan _initiationRate = TimeSpan.FromMilliseconds(20), _never = TimeSpan.FromDays(-1000);

    private readonly MeshSimulation.Worker _worker = new(net);
    private readonly Dictionary<WireGuardKey, Peer> _peers = [];
    private readonly Dictionary<IPAddress, Peer> _allowed = [];

    public WireGuardKey Key { get; private set; } = key;

    /// <summary>Of the wall clock, which stamps initiations.</summary>
    public TimeSpan ClockOffset { get; init; }

    public Dictionary<WireGuardKey, IPEndPoint?> Endpoints =>
        _peers.ToDictionary(static peer => peer.Key, static peer => peer.Value.Endpoint);

    private TimeSpan Jitter => TimeSpan.FromMilliseconds(net.Random.Next(334));

    public static int DepthOf(object message) => message is Data { Packet: { } packet } ? packet.Depth + 1 : 0;

    /// <summary>Sessions can still receive, and the next packet to each peer begins a handshake at once.</summary>
    public void SetKey(WireGuardKey next)
    {
        _worker.Finish();
        Key = next;
        foreach (Peer peer in _peers.Values)
        {
            (peer.Initiation, peer.LastSentHandshake) = (null, _never);
            peer.Current?.CanSend = false;
            peer.Next?.CanSend = false;
        }
    }

    /// <summary>Like every request, it is served after the packets that are waiting.</summary>
    public void SetPeer(WireGuardKey remote, IPEndPoint? endpoint, PeerMeshMember member, TimeSpan? keepalive)
    {
        _worker.Finish();
        Peer peer = _peers[remote] = _peers.GetValueOrDefault(remote) ?? new Peer(this, net, remote);
        peer.Endpoint = endpoint ?? peer.Endpoint;
        _allowed[MeshAddresses.Of(member.Number)] = peer;
        if (member.RelaySlot > 0)
        {
            _allowed[MeshAddresses.Of(0, member.RelaySlot)] = peer;
        }

        (TimeSpan? before, peer.KeepalivePeriod) = (peer.KeepalivePeriod, keepalive);
        if (before is null && keepalive is not null)
        {
            SendKeepalive(peer);
        }
    }

    public void RemovePeer(WireGuardKey remote)
    {
        _worker.Finish();
        if (_peers.Remove(remote, out Peer? peer))
        {
            peer.IsRemoved = true;
        }
    }

    public void Send(Packet packet) => _worker.Post(() =>
    {
        if (OwnerOf(packet.Destination) is { } peer)
        {
            if (peer.Staged.Count == MaxStaged)
            {
                peer.Staged.Dequeue();
            }

            peer.Staged.Enqueue(packet);
            SendStaged(peer);
        }
    });

    public void Receive(IPEndPoint source, object message) => _worker.Post(() =>
    {
        switch (message)
        {
            case Initiation initiation when initiation.To == Key && _peers.TryGetValue(initiation.From, out Peer? peer)
                && initiation.Timestamp > peer.LastTimestamp && net.Now - peer.LastConsumed > _initiationRate:
                // This overwrites the state of an initiation of its own, whose response is then ignored.
                (peer.Initiation, peer.LastTimestamp, peer.LastConsumed) = (null, initiation.Timestamp, net.Now);
                (peer.Previous, peer.Next, peer.LastSentHandshake) = (null, new Session(initiation, net.Now, isInitiator: false), net.Now);
                Heard(peer, source);
                Transmit(peer, new Response(initiation));
                break;
            case Response { Initiation: var own } when _peers.TryGetValue(own.To, out Peer? peer) && peer.Initiation == own:
                (peer.Previous, peer.Current) = (peer.Next ?? peer.Current, new Session(own, net.Now, isInitiator: true));
                (peer.Next, peer.Initiation) = (null, null);
                Heard(peer, source);
                Complete(peer);
                SendKeepalive(peer);
                break;
            case Data data when _peers.TryGetValue(data.From, out Peer? peer)
                && new[] { peer.Previous, peer.Current, peer.Next }.FirstOrDefault(one => one?.Id == data.Id) is { } session
                && net.Now - session.Created < _rejectAfter:
                Decrypt(peer, session, source, data.Packet);
                break;
        }
    });

    private static void Complete(Peer peer)
    {
        peer.Retransmit.Stop();
        (peer.Attempts, peer.HasRekeyedLate) = (0, false);
    }

    private static void Heard(Peer peer, IPEndPoint source)
    {
        peer.Endpoint = source;
        peer.NewHandshake.Stop();
        peer.PersistentKeepalive.Start(peer.KeepalivePeriod);
    }

    private Peer? OwnerOf(IPAddress address) => _allowed.GetValueOrDefault(
        MeshAddresses.SlotOf(new(address, 0)) is > 0 and var slot ? MeshAddresses.Of(0, slot) : address) is { IsRemoved: false } peer
        ? peer
        : null;

    private void Decrypt(Peer peer, Session session, IPEndPoint source, Packet? packet)
    {
        Heard(peer, source);
        if (session == peer.Next)
        {
            (peer.Previous, peer.Current, peer.Next) = (peer.Current, session, null);
            Complete(peer);
            SendStaged(peer);
        }

        if (peer is { HasRekeyedLate: false, Current.IsInitiator: true }
            && net.Now - peer.Current.Created > _rejectAfter - _keepaliveTimeout - _rekeyTimeout)
        {
            peer.HasRekeyedLate = true;
            Initiate(peer);
        }

        if (packet is not null)
        {
            peer.Keepalive.StartIfIdle(_keepaliveTimeout);
            if (OwnerOf(packet.Source) == peer)
            {
                deliver(packet);
            }
        }
    }

    private void Transmit(Peer peer, object message)
    {
        peer.Keepalive.Stop();
        peer.PersistentKeepalive.Start(peer.KeepalivePeriod);
        if (peer.Endpoint is { } endpoint)
        {
            send(endpoint, message);
        }
    }

    private void SendKeepalive(Peer peer)
    {
        if (peer.Staged.Count == 0)
        {
            peer.Staged.Enqueue(null);
        }

        SendStaged(peer);
    }

    private void SendStaged(Peer peer)
    {
        if (peer.Staged.Count == 0)
        {
            return;
        }

        if (peer.Current is not { CanSend: true } session || net.Now - session.Created >= _rejectAfter)
        {
            Initiate(peer);
            return;
        }

        while (peer.Staged.TryDequeue(out Packet? packet))
        {
            Transmit(peer, new Data(session.Id, session.IsInitiator ? session.Id.From : session.Id.To, packet));
            if (packet is not null)
            {
                peer.NewHandshake.StartIfIdle(_keepaliveTimeout + _rekeyTimeout + Jitter);
            }
        }

        if (session.IsInitiator && net.Now - session.Created > _rekeyAfter)
        {
            Initiate(peer);
        }
    }

    private void Initiate(Peer peer, bool isRetry = false)
    {
        peer.Attempts = isRetry ? peer.Attempts + 1 : 0;
        if (peer.Attempts > MaxAttempts + 1)
        {
            peer.Staged.Clear();
        }
        else if (net.Now - peer.LastSentHandshake >= _rekeyTimeout)
        {
            (peer.Initiation, peer.LastSentHandshake) = (new Initiation(Key, peer.Key, net.Now + ClockOffset), net.Now);
            Transmit(peer, peer.Initiation);
            peer.Retransmit.Start(_rekeyTimeout + Jitter);
        }
    }

    /// <summary>It also identifies the session that it leads to.</summary>
    private sealed record Initiation(WireGuardKey From, WireGuardKey To, TimeSpan Timestamp);

    private sealed record Response(Initiation Initiation);

    /// <summary>Without a packet it is a keepalive.</summary>
    private sealed record Data(Initiation Id, WireGuardKey From, Packet? Packet);

    private sealed class Session(Initiation id, TimeSpan created, bool isInitiator)
    {
        public Initiation Id => id;

        public TimeSpan Created => created;

        public bool IsInitiator => isInitiator;

        public bool CanSend { get; set; } = true;
    }

    private sealed class Peer
    {
        public Peer(Device device, MeshSimulation net, WireGuardKey key)
        {
            Key = key;
            (Retransmit, NewHandshake) = (Timer(() => device.Initiate(this, isRetry: true)), Timer(() => device.Initiate(this)));
            (Keepalive, PersistentKeepalive) = (Timer(() => device.SendKeepalive(this)), Timer(() => device.SendKeepalive(this)));

            Alarm Timer(Action action) => new(net, () => (IsRemoved ? null : action)?.Invoke());
        }

        public WireGuardKey Key { get; }

        public Alarm Retransmit { get; }

        public Alarm NewHandshake { get; }

        public Alarm Keepalive { get; }

        public Alarm PersistentKeepalive { get; }

        public Queue<Packet?> Staged { get; } = [];

        public IPEndPoint? Endpoint { get; set; }

        public TimeSpan? KeepalivePeriod { get; set; }

        public Session? Previous { get; set; }

        public Session? Current { get; set; }

        /// <summary>A responder's session, until the initiator has used it.</summary>
        public Session? Next { get; set; }

        /// <summary>The one that waits for its response.</summary>
        public Initiation? Initiation { get; set; }

        public TimeSpan LastSentHandshake { get; set; } = _never;

        public TimeSpan LastTimestamp { get; set; } = _never;

        public TimeSpan LastConsumed { get; set; } = _never;

        public int Attempts { get; set; }

        public bool HasRekeyedLate { get; set; }

        public bool IsRemoved { get; set; }
    }

    /// <summary>A timer that can be moved cheaply.</summary>
    private sealed class Alarm(MeshSimulation net, Action action)
    {
        private TimeSpan? _due, _check;

        public void Stop() => _due = null;

        public void StartIfIdle(TimeSpan delay) => Start((_due - net.Now) ?? delay);

        public void Start(TimeSpan? delay)
        {
            _due = net.Now + delay;
            if (_due is { } due && !(_check <= due))
            {
                _check = due;
                net.After(due - net.Now, Check);
            }
        }

        private void Check()
        {
            _check = _check <= net.Now ? null : _check;
            if (_due <= net.Now)
            {
                _due = null;
                action();
            }
            else
            {
                Start(_due - net.Now);
            }
        }
    }
}
