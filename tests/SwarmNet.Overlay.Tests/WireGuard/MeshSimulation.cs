using System.Net;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.Overlay.WireGuard.Paths;

namespace SwarmNet.Overlay.WireGuard;

internal enum Nat
{
    None,
    PortRestricted,
    Symmetric,
}

/// <summary>
/// Selectors in virtual time, with delay and loss, behind NATs that forget idle mappings. A device is modelled as an endpoint for each
/// key, which follows the source of the last packet. Handshakes are left to the tests with real WireGuard.
/// </summary>
internal sealed class MeshSimulation(int seed, double loss)
{
    private const ushort Port = 7945;

    private readonly PriorityQueue<Action, (TimeSpan, long)> _events = new();
    private long _sequence;

    public Random Random { get; } = new(seed);

    public TimeSpan Now { get; private set; }

    public List<Host> Hosts { get; } = [];

    public long Packets { get; private set; }

    public Site AddSite(Nat nat) => new(nat, NewAddress());

    public IPAddress NewAddress() => ((100u << 24) + (uint)++_sequence).ToIPAddress();

    /// <summary>Every LAN uses the same private addresses.</summary>
    public Host Add(Site site, int slot = 0)
    {
        var address = site.Nat == Nat.None ? site.Address : IPAddress.Parse($"192.168.1.{10 + Hosts.Count(host => host.Site == site)}");
        var local = new IPEndPoint(address, Port);
        Hosts.Add(new Host(this, site, local, new PeerMeshMember
        {
            Number = (ushort)(Hosts.Count + 1),
            Key = NewKey(),
            Endpoints = [local],
            LanEndpoint = site.Nat == Nat.None ? null : local,
            IsBehindNat = site.Nat != Nat.None,
            RelaySlot = slot,
        }));
        return Hosts[^1];
    }

    public WireGuardKey NewKey() =>
        new(Random.GetItems<byte>([.. Enumerable.Range(0, 256).Select(static i => (byte)i)], WireGuardKey.Length));

    public void Run(int seconds)
    {
        TimeSpan end = Now + TimeSpan.FromSeconds(seconds);
        while (_events.TryPeek(out _, out (TimeSpan Time, long) next) && next.Time <= end)
        {
            Now = next.Time;
            _events.Dequeue()();
        }

        Now = end;
    }

