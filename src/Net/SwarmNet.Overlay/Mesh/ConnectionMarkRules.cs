using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The rules of <see cref="ReturnMemory.ConnectionMarks"/>: a flow gets its entry host as its mark, and gives it to its answers.</summary>
internal static class ConnectionMarkRules
{
    private const byte UdpProtocol = 17;

    public static void Define(NfTablesBatch batch, NfTable table, ReturnPathOptions options, bool resolvesCollisions)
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
            .AddBaseChain(table, "output", NfChainType.Route, NfHook.Output, NfPriority.Mangle)
            .AddBaseChain(table, "output_restore", NfChainType.Filter, NfHook.Output, NfPriority.Mangle + 1);
        batch.AddRule(table, "prerouting").FromIngress(options).FromHost()
            .Conntrack(NfCtKey.Direction, NfRegister.R0).Equal(NfRegister.R0, [0]).Verdict(NfVerdict.Jump, "entry").End();
        batch.AddRule(table, "entry").EntryHost(NfRegister.R0).SetConntrack(NfCtKey.Mark, NfRegister.R0).End();
        NfRule request = resolvesCollisions
            ? CollisionRules.AddTranslatedRequests(batch, table, options)
            : batch.AddRule(table, "entry").L4ProtocolIs(UdpProtocol);
        request.Ipv4Source(NfRegister.R0).SourcePort(NfRegister.R1).DestinationPort(NfRegister.R2)
            .DynamicSet(NfDynamicSetOperation.Update, SocketMarkRules.UdpClients, NfRegister.R0).End();

        // Before connection tracking, which would take it for a flow of its own.
        batch.AddRule(table, "raw_output").L4ProtocolIs(UdpProtocol)
            .Ipv4Source(NfRegister.R0).Compare(NfRegister.R0, NfCompare.NotEqual, address)
            .Ipv4Destination(NfRegister.R0).DestinationPort(NfRegister.R1).SourcePort(NfRegister.R2).InSet(SocketMarkRules.UdpClients, NfRegister.R0)
            .Immediate(NfRegister.R0, address).SetPayload(NfRegister.R0, NfPayloadBase.Network, 12, 4, NfChecksum.Ipv4Address).End();

        // A client may have one of the server's own addresses. Its answer is routed again with another destination, which the next chain
        // takes back.
        Answer("output").Source(options.Address).Not.ConntrackMark(0).RestoreMark()
            .Immediate(NfRegister.R0, ReturnRoutes.Asked.GetAddressBytes())
            .SetPayload(NfRegister.R0, NfPayloadBase.Network, 16, 4, NfChecksum.Ipv4Address).End();
        Answer("output_restore").Destination(ReturnRoutes.Asked).Conntrack(NfCtKey.SourceIpv4, NfRegister.R0, NfCtDirection.Original)
            .SetPayload(NfRegister.R0, NfPayloadBase.Network, 16, 4, NfChecksum.Ipv4Address).End();

        NfRule Answer(string chain) => batch.AddRule(table, chain).ConntrackDirection(NfCtDirection.Reply);
    }
}
