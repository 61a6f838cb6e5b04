using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// Lets an endpoint that forwards packets, such as a VPN server, bring its clients onto an overlay network. Their packets get the
/// endpoint's address as their source, because its neighbours have no route back to theirs. Not thread-safe.
/// </summary>
public sealed class ForwardingMasquerade : IDisposable
{
    private const string Chain = "postrouting";

    private static readonly NfTable _name = new(NfFamily.Inet, "swarmnet_forwarding");
    private static readonly IPNetwork _linkLocal = IPNetwork.Parse("fe80::/10");

    private readonly NfTablesSocket _socket;
    private readonly ManagedNfTable _table;

    private ForwardingMasquerade(NetworkNamespace ns, NfTablesBatch wanted)
    {
        _socket = NfTablesSocket.Open(ns);
        _table = new ManagedNfTable(_socket, _name, () => wanted);
    }

    /// <summary>Writes the rules, in place of any earlier ones. They go with the namespace.</summary>
    /// <param name="ns">The endpoint's namespace.</param>
    /// <param name="subnets">Its interfaces on overlay networks, once for each of their subnets.</param>
    /// <returns>The handle that repairs the rules.</returns>
    /// <exception cref="Netlink.NetlinkException">The kernel lacks NAT for nf_tables.</exception>
    public static ForwardingMasquerade Open(NetworkNamespace ns, IEnumerable<(string InterfaceName, IPNetwork Subnet)> subnets)
    {
        // The endpoint's own rules come first.
        NfTablesBatch wanted = new NfTablesBatch().ReplaceTable(_name)
            .AddBaseChain(_name, Chain, NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat + 10);
        foreach ((string name, IPNetwork subnet) in subnets)
        {
            NfRule foreign = wanted.AddRule(_name, Chain).OutInterface(name).Not.SourceIn(subnet);
            bool isIPv6 = subnet.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6;
            (isIPv6 ? foreign.Not.SourceIn(_linkLocal) : foreign).Masquerade();
        }

        var masquerade = new ForwardingMasquerade(ns, wanted);
        try
        {
            masquerade._table.Write();
            return masquerade;
        }
        catch
        {
            masquerade.Dispose();
            throw;
        }
    }

    /// <summary>Compares the kernel with the rules, and restores what somebody else has changed.</summary>
    /// <param name="inspectOnly">Changes nothing.</param>
    /// <returns>What was different.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => _table.Repair(inspectOnly);

    /// <summary>Closes its socket. The rules stay.</summary>
    public void Dispose() => _socket.Dispose();
}
