using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Numerics;
using static SwarmNet.Overlay.Policy.PolicyMaps;

namespace SwarmNet.Overlay.Policy;

/// <summary>The entries of the kernel's tables for a set of workloads. Pure.</summary>
internal sealed class CompiledRules
{
    /// <exception cref="ArgumentException">Two workloads have one name, a range of ports is impossible, or the tables are too small.</exception>
    public CompiledRules(IEnumerable<Workload> workloads)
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

        if (Rules.Count > MaxRules / 2 || Math.Max(Prefixes.Count, Subjects.Count) > MaxEntries / 2)
        {
            // The other half is for the entries that these replace.
            throw new ArgumentException(
                $"The policy takes {Rules.Count} entries for rules, {Prefixes.Count} for prefixes and {Subjects.Count} for workloads. "
                + $"There is room for {MaxRules / 2}, {MaxEntries / 2} and {MaxEntries / 2}.", nameof(workloads));
        }
    }

    public Dictionary<long, Workload> Workloads { get; } = [];

    public Dictionary<long, Subject> Subjects { get; } = [];

    public Dictionary<RuleKey, long> Rules { get; } = [];

    public Dictionary<PrefixKey, long> Prefixes { get; } = [];

    private static ushort Flag(bool value) => value ? (ushort)1 : (ushort)0;

    private void Add(long id, Workload workload)
    {
        Subjects[id] = new(
            IdOf(workload.Group), Flag(workload.Accept is not null), Flag(workload.Egress is not null), Flag(workload.IsAudit),
            (ushort)workload.IngressIsolation);
        foreach (AcceptRule rule in workload.Accept ?? [])
        {
            Allow(id, rule.From is null ? Anyone : IdOf(rule.From), rule.Ports);
        }

        foreach (PolicyPorts ports in workload.Published)
        {
            Allow(id, Outside, ports);
        }

        // A lookup finds only the longest prefix, so that one also gets the ports of those around it.
        foreach (IPNetwork prefix in workload.Egress?.Select(static rule => rule.To).Distinct() ?? [])
        {
            bool isIPv6 = prefix.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6;
            int bits = PrefixKey.AllAddresses + (isIPv6 ? 0 : 96) + prefix.PrefixLength;
            long peer = Prefixes[new(bits, Flag(isIPv6), id, Address.Of(prefix.BaseAddress))] = IdOf($"\0{prefix}");
            foreach (EgressRule rule in workload.Egress!)
            {
                if (rule.To.PrefixLength <= prefix.PrefixLength && rule.To.BaseAddress.AddressFamily == prefix.BaseAddress.AddressFamily
                    && rule.To.Contains(prefix.BaseAddress))
                {
                    Allow(id, peer, rule.Ports);
                }
            }
        }
    }

    /// <summary>Splits a range into aligned blocks, each of which is a prefix of the port's bits.</summary>
    private void Allow(long workload, long peer, PolicyPorts ports)
    {
        if (ports == default)
        {
            Rules[new(RuleKey.AllTraffic, workload, peer, 0, 0)] = 0;
            return;
        }

        if (ports.Protocol is not (6 or 17 or 132) || ports.First > ports.Last)
        {
            throw new ArgumentException($"{ports} is no range of TCP, UDP or SCTP ports.", nameof(ports));
        }

        for (int port = ports.First, bits; port <= ports.Last; port += 1 << bits)
        {
            bits = Math.Min(BitOperations.TrailingZeroCount(port), BitOperations.Log2((uint)(ports.Last - port + 1)));
            Rules[new(RuleKey.OnePort - bits, workload, peer, ports.Protocol, BinaryPrimitives.ReverseEndianness((ushort)port))] = 0;
        }
    }
}
