using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// Keeps a host's containers from sending or receiving what other hosts take for that host's own tunnel, gossip or ESP traffic. A
/// <see cref="TunnelGuard"/> and most firewalls trust a source address, and address translation gives containers their host's.
/// </summary>
/// <remarks>The rules outlive this object and its process. Not thread-safe.</remarks>
public sealed class HostTrafficGuard : IDisposable
{
    /// <summary>Name of the tables (families ip and ip6, in the host's namespace). Only these are ever touched.</summary>
    public const string TableName = "swarmnet_host_traffic";

    private readonly NfTablesSocket _socket;
    private readonly HostTrafficRules _rules;

    private HostTrafficGuard(NfTablesSocket socket, HostTrafficRules rules) => (_socket, _rules) = (socket, rules);

    /// <summary>Puts the rules in force, in place of those of an earlier process.</summary>
    /// <param name="host">The host's namespace; null = the one of this process.</param>
    /// <param name="localVtep">This host's tunnel end. The link that has it leads to other hosts, whatever its name.</param>
    /// <param name="tunnelPort">UDP port of the tunnels.</param>
    /// <param name="gossipPort">TCP and UDP port of the gossip.</param>
    /// <param name="ingressInterface">The host's interface on the ingress overlay; it need not exist.</param>
    /// <exception cref="NetlinkException">The kernel refuses the rules.</exception>
    public static HostTrafficGuard Open(
        NetworkNamespace? host, IPAddress localVtep, ushort tunnelPort, ushort gossipPort, string ingressInterface)
    {
        using var links = Rtnetlink.Open(host);
        var uplinks = links.GetAddresses().Where(entry => entry.Address.Equals(localVtep)).Select(static entry => entry.Link).ToHashSet();

        // Docker names a bridge br- and twelve digits of its network's ID. Others, such as br-ex, are the host's own.
        List<string> own =
        [
            .. from link in links.GetLinks()
               where uplinks.Contains(link.Index)
                   || (link.Name is ['b', 'r', '-', .. var id] && !(id.Length == 12 && id.All(char.IsAsciiHexDigitLower)))
               orderby link.Index
               select link.Name,
        ];
        var guard = new HostTrafficGuard(NfTablesSocket.Open(host), new HostTrafficRules(tunnelPort, gossipPort, ingressInterface, own));
        try
        {
            guard.Repair();
            return guard;
        }
        catch
        {
            guard.Dispose();
            throw;
        }
    }

    /// <summary>Removes the tables, whichever process made them. Absence is not an error.</summary>
    /// <param name="host">The host's namespace; null = the one of this process.</param>
    public static void Delete(NetworkNamespace? host)
    {
        using var socket = NfTablesSocket.Open(host);
        foreach (NfFamily family in (NfFamily[])[NfFamily.Ip, NfFamily.Ip6])
        {
            new ManagedNfTable(socket, new NfTable(family, TableName), static () => new NfTablesBatch()).Delete();
        }
    }

    /// <summary>Compares the kernel's tables with what is wanted, and puts right what differs.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        List<Repair> repairs = Managed(NfFamily.Ip).Repair(inspectOnly);
        try
        {
            repairs.AddRange(Managed(NfFamily.Ip6).Repair(inspectOnly));
        }
        catch (NetlinkException e) when (KernelSupport.IsUnsupported(e.Errno) && !Socket.OSSupportsIPv6)
        {
            // A kernel without IPv6 has nothing to guard there.
        }

        if (repairs.Count > 0 && !inspectOnly)
        {
            // A flow from before the rules would go on diverting other hosts' packets to its container.
            _socket.Conntrack.DeleteFlows(_socket.Conntrack.GetFlows(new ConntrackFilter { StatusSet = ConntrackStatus.SourceNat })
                .Where(_rules.Diverts));
        }

        return repairs;
    }

    /// <summary>Closes the socket; the rules stay in force.</summary>
    public void Dispose() => _socket.Dispose();

    private ManagedNfTable Managed(NfFamily family)
    {
        var table = new NfTable(family, TableName);
        return new ManagedNfTable(_socket, table, () => _rules.Define(table));
    }
}