    private void After(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, ++_sequence));

    /// <summary>Sends a datagram between WireGuard ports. The receiver learns which source it has.</summary>
    private void Transmit(Host from, IPEndPoint target, Action<Host, IPEndPoint> arrive)
    {
        Packets++;
        if (from.IsDead || Random.NextDouble() < loss)
        {
            return;
        }

        Host? neighbour = Hosts.Find(host => host.Site == from.Site && host.Local.Equals(target));
        IPEndPoint source = neighbour is null ? from.Site.Leave(from, target, Now, Random) : from.Local;
        After(TimeSpan.FromMilliseconds(neighbour is null ? 40 : 1), () =>
        {
            Host? to = neighbour
                ?? Hosts.Find(host => host.Site != from.Site && host.Site.Admits(host, source, target, Now));
            if (to is { IsDead: false })
            {
                arrive(to, source);
            }
        });
    }

    internal sealed class Site(Nat nat, IPAddress address)
    {
        private readonly Dictionary<(Host, IPEndPoint?), int> _ports = [];
        private readonly Dictionary<(Host, int, IPEndPoint), TimeSpan> _flows = [];

        public Nat Nat => nat;

        public IPAddress Address { get; set; } = address;

        public void Flush()
        {
            _ports.Clear();
            _flows.Clear();
        }

        public IPEndPoint Leave(Host host, IPEndPoint target, TimeSpan now, Random random)
        {
            (Host, IPEndPoint?) mapping = (host, nat == Nat.Symmetric ? target : null);
            _ports.TryAdd(mapping, nat == Nat.None ? Port : random.Next(1024, 65536));
            _flows[(host, _ports[mapping], target)] = now;
            return new IPEndPoint(Address, _ports[mapping]);
        }

        public bool Admits(Host host, IPEndPoint source, IPEndPoint target, TimeSpan now) => target.Address.Equals(Address)
            && (nat == Nat.None || (_flows.TryGetValue((host, target.Port, source), out TimeSpan used) && (now - used).TotalSeconds < 30));
    }

    internal sealed class Host(MeshSimulation net, Site site, IPEndPoint local, PeerMeshMember member) : IPathActions
    {
        private readonly Dictionary<WireGuardKey, IPEndPoint?> _device = [];

        public Site Site => site;

        public IPEndPoint Local => local;

        public PeerMeshMember Member { get; set; } = member;

        public WireGuardKey Key { get; private set; } = member.Key;

        public bool IsDead { get; set; }

        /// <summary>Null while its process is down.</summary>
        public PathSelector? Selector { get; set; }

        public PeerState Peer(Host other) => Selector!.Peers.Single(peer => peer.Member.Number == other.Member.Number);

        public void Start()
        {
            PathSelector selector = Selector = new PathSelector(Port, this);
            Apply();
            net.After(PathSelector.TickPeriod * net.Random.NextDouble(), Tick);

            void Tick()
            {
                if (Selector == selector)
                {
                    selector.Observe(_device);
                    selector.Tick(net.Now);
                    Wake();
                    net.After(PathSelector.TickPeriod, Tick);
                }
            }
        }

        public void Apply()
        {
            PeerMeshMember self = Member with { Key = Key, NextKey = Member.NextKey == Key ? null : Member.NextKey };
            Selector!.SetMembers(self, net.Hosts.Select(static host => host.Member), _device, net.Now);
            _device.Clear();
            Selector.Peers.ToList().ForEach(SetEndpoint);
        }

        public void SetEndpoint(PeerState peer) => _device[peer.Key] = peer.Endpoint;

        public void ReplacePeer(PeerState peer, WireGuardKey old)
        {
            _device.Remove(old);
            SetEndpoint(peer);
        }

        public void UseNextKey() => Key = Member.NextKey!.Value;

        public void Send(PeerState peer, Probe probe)
        {
            Probe received = Probe.Parse(probe.ToBytes(), out _)!;
            Host other = net.Hosts[peer.Member.Number - 1];
            Tunnel(other, 0, () =>
            {
                other.Tunnel(this, 0, () => Selector?.Receive(other.Member.Number, received, isReply: true, net.Now));
                other.Selector?.Receive(Member.Number, received, isReply: false, net.Now);
                other.Wake();
            });
        }

        public void Send(IPEndPoint target, Knock knock) =>
            net.Transmit(this, target, (to, source) => to.Selector?.Receive(source, knock, net.Now));

        public ulong NewNonce() => (ulong)net.Random.NextInt64();

        private void Wake()
        {
            if (Selector?.Deadline is { } deadline)
            {
                net.After(deadline - net.Now, () => Selector?.Tick(net.Now));
            }
        }

        private void Tunnel(Host to, int depth, Action arrive)
        {
            if (depth > PeerMeshMember.MaxRelays)
            {
                throw new InvalidOperationException("A packet loops between relays.");
            }

            WireGuardKey key = Key;
            IPEndPoint? endpoint = _device.GetValueOrDefault(to.Key);
            if (MeshAddresses.SlotOf(endpoint) is > 0 and var slot)
            {
                Host relay = net.Hosts.Single(host => host.Member.RelaySlot == slot);
                Tunnel(relay, depth + 1,
                    () => relay.Tunnel(to, depth + 1, () => Decrypt(to, new(MeshAddresses.Of(Member.Number, slot), Port))));
            }
            else if (endpoint is not null)
            {
                net.Transmit(this, endpoint, Decrypt);
            }

            void Decrypt(Host receiver, IPEndPoint source)
            {
                if (receiver == to && to._device.ContainsKey(key))
                {
                    to._device[key] = source;
                    arrive();
                }
            }
        }
    }
}
