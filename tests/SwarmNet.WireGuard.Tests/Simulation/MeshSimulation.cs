using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Simulation;

/// <summary>Hosts in virtual time, on an internet with 40 ms of delay and with loss.</summary>
internal sealed class MeshSimulation(int seed, double loss = 0)
{
    public const ushort Port = 7945;

    private readonly PriorityQueue<Action, (TimeSpan, long)> _events = new();
    private long _sequence;
    private int _addresses;

    public Random Random { get; } = new(seed);

    public TimeSpan Now { get; private set; }

    public List<Host> Hosts { get; } = [];

    public long Packets { get; private set; }

    /// <summary>The longest time for which a device or a process waits for a processor.</summary>
    public TimeSpan MaxStall { get; set; }

    public IEnumerable<(Host From, Host To)> Pairs =>
        Hosts.SelectMany(from => Hosts.Where(to => to != from && !to.IsDead && !from.IsDead).Select(to => (from, to)));

    public IPAddress NewIPv4() => new([100, 0, (byte)(++_addresses >> 8), (byte)_addresses]);

    public IPAddress NewIPv6() => IPAddress.Parse($"2001:db8::{++_addresses:x}");

    public Site Server(bool hasIPv4 = true, bool hasIPv6 = false) => new(hasIPv4 ? new(NewIPv4()) : null, hasIPv6 ? new(NewIPv6()) : null);

    /// <summary>Every LAN uses the same private addresses.</summary>
    public Host Add(Site site, int slot = 0)
    {
        IPAddress? ipv4 = site is { IsHome: true, IPv4: not null }
            ? IPAddress.Parse($"192.168.1.{10 + Hosts.Count(host => host.Site == site)}")
            : site.IPv4?.Address;
        IPEndPoint[] own =
            [.. new[] { ipv4, site.IPv6 is null ? null : NewIPv6() }.OfType<IPAddress>().Select(static a => new IPEndPoint(a, Port))];
        Hosts.Add(new Host(this, site, new PeerMeshMember
        {
            Number = (ushort)(Hosts.Count + 1),
            Key = NewKey(),
            Endpoints = [.. own],
            LanEndpoint = site.IsHome ? own[0] : null,
            IsBehindNat = site.IsHome,
            RelaySlot = slot,
        }));
        return Hosts[^1];
    }

    public WireGuardKey NewKey()
    {
        byte[] bytes = new byte[WireGuardKey.Length];
        Random.NextBytes(bytes);
        return new(bytes);
    }

    public void Run(double seconds)
    {
        TimeSpan end = Now + TimeSpan.FromSeconds(seconds);
        while (_events.TryPeek(out _, out (TimeSpan Time, long) next) && next.Time <= end)
        {
            Now = next.Time;
            _events.Dequeue()();
        }

        Now = end;
    }

    public void After(TimeSpan delay, Action action) =>
        _events.Enqueue(action, (delay > TimeSpan.Zero ? Now + delay : Now, ++_sequence));

    /// <summary>Sends a datagram from a WireGuard port.</summary>
    public void Transmit(Host from, IPEndPoint target, object message)
    {
        Packets++;
        if (from.IsDead || Random.NextDouble() < loss
            || from.Member.Endpoints.FirstOrDefault(own => own.AddressFamily == target.AddressFamily) is not { } source)
        {
            return;
        }

        if (Hosts.Find(host => host.Site == from.Site && host.Member.Endpoints.Contains(target)) is { } neighbour)
        {
            After(TimeSpan.FromMilliseconds(0.2), () => neighbour.ReceiveDatagram(source, message));
            return;
        }

        IPEndPoint outside = RouterOf(from)!.Leave(source, target, Now, Random);
        After(TimeSpan.FromMilliseconds(40), () => Hosts
            .Find(host => host.Site != from.Site && RouterOf(host)?.Enter(outside, target, Now) is { } inside
                && host.Member.Endpoints.Contains(inside))
            ?.ReceiveDatagram(outside, message));

        Router? RouterOf(Host host) => target.AddressFamily == AddressFamily.InterNetwork ? host.Site.IPv4 : host.Site.IPv6;
    }

    /// <summary>A thread that works in order, and now and then waits for a processor.</summary>
    internal sealed class Worker(MeshSimulation net)
    {
        private readonly Queue<Action> _work = [];

        public void Post(Action action)
        {
            _work.Enqueue(action);
            if (_work.Count == 1)
            {
                net.After(net.Random.Next(8) == 0 ? net.MaxStall * net.Random.NextDouble() : TimeSpan.Zero, Finish);
            }
        }

        /// <summary>Holds back the work that is posted from now on. Call it when none is waiting.</summary>
        public void Pause(TimeSpan time)
        {
            _work.Enqueue(static () => { });
            net.After(time, Finish);
        }

        public void Finish()
        {
            while (_work.TryDequeue(out Action? action))
            {
                action();
            }
        }
    }
}
