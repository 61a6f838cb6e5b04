using System.Net;
using System.Text;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// Keeps the endpoints behind a network's bridges from taking each other's place. Frames with another Ethernet address than the endpoint's own are dropped, and
/// so is what says that another one's IP address is here: ARP (RFC 826) and neighbour discovery (RFC 4861). Source addresses of IP packets are not looked at.
/// </summary>
internal sealed class SenderGuard : IDisposable
{
    private const string Macs = "macs";
    private const string Addresses = "addresses";
    private const string Addresses6 = "addresses6";
    private const string Chain = "prerouting";
    private const int NameLength = 16; // IFNAMSIZ
    private const int Priority = -200; // NF_BR_PRI_FILTER_BRIDGED
    private const byte Icmp6 = 58;
    private const byte Solicitation = 135;
    private const byte Advertisement = 136;

    private static readonly NfTable _table = new(NfFamily.Bridge, "swarmnet_senders");

    private readonly GuardTable _guard;

    private SenderGuard(NetworkNamespace network)
    {
        _guard = new GuardTable(network, _table, NameLength, Define);
    }

    /// <summary>Opens it in a network's namespace; null when this kernel filters no bridged frames.</summary>
    public static SenderGuard? TryOpen(NetworkNamespace network)
    {
        var guard = new SenderGuard(network);
        try
        {
            guard._guard.Has(Key(""));
            return guard;
        }
        catch (NetlinkException e) when (KernelSupport.IsUnsupported(e.Errno))
        {
            guard.Dispose();
            return null;
        }
    }

    public bool Has(string port) => _guard.Has(Key(port));

    /// <summary>What the endpoint behind a port is; before the port is up.</summary>
    public void Set(string port, MacAddress mac, IPAddress address, IPAddress? address6)
    {
        byte[] name = Key(port);
        byte[] ether = new byte[NfType.Pad(MacAddress.Length)];
        mac.WriteTo(ether);
        List<(string, byte[])> elements = [(Macs, [.. name, .. ether]), (Addresses, [.. name, .. address.GetAddressBytes()])];
        if (address6 is not null)
        {
            elements.Add((Addresses6, [.. name, .. address6.GetAddressBytes()]));
        }

        _guard.Set(name, elements);
    }

    public void Remove(string port) => _guard.Remove(Key(port));

    public IReadOnlyList<Repair> Repair(bool inspectOnly) => _guard.Repair(inspectOnly);

    public void Dispose() => _guard.Dispose();

    private static byte[] Key(string port)
    {
        byte[] key = new byte[NameLength];
        Encoding.ASCII.GetBytes(port, key);
        return key;
    }

    private static void Define(NfTablesBatch batch)
    {
        foreach ((string set, NfType type) in (ReadOnlySpan<(string, NfType)>)[(Macs, NfType.EtherAddress), (Addresses, NfType.Ipv4Address), (Addresses6, NfType.Ipv6Address)])
        {
            batch.AddSet(_table, new NfSet { Name = set, Key = NfType.Concat(NfType.InterfaceName, type) });
        }

        batch.AddBaseChain(_table, Chain, NfChainType.Filter, NfHook.Prerouting, Priority);
        Unless(FromEndpoint(), NfPayloadBase.LinkLayer, 6, MacAddress.Length, Macs);

        // An ARP probe has no sender (RFC 5227 §2.1.1); nobody remembers it.
        Unless(
            FromEndpoint().Meta(NfMetaKey.Protocol, NfRegister.R0).Equal(NfRegister.R0, [0x08, 0x06])
                .Payload(NfPayloadBase.Network, 14, 4, NfRegister.R0).Compare(NfRegister.R0, NfCompare.NotEqual, [0, 0, 0, 0]),
            NfPayloadBase.Network, 14, 4, Addresses);
        Unless(Neighbour(Solicitation, NfPayloadBase.Network, 8), NfPayloadBase.Network, 8, 16, Addresses6);
        Unless(Neighbour(Advertisement, NfPayloadBase.Transport, 8), NfPayloadBase.Transport, 8, 16, Addresses6);

        NfRule FromEndpoint() => batch.AddRule(_table, Chain).Meta(NfMetaKey.InInterfaceGroup, NfRegister.R0)
            .Equal(NfRegister.R0, BitConverter.GetBytes(NetworkPlanner.EndpointGroup));

        // Link-local addresses are the endpoints' own matter; the unspecified one is a probe's.
        NfRule Neighbour(byte type, NfPayloadBase header, int offset) => FromEndpoint().L4ProtocolIs(Icmp6)
            .Payload(NfPayloadBase.Transport, 0, 1, NfRegister.R0).Equal(NfRegister.R0, [type])
            .Payload(header, offset, 1, NfRegister.R0).Compare(NfRegister.R0, NfCompare.NotEqual, [0xfe]).Compare(NfRegister.R0, NfCompare.NotEqual, [0]);

        void Unless(NfRule match, NfPayloadBase header, int offset, int length, string set) => match.Meta(NfMetaKey.InInterfaceName, NfRegister.R0)
            .Payload(header, offset, length, NfRegister.R4).InSet(set, NfRegister.R0, invert: true).Verdict(NfVerdict.Drop).End();
    }
}
