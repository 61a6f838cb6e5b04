using System.Net;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.WireGuard.Paths;

namespace SwarmNet.WireGuard.Simulation;

/// <summary>A real selector with a simulated device, and a kernel that answers echoes and relays.</summary>
internal sealed class Host : IPathActions
{
    private readonly MeshSimulation _net;
    private readonly MeshSimulation.Worker _process;
    private TimeSpan? _wakeAt;

    public Host(MeshSimulation net, Site site, PeerMeshMember member)
    {
        (_net, _process, Site, Member) = (net, new(net), site, member);
        Boot(TimeSpan.Zero);
    }

    public Site Site { get; }

    /// <summary>As the others know it.</summary>
    public PeerMeshMember Member { get; set; }

    public Device Device { get; private set; } = null!;

    public bool IsDead { get; set; }

    /// <summary>It writes and reads only version 1 of the probes, as earlier releases do.</summary>
    public bool IsOlderRelease { get; set; }

    /// <summary>Null while its process is down.</summary>
    public PathSelector? Selector { get; set; }

    private IPAddress Address => MeshAddresses.Of(Member.Number);

    public PeerState Peer(Host other) => Selector!.Peers.Single(peer => peer.Member.Number == other.Member.Number);

    /// <summary>Replaces the device by an empty one.</summary>
    public void Boot(TimeSpan clockOffset)
    {
        Device? device = null;
        Device = device = new Device(_net, Member.Key, Send, Deliver) { ClockOffset = clockOffset };

        void Send(IPEndPoint target, object message)
        {
            if (Device == device)
            {
                SendDatagram(target, message);
            }
        }
    }

    public void Start()
    {
        PathSelector selector = Selector = new PathSelector(MeshSimulation.Port, this);
        Apply();
        _net.After(PathSelector.TickPeriod * _net.Random.NextDouble(), Tick);

        void Tick()
        {
            if (Selector == selector)
            {
                Step(current =>
                {
                    current.Observe(Device.Endpoints);
                    current.Tick(_net.Now);
                });
                _net.After(PathSelector.TickPeriod, Tick);
            }
        }
    }

    public void Apply()
    {
        if (Selector is null)
        {
            return;
        }

        PeerMeshMember self = Member with { Key = Device.Key, NextKey = Member.NextKey == Device.Key ? null : Member.NextKey };
        Selector.SetMembers(self, _net.Hosts.Select(static host => host.Member), Device.Endpoints, _net.Now);
        Selector.Peers.ToList().ForEach(SetEndpoint);
        Device.Endpoints.Keys.Except(Selector.Peers.SelectMany(static peer => new[] { peer.Key, peer.RetiredKey ?? peer.Key }))
            .ToList().ForEach(RemovePeer);
    }

    /// <summary>Its process gets no processor for that time, while its device works.</summary>
    public void Pause(TimeSpan time) => _process.Pause(time);

    /// <summary>Calls back when the reply arrives.</summary>
    public void Ping(Host other, Action onReply) => Device.Send(new Packet(Address, other.Address, new Echo(null, onReply)));

    public void ReceiveDatagram(IPEndPoint source, object message)
    {
        if (IsDead)
        {
            return;
        }

        if (message is Knock knock)
        {
            Step(selector => selector.Receive(source, knock, _net.Now));
        }
        else
        {
            Device.Receive(source, message);
        }
    }

    public void SetEndpoint(PeerState peer) => Device.SetPeer(
        peer.Key, peer.Endpoint, peer.Member, Selector!.NeedsKeepalive && peer.Endpoint is not null ? PathSelector.SlowPeriod : null);

    public void AddPeer(PeerState peer) => SetEndpoint(peer);

    public void RemovePeer(WireGuardKey key) => Device.RemovePeer(key);

    public void UseNextKey() => Device.SetKey(Member.NextKey!.Value);

    public void Send(PeerState peer, Probe probe) => Device.Send(
        new Packet(Address, MeshAddresses.Of(peer.Member.Number), new Echo(Probe.Parse(AsKnown(probe).ToBytes(), out _), null)));

    public void Send(IPEndPoint target, Knock knock) => SendDatagram(target, knock);

    public ulong NewNonce() => (ulong)_net.Random.NextInt64();

    public override string ToString() => $"{Member.Number} (IPv4 {Site.IPv4}; IPv6 {Site.IPv6})";

    private Probe AsKnown(Probe probe) =>
        IsOlderRelease && probe.Kind == ProbeKind.Offer ? probe with { Kind = ProbeKind.Version1 } : probe;

    private void Step(Action<PathSelector> step) => _process.Post(() =>
    {
        if (Selector is not { } selector)
        {
            return;
        }

        step(selector);
        if (selector.Deadline is { } deadline && deadline != _wakeAt)
        {
            _wakeAt = deadline;
            _net.After(deadline - _net.Now, () => Step(current => current.Tick(_net.Now)));
        }

        // The new key is published as soon as the mesh tells it, and sooner than any packet can cross the internet.
        if (Member.NextKey == Device.Key && !selector.IsChangingKey)
        {
            Member = Member with { Key = Device.Key, NextKey = null };
            _net.After(TimeSpan.FromMilliseconds(1), () => _net.Hosts.ForEach(static host => host.Apply()));
        }
    });

    private void SendDatagram(IPEndPoint target, object message)
    {
        if (MeshAddresses.SlotOf(target) == 0)
        {
            _net.Transmit(this, target, message);
        }
        else
        {
            Assert.That(Device.DepthOf(message), Is.AtMost(PeerMeshMember.MaxRelays), "A packet loops between relays.");
            Device.Send(new Packet(Address, target.Address, message, Device.DepthOf(message)));
        }
    }

    private void Deliver(Packet packet)
    {
        ushort sender = MeshAddresses.NumberOf(packet.Source);
        if (Member.RelaySlot > 0 && MeshAddresses.SlotOf(new(packet.Destination, 0)) == Member.RelaySlot)
        {
            byte[] to = packet.Destination.GetAddressBytes();
            Device.Send(packet with { Source = MeshAddresses.Of(sender, to[1]), Destination = new([to[0], 0, to[2], to[3]]) });
        }
        else if (packet.Payload is Echo echo)
        {
            if (echo.IsReply)
            {
                echo.OnReply?.Invoke();
            }
            else
            {
                Device.Send(new Packet(Address, packet.Source, echo with { IsReply = true }));
            }

            if (echo.Probe is { } probe && !(IsOlderRelease && probe.Kind >= ProbeKind.Version2))
            {
                Step(selector => selector.Receive(sender, AsKnown(probe), echo.IsReply, _net.Now));
            }
        }
        else
        {
            ReceiveDatagram(new IPEndPoint(packet.Source, MeshSimulation.Port), packet.Payload);
        }
    }

    private sealed record Echo(Probe? Probe, Action? OnReply, bool IsReply = false);
}
