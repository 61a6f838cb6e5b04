using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Keeps apart the flows that one client address and port has through several entry hosts, which are the same flow to the server.
/// Each entry host is a connection tracking zone of the original direction only, so such flows collide in their replies, and the kernel
/// gives the later one another source port (net/netfilter/nf_nat_core.c, get_unique_tuple). Other flows keep theirs. Pure.
/// </summary>
internal static class CollisionRules
{
    // The zone has 16 bits: the end of the entry host's address, which is the end of its Ethernet source address.
    private const int ZoneOffset = 10;

    /// <summary>The settings of the namespace that these rules need, with their values.</summary>
    public static IReadOnlyList<(string Name, string Value)> Settings { get; } =
    [
        // A segment outside the window would not be translated, and its connection would be reset.
        ("net.netfilter.nf_conntrack_tcp_be_liberal", "1"),

        // Older kernels keep the socket that they found before the port was changed (nf_nat_inet_port_was_mangled).
        .. Environment.OSVersion.Version < new Version(6, 12) ? [("net.ipv4.ip_early_demux", "0")] : Array.Empty<(string, string)>(),
    ];

    public static void Define(NfTablesBatch batch, NfTable table, ReturnPathOptions options)
    {
        // The second chain needs no rule: it only turns translation on.
        batch.AddBaseChain(table, "entry_zone", NfChainType.Filter, NfHook.Prerouting, NfPriority.Raw)
            .AddBaseChain(table, "collisions", NfChainType.Nat, NfHook.Input, NfPriority.SourceNat);
        batch.AddRule(table, "entry_zone").FromIngress(options).FromHost()
            .Payload(NfPayloadBase.LinkLayer, ZoneOffset, 2, NfRegister.R0)
            .SetConntrack(NfCtKey.Zone, NfRegister.R0, NfCtDirection.Original).End();
    }

    /// <summary>Begins a rule for the UDP requests of clients, with the source port that the server sees and answers to.</summary>
    public static NfRule AddTranslatedRequests(NfTablesBatch batch, NfTable table, ReturnPathOptions options) =>
        batch.AddBaseChain(table, "input", NfChainType.Filter, NfHook.Input, NfPriority.SourceNat + 1)
            .AddRule(table, "input").Udp.FromIngress(options).FromHost().ConntrackDirection(NfCtDirection.Original);
}
