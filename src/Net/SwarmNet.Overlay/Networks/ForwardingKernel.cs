using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>Reads and writes <see cref="ForwardingEntry"/>s in the kernel.</summary>
internal static class ForwardingKernel
{
    /// <summary>What is in force for a tunnel device that is a bridge port. Learned and local entries are not ours.</summary>
    public static Entries<ForwardingEntry> Load(Rtnetlink links, int tunnel)
    {
        Entries<ForwardingEntry> entries = [];
        foreach (NeighbourEntry neighbour in links.GetNeighbours(tunnel))
        {
            // Groups (ff02::1) are permanent by themselves, and mapped by a rule (33:33 and the last four bytes).
            if (neighbour.State == NeighbourState.Permanent && neighbour.LinkLayerAddress is { } mac && !mac.IsMulticast)
            {
                entries.Add(new(ForwardingKind.Neighbour, mac, neighbour.Address));
            }
        }

        foreach (FdbEntry entry in links.GetFdb(tunnel))
        {
            // Of the bridge's entries for this port, PERMANENT is the port's own address and NOARP is a static one.
            if (entry is { Master: not null, State: NeighbourState.NoArp })
            {
                entries.Add(new(ForwardingKind.Port, entry.Address));
            }
            else if (entry is { Master: null, Remote: { } vtep })
            {
                // One with a port or an identifier of its own leads elsewhere than ours, whatever its address.
                entries.Add(new(ForwardingKind.Tunnel, entry.Address, entry.Port is null && entry.Vni is null ? vtep : null));
            }
        }

        return entries;
    }

    /// <summary>Encodes differences in their order. An altered entry is replaced in place, so that there always is one; what is gone already is no error.</summary>
    public static RtnetlinkBatch Encode(int tunnel, IReadOnlyList<Difference<ForwardingEntry>> differences)
    {
        var batch = new RtnetlinkBatch(64 * differences.Count);
        foreach (Difference<ForwardingEntry> difference in differences)
        {
            ForwardingEntry entry = difference.Entry;
            _ = (entry.Kind, difference.IsUnexpected) switch
            {
                (ForwardingKind.Neighbour, false) => batch.ReplaceNeighbour(Neighbour(tunnel, entry)),
                (ForwardingKind.Neighbour, true) => batch.DeleteNeighbour(Neighbour(tunnel, entry), ignoreMissing: true),
                (_, false) => batch.ReplaceFdb(Fdb(tunnel, entry)),
                (_, true) => batch.DeleteFdb(Fdb(tunnel, entry), ignoreMissing: true),
            };
        }

        return batch;
    }

    private static NeighbourEntry Neighbour(int tunnel, in ForwardingEntry entry) => new() { Link = tunnel, Address = entry.Address!, LinkLayerAddress = entry.Mac };

    private static FdbEntry Fdb(int tunnel, in ForwardingEntry entry) => entry.Kind == ForwardingKind.Tunnel
        ? new FdbEntry { Link = tunnel, Address = entry.Mac, Remote = entry.Address }
        : new FdbEntry { Link = tunnel, Address = entry.Mac, State = NeighbourState.NoArp, Flags = NeighbourFlags.Master };
}
