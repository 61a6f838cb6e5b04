using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Bpf;

namespace SwarmNet.Overlay.Policy;

/// <summary>The pinned tables of a <see cref="NetworkPolicy"/>. Their keys and values are the structs below.</summary>
internal sealed class PolicyMaps : IDisposable
{
    /// <summary>Identities that no name has: an unknown endpoint, a host or what lies behind it, and a rule's wildcard.</summary>
    public const long Unknown = 0, Outside = 1, Anyone = 2;

    public const int MaxPorts = 16_384, MaxEntries = 1 << 18, MaxRules = 1 << 20;
    public const int MaxConnections = 131_072, MaxOtherFlows = 32_768, MaxDenials = 4096;
    public const int RecentFlowBits = 10;

    /// <summary>After how many nanoseconds of silence an entry of <see cref="OtherFlows"/> no longer counts.</summary>
    public const long IdleTimeout = 180_000_000_000;

    private readonly List<BpfObject> _owned = [];
    private readonly string _folder;

    public PolicyMaps(string folder)
    {
        BpfFileSystem.Mount(_folder = folder);
        try
        {
            Ports = new(Open<PortKey, Port>(BpfMapType.Hash, MaxPorts, "policy_ports"));
            Peers = new(Open<PeerKey, long>(BpfMapType.Hash, MaxEntries, "policy_peers"));
            Networks = new(Open<long, long>(BpfMapType.Hash, MaxPorts, "policy_networks"));
            Subjects = new(Open<long, Subject>(BpfMapType.Hash, MaxEntries, "policy_subjects"));
            Rules = new(Open<RuleKey, long>(BpfMapType.LpmTrie, MaxRules, "policy_rules"));
            Prefixes = new(Open<PrefixKey, long>(BpfMapType.LpmTrie, MaxEntries, "policy_prefixes"));
            Connections = Open<FlowKey, Flow>(BpfMapType.LruHash, MaxConnections, "policy_tcp");
            OtherFlows = Open<FlowKey, Flow>(BpfMapType.LruHash, MaxOtherFlows, "policy_flows");
            Denials = Open<DenialKey, long>(BpfMapType.LruHash, MaxDenials, "policy_denials");
            _owned.Add(RecentFlows = BpfProcessorArray.Create(1 << RecentFlowBits, Unsafe.SizeOf<RecentFlow>(), "policy_recent"));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The guarded ports.</summary>
    public MirroredMap<PortKey, Port> Ports { get; }

    /// <summary>The identity of each address.</summary>
    public MirroredMap<PeerKey, long> Peers { get; }

    /// <summary>The <see cref="PolicyMode"/> of each isolated network.</summary>
    public MirroredMap<long, long> Networks { get; }

    /// <summary>The workloads, by identity.</summary>
    public MirroredMap<long, Subject> Subjects { get; }

    /// <summary>What is allowed. The values mean nothing.</summary>
    public MirroredMap<RuleKey, long> Rules { get; }

    /// <summary>Leads from each egress prefix of a workload to the identity by which <see cref="Rules"/> has its ports.</summary>
    public MirroredMap<PrefixKey, long> Prefixes { get; }

    /// <summary>Open TCP connections. They never expire, and closed ones do not evict them.</summary>
    public BpfMap<FlowKey, Flow> Connections { get; }

    /// <summary>Closed TCP connections and all other protocols.</summary>
    public BpfMap<FlowKey, Flow> OtherFlows { get; }

    public BpfMap<DenialKey, long> Denials { get; }

    /// <summary>A direct-mapped cache of allowed TCP connections over IPv4. It is not pinned, because it may start empty.</summary>
    public BpfProcessorArray RecentFlows { get; }

    /// <summary>A name's identity is its hash, so it is the same after a restart and nothing has to allocate it.</summary>
    public static long IdOf(string? name) =>
        name is null ? Unknown : BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(name))) | 4;

    /// <summary>The identity under which a workload's egress limit, or a network's list of clients, is kept. No name has it.</summary>
    public static long CompanionOf(long id) => ~id;

    /// <summary>The guarded ports of an address: one, and perhaps those that it has replaced.</summary>
    public IEnumerable<PortKey> PortsOf(PolicyScope scope, IPAddress address)
    {
        Address wanted = Address.Of(address);
        return from port in Ports.Entries where port.Key.Namespace == scope.Namespace && port.Value.IPv4 == wanted select port.Key;
    }

