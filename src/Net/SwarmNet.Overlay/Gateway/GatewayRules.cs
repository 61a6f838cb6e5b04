using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Gateway;

/// <summary>What the table of a <see cref="HostGateway"/> says. Pure.</summary>
internal static class GatewayRules
{
    public static readonly NfTable Table = new(NfFamily.Ip, HostGateway.TableName);

    /// <summary>The transaction that makes the table for the addresses of what is attached.</summary>
    public static NfTablesBatch Define(IPv4Prefix subnet)
    {
        const uint DestinationTranslated = 0x20;
        var batch = new NfTablesBatch();
        batch.ReplaceTable(Table)
            .AddBaseChain(Table, "raw_prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Raw)
            .AddBaseChain(Table, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter)
            .AddBaseChain(Table, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat);

        // route_localnet is on for published ports; nobody attached may use it to reach the host's 127.0.0.1.
        Attached(batch.AddRule(Table, "raw_prerouting"), NfMetaKey.InInterfaceName, NfCompare.Equal)
            .Ipv4Destination(NfRegister.R0).InSubnet(NfRegister.R0, NfCompare.Equal, 0x7f000000, 8).Verdict(NfVerdict.Drop).End();

        // Between attached namespaces only by published ports, unless both are open.
        batch.AddRule(Table, "forward").Meta(NfMetaKey.InInterfaceName, NfRegister.Reg1).Compare(NfRegister.Reg1, NfCompare.Equal, "swgwo"u8)
            .Meta(NfMetaKey.OutInterfaceName, NfRegister.Reg1).Compare(NfRegister.Reg1, NfCompare.Equal, "swgwo"u8).Verdict(NfVerdict.Accept).End();
        Attached(Attached(batch.AddRule(Table, "forward"), NfMetaKey.InInterfaceName, NfCompare.Equal), NfMetaKey.OutInterfaceName, NfCompare.Equal)
            .ConntrackNone(NfCtKey.Status, DestinationTranslated).Verdict(NfVerdict.Drop).End();

        Attached(batch.AddRule(Table, "postrouting"), NfMetaKey.OutInterfaceName, NfCompare.NotEqual)
            .Ipv4Source(NfRegister.R0).InSubnet(NfRegister.R0, NfCompare.Equal, subnet.NetworkValue, subnet.Length).Masquerade();
        // By a published port back to one that is attached: it must not see an address that it has itself.
        Attached(batch.AddRule(Table, "postrouting"), NfMetaKey.OutInterfaceName, NfCompare.Equal)
            .ConntrackAny(NfCtKey.Status, DestinationTranslated)
            .Ipv4Source(NfRegister.R0).InSubnet(NfRegister.R0, NfCompare.Equal, subnet.NetworkValue, subnet.Length).Masquerade();
        return batch;
    }

    /// <summary>Tests for the interfaces of attached namespaces by the start of their names (nft: "swgw*").</summary>
    private static NfRule Attached(NfRule rule, NfMetaKey key, NfCompare comparison) =>
        rule.Meta(key, NfRegister.Reg1).Compare(NfRegister.Reg1, comparison, "swgw"u8);
}
