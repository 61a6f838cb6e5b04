using System.Buffers.Binary;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The rules of <see cref="ReturnMemory.ConnectionMarks"/>: a flow gets its entry host as its mark, and gives it to its answers.</summary>
internal static class ConnectionMarkRules
{
    private const byte UdpProtocol = 17;

    public static void Define(NfTablesBatch batch, NfTable table, ReturnPathOptions options, ReturnPathMode mode)
    {
        byte[] address = options.Address.GetAddressBytes();
        batch.AddChain(table, "entry")
            .AddSet(table, new NfSet
            {
                Name = SocketMarkRules.UdpClients,
                Key = NfType.Concat(NfType.Ipv4Address, NfType.InetService, NfType.InetService),
                Flags = NfSetFlags.Timeout | NfSetFlags.Eval,
                Timeout = SocketMarkRules.UdpClientLife,
                Size = SocketMarkRules.MaxUdpClients,
            })
            .AddBaseChain(table, "prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Mangle)
            .AddBaseChain(table, "raw_output", NfChainType.Route, NfHook.Output, NfPriority.Raw)
            .AddBaseChain(table, "output", mode == ReturnPathMode.EgressHook ? NfChainType.Filter : NfChainType.Route, NfHook.Output, NfPriority.Mangle);
        batch.AddRule(table, "prerouting").FromIngress(options).SourceOnIngress(options, NfCompare.NotEqual).FromHost()
            .Conntrack(NfCtKey.Direction, NfRegister.R0).Equal(NfRegister.R0, [0]).Verdict(NfVerdict.Jump, "entry").End();
        batch.AddRule(table, "entry").EntryHost(NfRegister.R0).SetConntrack(NfCtKey.Mark, NfRegister.R0).End();
        batch.AddRule(table, "entry").L4ProtocolIs(UdpProtocol).Ipv4Source(NfRegister.R0).SourcePort(NfRegister.R1).DestinationPort(NfRegister.R2)
            .DynamicSet(NfDynamicSetOperation.Update, SocketMarkRules.UdpClients, NfRegister.R0).End();

        // Before connection tracking, which would take it for a flow of its own.
        batch.AddRule(table, "raw_output").L4ProtocolIs(UdpProtocol)
            .Ipv4Source(NfRegister.R0).Compare(NfRegister.R0, NfCompare.NotEqual, address)
            .Ipv4Destination(NfRegister.R0).DestinationPort(NfRegister.R1).SourcePort(NfRegister.R2).InSet(SocketMarkRules.UdpClients, NfRegister.R0)
            .Immediate(NfRegister.R0, address).SetPayload(NfRegister.R0, NfPayloadBase.Network, 12, 4, NfChecksum.Ipv4Address).End();

        Span<byte> mask = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(mask, ReturnRoutes.MaskOf(options.Subnet));
        batch.AddRule(table, "output").Conntrack(NfCtKey.Direction, NfRegister.R0).Equal(NfRegister.R0, [1])
            .Conntrack(NfCtKey.Mark, NfRegister.R1)
            .Bitwise(NfRegister.R1, NfRegister.R2, mask, stackalloc byte[4]).Equal(NfRegister.R2, options.Subnet.Network.GetAddressBytes())
            .SetMeta(NfMetaKey.Mark, NfRegister.R1).End();
    }
}
