using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Clears "don't fragment" (RFC 791 §3.1) in datagrams to published UDP ports of the ingress overlay. One that has reached the host may be
/// too large for the overlay: it is fragmented then, where it would be lost for an ICMP error that may never reach the client. The table is
/// there only while such a port is. It uses the links' ingress hook, because recent kernels let no later hook write that field
/// (net/netfilter/nft_payload.c, nft_nh_write_ok_ip4). Not thread-safe.
/// </summary>
internal sealed class DatagramFragmenting(NfTablesSocket netfilter, Rtnetlink links)
{
    private const string Ports = "ports";
    private const string Addresses = "addresses";
    private const string Chain = "datagram";

    private static readonly NfTable _table = new(NfFamily.NetDev, IngressLinkRules.TableName);

    private ushort[]? _ports;
    private NfTableSnapshot? _made;

    public void SetPorts(IngressTargets targets)
    {
        ushort[] ports =
            [.. targets.Ports.Where(static port => port >> 16 == (uint)ProtocolType.Udp).Select(static port => (ushort)port).Order()];
        if (_ports?.SequenceEqual(ports) != true)
        {
            _ports = ports;
            Repair(inspectOnly: false);
        }
    }

    /// <summary>That the host has other links or addresses than before is no repair.</summary>
    public List<Repair> Repair(bool inspectOnly)
    {
        NfTablesBatch batch = Define();
        var table = new ManagedNfTable(netfilter, _table, () => batch) { Title = $"table netdev {_table.Name}" };
        NfTableSnapshot wanted = table.Wanted();
        bool isAsBefore = _made?.DifferencesFrom(wanted).Count == 0;
        try
        {
            List<Repair> repairs = table.Repair(inspectOnly);
            _made = inspectOnly ? _made : wanted;
            return isAsBefore ? repairs : [];
        }
        catch (NetlinkException e) when (e.Errno == Errno.ENOENT || KernelSupport.IsUnsupported(e.Errno))
        {
            // A link has gone since it was listed, or the kernel has no such hook. Clients depend on ICMP until the next pass.
            _made = null;
            return [];
        }
    }

    private NfTablesBatch Define()
    {
        var batch = new NfTablesBatch();
        if (_ports is not { Length: > 0 })
        {
            return batch.AddTable(_table).DeleteTable(_table);
        }

        List<AddressEntry> addresses =
            [.. links.GetAddresses().Where(static entry => entry is { Scope: 0, Address.AddressFamily: AddressFamily.InterNetwork })];
        batch.ReplaceTable(_table)
            .AddSet(_table, new NfSet { Name = Ports, Key = NfType.InetService })
            .AddSet(_table, new NfSet { Name = Addresses, Key = NfType.Ipv4Address })
            .AddChain(_table, Chain);
        NfElements elements = batch.AddElements(_table, Ports);
        foreach (ushort port in _ports)
        {
            elements.Key([(byte)(port >> 8), (byte)port]);
        }

        elements = elements.End().AddElements(_table, Addresses);
        foreach (byte[] address in addresses.Select(static entry => entry.Address).Distinct()
            .Select(static address => address.GetAddressBytes()))
        {
            elements.Key(address);
        }

        elements.End().AddRule(_table, Chain).Ipv4Destination(R0).InSet(Addresses, R0)
            .Immediate(R0, [0, 0]).SetPayload(R0, NfPayloadBase.Network, 6, 2, NfChecksum.Ipv4).End();
        foreach (LinkEntry link in addresses.Select(static entry => entry.Link).Distinct().Order()
            .Select(index => links.FindLink(index)).OfType<LinkEntry>())
        {
            // The field has nothing but the flag: the packet is a whole datagram.
            string chain = $"link{link.Index}";
            batch.AddBaseChain(
                _table, new NfBaseChain { Name = chain, Type = NfChainType.Filter, Hook = NfHook.Ingress, Devices = [link.Name] })
                .AddRule(_table, chain).Ipv4.Payload(NfPayloadBase.Network, 6, 2, R0).Equal(R0, [0x40, 0]).Udp.DestinationPortIn(Ports)
                .Goto(Chain);
        }

        return batch;
    }
}
