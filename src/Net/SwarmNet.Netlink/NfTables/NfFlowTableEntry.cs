using System.Diagnostics.CodeAnalysis;
using static SwarmNet.Netlink.NfTables.NfConstants;

namespace SwarmNet.Netlink.NfTables;

/// <summary>A flow table as the kernel lists it.</summary>
/// <param name="Table">Its table.</param>
/// <param name="FlowTable">What it is.</param>
/// <param name="Handle">The kernel's number.</param>
public sealed record NfFlowTableEntry(NfTable Table, NfFlowTable FlowTable, ulong Handle)
{
    /// <summary>Reads a flow table; false for another message or bad bytes.</summary>
    public static bool TryRead(in NetlinkMessage message, [NotNullWhen(true)] out NfFlowTableEntry? entry)
    {
        entry = null;
        if (!NfMessages.Is(message, NFT_MSG_NEWFLOWTABLE, NFT_MSG_DELFLOWTABLE) || !message.Attributes(NfGenMsgLength).TryFind(NFTA_FLOWTABLE_NAME, out NetlinkAttribute name))
        {
            return false;
        }

        NetlinkAttributeReader attributes = message.Attributes(NfGenMsgLength);
        NetlinkAttributeReader hook = attributes.TryFind(NFTA_FLOWTABLE_HOOK, out NetlinkAttribute found) ? found.Nested : default;
        uint flags = NfMessages.UInt32(attributes, NFTA_FLOWTABLE_FLAGS);
        var flowTable = new NfFlowTable
        {
            Name = name.GetString(),
            Devices = hook.TryFind(NFTA_FLOWTABLE_HOOK_DEVS, out NetlinkAttribute devices) ? NfMessages.Devices(devices) : [],
            Priority = (int)NfMessages.UInt32(hook, NFTA_FLOWTABLE_HOOK_PRIORITY),
            UsesHardware = (flags & NFT_FLOWTABLE_HW_OFFLOAD) != 0,
            Counts = (flags & NFT_FLOWTABLE_COUNTER) != 0,
        };
        entry = new NfFlowTableEntry(
            new NfTable(NfMessages.Family(message), NfMessages.Text(attributes, NFTA_FLOWTABLE_TABLE)), flowTable, NfMessages.UInt64(attributes, NFTA_FLOWTABLE_HANDLE));
        return true;
    }
}
