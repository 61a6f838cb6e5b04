using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Repairs;

internal static class SetKeys
{
    /// <summary>Adds elements that are only keys.</summary>
    public static NfTablesBatch AddKeys(this NfTablesBatch batch, NfTable table, string set, IEnumerable<byte[]> keys)
    {
        NfElements elements = batch.AddElements(table, set);
        foreach (byte[] key in keys)
        {
            elements.Key(key);
        }

        return elements.End();
    }
}