    public void Dispose() => _owned.ForEach(static map => map.Dispose());

    private BpfMap<TKey, TValue> Open<TKey, TValue>(BpfMapType type, int capacity, string name)
        where TKey : unmanaged
        where TValue : unmanaged
    {
        string path = Path.Combine(_folder, name);
        BpfMap<TKey, TValue>? found = BpfMap.Find<TKey, TValue>(path);
        BpfMap<TKey, TValue> map = found ?? BpfMap.Create<TKey, TValue>(type, capacity, name);
        _owned.Add(map);
        if (found is null)
        {
            map.Pin(path);
        }

        return map;
    }

    /// <summary>The 16 bytes of an IPv6 address, or of an IPv4-mapped one.</summary>
    internal readonly record struct Address(ulong Head, ulong Tail)
    {
        public static Address Of(IPAddress address)
        {
            byte[] bytes = address.MapToIPv6().GetAddressBytes();
            return new(BitConverter.ToUInt64(bytes), BitConverter.ToUInt64(bytes, 8));
        }

        public static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

        public IPAddress ToIPAddress() => Unmapped(new([.. BitConverter.GetBytes(Head), .. BitConverter.GetBytes(Tail)]));
    }

    /// <param name="Namespace">The low half of its namespace's cookie. With it, a link's index is never used twice.</param>
    /// <param name="Link">Its index.</param>
    internal readonly record struct PortKey(uint Namespace, int Link);

    /// <summary>An endpoint's identity and the addresses that it may send from. An address that it lacks repeats the first.</summary>
    internal readonly record struct Port(long Workload, Address IPv4, Address IPv6, Address Mesh, long IsAudit);

    internal readonly record struct PeerKey(long Network, Address Address);

    internal readonly record struct Subject(long Group, ushort HasAccept, ushort HasEgress, ushort IsAudit, ushort IngressIsolation);

    /// <summary>A key of a trie. <paramref name="Peer"/> is a client or an egress prefix; the port is in network byte order.</summary>
    internal readonly record struct RuleKey(long Bits, long Workload, long Peer, ushort Protocol, ushort Port, uint Padding = 0)
    {
        /// <summary>The prefix length that covers the upper half of <see cref="Bits"/> and both identities.</summary>
        public const int AllTraffic = 160;

        public const int OnePort = AllTraffic + 32;
    }

    /// <summary>A key of a trie.</summary>
    internal readonly record struct PrefixKey(int Bits, int IsIPv6, long Workload, Address Address)
    {
        /// <summary>The prefix length without the address.</summary>
        public const int AllAddresses = 96;
    }

    /// <summary>
    /// A flow as one port sees it; ports are in host byte order. On an ingress network <paramref name="Peer"/> is the low half of the
    /// remote end's identity, since a client of the mesh may have an endpoint's address. Elsewhere it is 0.
    /// </summary>
    internal readonly record struct FlowKey(
        PortKey Port, Address Local, Address Remote, ushort LocalPort, ushort RemotePort, uint Protocol, uint Peer, uint Padding = 0);

    /// <param name="LeaseEnd">When it is decided again: CLOCK_MONOTONIC, in nanoseconds.</param>
    /// <param name="IsOutbound">The endpoint is its client.</param>
    /// <param name="IsCertain">Its first packet was seen, so <paramref name="IsOutbound"/> is no guess.</param>
    /// <param name="Verdict">The last <see cref="PolicyMode"/>.</param>
    /// <param name="Closed">Which FIN and RST segments were seen.</param>
    internal readonly record struct Flow(long LeaseEnd, ushort IsOutbound, ushort IsCertain, ushort Verdict = 0, ushort Closed = 0);

    /// <summary>An entry of <see cref="RecentFlows"/>. Only programs know it.</summary>
    /// <param name="Port">The bytes of a <see cref="PortKey"/>.</param>
    /// <param name="Addresses">The local one, and then the remote one.</param>
    /// <param name="PortsAndPeer">Both TCP ports, and on an ingress network the end of the peer's MAC address.</param>
    /// <param name="LeaseEnd">That of its flow.</param>
    internal readonly record struct RecentFlow(ulong Port, ulong Addresses, ulong PortsAndPeer, long LeaseEnd);

    internal readonly record struct DenialKey(long Client, long Server, Address Address, ushort Protocol, ushort Port, uint Verdict);
}
