using SwarmNet.Floating.Core;

namespace SwarmNet.Floating.Tests;

/// <summary>A host with an election, and a kernel that keeps the address until its lease ends.</summary>
internal sealed class SimHost(ulong id)
{
    public ulong Id => id;

    public Election? Election { get; set; }

    public Fitness Fitness { get; set; } = Fitness.Willing;

    public bool IsFrozen { get; set; }

    /// <summary>Hosts hear each other only on the same side.</summary>
    public int Side { get; set; }

    public TimeSpan LeaseUntil { get; set; }

    public List<(TimeSpan At, Heartbeat Heartbeat)> Inbox { get; } = [];

    public int Claims { get; set; }
}

/// <summary>Hosts on one link in virtual time. Each side of it has a router that remembers the last announcement.</summary>
internal sealed class SimLan
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    // How late a kernel may remove an address. With two addresses, 1060 ms were measured.
    private const int ExpiryDelayMs = 1100;

    private readonly bool _probes;

    public SimLan(int seed, int hosts, bool probes = true, int namesakes = 0)
    {
        (Random, _probes) = (new Random(seed), probes);
        Hosts = [.. Enumerable.Range(0, hosts).Select(number => new SimHost(number < namesakes ? 1UL << 62 : (ulong)Random.NextInt64()))];
        Hosts.ForEach(Start);
    }

    public Random Random { get; }

    public List<SimHost> Hosts { get; }

    public TimeSpan Now { get; private set; } = TimeSpan.FromSeconds(1);

    public double Loss { get; set; }

    /// <summary>A firewall drops all heartbeats.</summary>
    public bool IsDeaf { get; set; }

    /// <summary>Where a cloud sends the traffic: to the host that has claimed last, on either side.</summary>
    public SimHost? Provider { get; set; }

    public bool HasStranger { get; set; }

    public SimHost?[] Routers { get; } = new SimHost?[2];

    public List<SimHost> Holders => Hosts.FindAll(host => host.LeaseUntil > Now);

    public void Start(SimHost host)
    {
        host.Inbox.Clear();
        (host.Election, host.IsFrozen) = (new Election(host.Id, (uint)Random.Next(), host.LeaseUntil > Now, _probes, Now), false);
    }

    public void Suspend(SimHost host, TimeSpan lease)
    {
        Step(host);
        if (host.Election!.Holds)
        {
            host.LeaseUntil = Now + lease;
        }

        var farewell = host.Election.Farewell(lease);
        Enumerable.Range(0, 3).ToList().ForEach(_ => Send(host, farewell));
        host.Election = null;
    }

    public void Run(double seconds, Action? check = null)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end; Now += Tick)
        {
            foreach (var host in Hosts.Where(host => host is { Election: not null, IsFrozen: false }))
            {
                var arrived = host.Inbox.FindAll(packet => packet.At <= Now);
                host.Inbox.RemoveAll(packet => packet.At <= Now);
                arrived.ForEach(packet => host.Election!.Hear(packet.Heartbeat, Now));
                if (arrived.Count > 0 || host.Election!.Due <= Now)
                {
                    Step(host);
                }
            }

            check?.Invoke();
        }
    }

    private void Step(SimHost host)
    {
        var duties = host.Election!.Step(host.Fitness, Now);
        if (duties.HasFlag(Duties.Drop))
        {
            host.LeaseUntil = default;
        }

        if (duties.HasFlag(Duties.Probe) && (HasStranger || Holders.Exists(other => other != host && other.Side == host.Side)))
        {
            host.Election.Answered(Now);
        }

        if (duties.HasFlag(Duties.Renew))
        {
            host.LeaseUntil = Now + Election.Lease + TimeSpan.FromMilliseconds(Random.Next(ExpiryDelayMs));
        }

        if (duties.HasFlag(Duties.Claim))
        {
            (host.Election.IsReady, host.Claims) = (true, host.Claims + 1);
            Provider = host;
        }

        if (duties.HasFlag(Duties.Announce))
        {
            Routers[host.Side] = host;
        }

        if (duties.HasFlag(Duties.Send))
        {
            Send(host, host.Election.Said);
        }
    }

    private void Send(SimHost from, Heartbeat heartbeat) => Hosts
        .FindAll(to => to != from && to.Side == from.Side && !IsDeaf && Random.NextDouble() >= Loss)
        .ForEach(to => to.Inbox.Add((Now + TimeSpan.FromMilliseconds(Random.Next(30)), heartbeat)));
}
