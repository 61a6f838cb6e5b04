using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using static SwarmNet.Overlay.Policy.PolicyMaps;

namespace SwarmNet.Overlay.Policy;

/// <summary>The entries of the kernel's tables for a set of workloads. Pure.</summary>
internal sealed class CompiledRules
{
    // The tables of prefixes and workloads are smaller by this factor. With their entries weighted so, one sum bounds all three.
    private const int Weight = MaxRules / MaxEntries;

    /// <exception cref="ArgumentException">Two workloads have one name, a range of ports is impossible, or the tables are too small.</exception>
    public CompiledRules(IEnumerable<Workload> workloads, IReadOnlyDictionary<string, IReadOnlyList<AcceptRule>> networks)
    {
        foreach (Workload workload in workloads)
        {
            long id = IdOf(workload.Name);
            if (!Workloads.TryAdd(id, workload))
            {
                throw new ArgumentException($"Two workloads have the name {workload.Name}.", nameof(workloads));
            }

            Add(id, workload);
        }

        foreach ((string network, IReadOnlyList<AcceptRule> rules) in networks)
        {
            Networks[IdOf(network)] = new Workload(network) { Accept = rules };
            Allow(CompanionOf(IdOf(network)), ClientsOf(Networks[IdOf(network)]));
        }

        if (Rules.Count > MaxRules / 2 || Math.Max(Prefixes.Count, Subjects.Count) > MaxEntries / 2)
        {
            // The other half is for the entries that these replace.
            throw new ArgumentException(
                $"The policy takes {Rules.Count} entries for rules, {Prefixes.Count} for prefixes and {Subjects.Count} for workloads. "
                + $"There is room for {MaxRules / 2}, {MaxEntries / 2} and {MaxEntries / 2}.", nameof(workloads));
        }
    }

    public Dictionary<long, Workload> Workloads { get; } = [];

    /// <summary>The clients that all members of a network accept, by the network's identity.</summary>
    public Dictionary<long, Workload> Networks { get; } = [];

    public Dictionary<long, Subject> Subjects { get; } = [];

    public Dictionary<RuleKey, long> Rules { get; } = [];

    public Dictionary<PrefixKey, long> Prefixes { get; } = [];

    /// <summary>See <see cref="Workload.CountEntries"/>. It makes none of the entries.</summary>
    public static int Count(Workload workload) => Weight + ClientsOf(workload).Sum(static client => client.Ports.Blocks().Count())
        + Count(workload.Egress) + (workload.EgressLimit is null ? 0 : Weight + Count(workload.EgressLimit));

    private static int Count(IReadOnlyList<EgressRule>? rules)
    {
        List<PortSet> sets = [.. DestinationsOf(rules).Select(static destination => destination.Ports)];
        return (Weight * sets.Count) + sets.DistinctBy(static set => set.Id).Sum(static set => set.Blocks().Count());
    }

    private static ushort Flag(bool value) => value ? (ushort)1 : (ushort)0;

    private static IEnumerable<(long Peer, PortSet Ports)> ClientsOf(Workload workload) => (workload.Accept ?? [])
        .GroupBy(static rule => rule.From, static rule => rule.Ports)
        .Select(static client => (client.Key is null ? Anyone : IdOf(client.Key), new PortSet(client)))
        .Append((Outside, new PortSet(workload.Published)));

    /// <summary>A lookup finds only the longest prefix, so each prefix gets the ports of all rules that cover it.</summary>
    private static IEnumerable<(IPNetwork Prefix, PortSet Ports)> DestinationsOf(IReadOnlyList<EgressRule>? rules) =>
        from prefix in (rules ?? []).SelectMany(static rule => (rule.Except ?? []).Prepend(rule.To)).Distinct()
        select (prefix, new PortSet(rules!.Where(rule => rule.Covers(prefix)).Select(static rule => rule.Ports)));

    private void Add(long id, Workload workload)
    {
        Subjects[id] = new(
            IdOf(workload.Group), Flag(workload.Accept is not null), Flag(workload.Egress is not null), Flag(workload.IsAudit),
            (ushort)workload.IngressIsolation);
        Allow(id, ClientsOf(workload));
        AllowEgress(id, workload.Egress);
        if (workload.EgressLimit is not null)
        {
            Subjects[CompanionOf(id)] = new(Unknown, HasAccept: 0, HasEgress: 1, IsAudit: 0, IngressIsolation: 0);
            AllowEgress(CompanionOf(id), workload.EgressLimit);
        }
    }

    /// <summary>A prefix leads to the identity of its set of ports. So prefixes share entries, and each changes in one step.</summary>
    private void AllowEgress(long id, IReadOnlyList<EgressRule>? rules)
    {
        Dictionary<long, PortSet> sets = [];
        foreach ((IPNetwork prefix, PortSet ports) in DestinationsOf(rules))
        {
            bool isIPv6 = prefix.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6;
            int bits = PrefixKey.AllAddresses + (isIPv6 ? 0 : 96) + prefix.PrefixLength;
            Prefixes[new(bits, Flag(isIPv6), id, Address.Of(prefix.BaseAddress))] = ports.Id;
            sets[ports.Id] = ports;
        }

        Allow(id, sets.Select(static set => (set.Key, set.Value)));
    }

    private void Allow(long id, IEnumerable<(long Peer, PortSet Ports)> peers)
    {
        foreach ((long peer, PortSet ports) in peers)
        {
            foreach ((byte protocol, ushort first, int bits) in ports.Blocks())
            {
                int length = protocol == 0 ? RuleKey.AllTraffic : RuleKey.OnePort - bits;
                Rules[new(length, id, peer, protocol, BinaryPrimitives.ReverseEndianness(first))] = 0;
            }
        }
    }
}
