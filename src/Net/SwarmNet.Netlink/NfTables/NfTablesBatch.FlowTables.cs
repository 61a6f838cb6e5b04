using static SwarmNet.Netlink.NfTables.NfConstants;

namespace SwarmNet.Netlink.NfTables;

// Flow tables.
public sealed partial class NfTablesBatch
{
    /// <summary>Makes a flow table in a table of the family ip, ip6 or inet. One that exists gets the devices in addition to its own (Linux 5.8).</summary>
    public NfTablesBatch AddFlowTable(NfTable table, NfFlowTable flowTable)
    {
        BeginFlowTable(NFT_MSG_NEWFLOWTABLE, table, flowTable.Name, NetlinkFlags.Create, "add flow table");
        int hook = _writer.BeginNested(NFTA_FLOWTABLE_HOOK);
        _writer.PutBigEndian(NFTA_FLOWTABLE_HOOK_NUM, NfHooks.Number(NfFamily.NetDev, NfHook.Ingress));
        _writer.PutBigEndian(NFTA_FLOWTABLE_HOOK_PRIORITY, flowTable.Priority);
        _writer.PutDevices(NFTA_FLOWTABLE_HOOK_DEVS, flowTable.Devices);
        _writer.EndNested(hook);
        _writer.PutBigEndian(NFTA_FLOWTABLE_FLAGS, (flowTable.UsesHardware ? NFT_FLOWTABLE_HW_OFFLOAD : 0) | (flowTable.Counts ? NFT_FLOWTABLE_COUNTER : 0));
        return End();
    }

    /// <summary>Deletes a flow table that no rule names. Its flows go on by the usual way.</summary>
    public NfTablesBatch DeleteFlowTable(NfTable table, string name)
    {
        BeginFlowTable(NFT_MSG_DELFLOWTABLE, table, name, NetlinkFlags.None, "delete flow table");
        return End();
    }

    private void BeginFlowTable(byte message, NfTable table, string name, NetlinkFlags flags, string operation)
    {
        Begin(message, table.Family, flags, operation, name);
        _writer.PutString(NFTA_FLOWTABLE_TABLE, table.Name);
        _writer.PutString(NFTA_FLOWTABLE_NAME, name);
    }
}
