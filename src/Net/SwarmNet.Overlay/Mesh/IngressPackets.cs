using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Mesh;

/// <summary>What rules of a <see cref="ReturnPath"/> ask of packets that a server receives.</summary>
internal static class IngressPackets
{
    /// <summary>Ethernet addresses of hosts begin so (see <see cref="Networks.OverlayNetwork.MacOf"/>); the IPv4 address follows.</summary>
    public static ReadOnlySpan<byte> HostPrefix => [0x02, 0x42];

    public static NfRule FromIngress(this NfRule rule, ReturnPathOptions options) =>
        rule.InterfaceName(NfMetaKey.InInterfaceName, NfCompare.Equal, options.InterfaceName);

    /// <summary>The frame's sender can be told by <see cref="EntryHost"/>.</summary>
    public static NfRule FromHost(this NfRule rule) => rule.Payload(NfPayloadBase.LinkLayer, 6, 2, NfRegister.R0).Equal(NfRegister.R0, HostPrefix);

    /// <summary>Loads the IPv4 address of the frame's sender: the last four bytes of its Ethernet address.</summary>
    public static NfRule EntryHost(this NfRule rule, NfRegister to) => rule.Payload(NfPayloadBase.LinkLayer, 8, 4, to);
}
