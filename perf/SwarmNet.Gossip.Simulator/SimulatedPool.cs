using System.Net;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Simulator;

/// <summary>Real cores that exchange real bytes, in one thread and in virtual time. The same seed gives the same run.</summary>
internal sealed class SimulatedPool(int seed, GossipProfile profile)
{
    private readonly PriorityQueue<Action, (long Time, long Order)> _events = new();
    private readonly Dictionary<MemberAddress, SimulatedNode> _byAddress = [];
    private long _order;

    /// <summary>Who noticed what.</summary>
    public event Action<SimulatedNode, MemberEvent>? Changed;

    public Random Random { get; } = new(seed);

    public TimeSpan Now { get; private set; }

    public List<SimulatedNode> Nodes { get; } = [];

    public IEnumerable<SimulatedNode> Running => Nodes.Where(node => !node.IsStopped);

    /// <summary>The share of datagrams that are lost. A TCP exchange is that often a second late on each of its ways.</summary>
    public double Loss { get; set; }

    /// <summary>One way takes from this to three times as long.</summary>
    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Whether nothing gets from the one to the other.</summary>
    public Func<SimulatedNode, SimulatedNode, bool>? IsCut { get; set; }

    /// <summary>Sent by all, with the headers of IP, UDP and TCP.</summary>
    public long Bytes { get; set; }

    /// <summary>A pool whose members have long known each other.</summary>
    public static SimulatedPool Formed(int size, int seed, GossipProfile profile, Func<GossipOptions, GossipOptions>? configure = null)
    {
        SimulatedPool pool = new(seed, profile);
        var all = Enumerable.Range(0, size).Select(host => pool.Prepare(host, configure)).ToList();
        all.ForEach(one => all[0].Members.Set(one.Members.Self));
        all.ForEach(one => one.Members.CopyFrom(all[0].Members));
        all.ForEach(one => pool.Add(one));
        return pool;
    }

    /// <summary>A pool of one, at a new address or in the place of whoever had it.</summary>
    public SimulatedNode Start(Func<GossipOptions, GossipOptions>? configure = null, int? host = null) => Add(Prepare(host ?? Nodes.Count, configure));

    public void At(TimeSpan time, Action action) => _events.Enqueue(action, (Math.Max(time.Ticks, Now.Ticks), _order++));

    public void Run(TimeSpan time)
    {
        var end = Now + time;
        while (_events.TryPeek(out _, out var next) && next.Time <= end.Ticks)
        {
            Now = new(next.Time);
            _events.Dequeue()();
        }

        Now = end;
    }

    /// <summary>Virtual time until the condition holds, in steps of 10 ms.</summary>
    /// <exception cref="TimeoutException">Not within the limit.</exception>
    public TimeSpan RunUntil(Func<bool> condition, TimeSpan limit, string what)
    {
        var start = Now;
        while (!condition())
        {
            Run(Now - start < limit ? TimeSpan.FromMilliseconds(10) : throw new TimeoutException($"Not within {limit.TotalSeconds} s: {what} (seed {seed})"));
        }

        return Now - start;
    }

    /// <summary>Carries something to whoever is at an address, unless it is lost.</summary>
    public void Carry(SimulatedNode sender, MemberAddress target, bool isReliable, Action<SimulatedNode> arrive)
    {
        var isLost = Random.NextDouble() < Loss;
        if ((isReliable || !isLost) && _byAddress.TryGetValue(target, out var receiver) && IsCut?.Invoke(sender, receiver) != true)
        {
            var leaves = sender.BlockedUntil > Now ? sender.BlockedUntil : Now;
            At(leaves + (Latency * (1 + (2 * Random.NextDouble()))) + TimeSpan.FromSeconds(isLost ? 1 : 0), () => receiver.Deliver(arrive));
        }
    }

    private (GossipOptions Options, MemberTable Members) Prepare(int host, Func<GossipOptions, GossipOptions>? configure)
    {
        GossipOptions options = new() { Name = Random.GetHexString(12, lowercase: true), BindAddress = new([10, (byte)(host >> 16), (byte)(host >> 8), (byte)host]), Profile = profile };
        options = options with { Keyring = Keyring.Empty };
        options = configure?.Invoke(options) ?? options;
        options.Validate();
        return (options, new(options, MemberAddress.From(new IPEndPoint(options.BindAddress, options.Port))));
    }

    private SimulatedNode Add((GossipOptions Options, MemberTable Members) prepared)
    {
        SimulatedNode node = new(this, prepared.Options, prepared.Members);
        node.Core.Context.Delegates.Changed += change => Changed?.Invoke(node, change);
        Nodes.Add(_byAddress[node.Self.Address] = node);
        return node;
    }
}
