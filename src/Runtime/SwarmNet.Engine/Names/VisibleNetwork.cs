using System.Net;

namespace SwarmNet.Engine.Names;

/// <summary>A network's table as one <see cref="NetworkView"/> shows it.</summary>
internal sealed class VisibleNetwork(NetworkView view, NameTable table)
{
    private readonly byte[] _alias = NameEntry.Labels(view.LinkAlias);
    private readonly byte[] _target = NameEntry.Labels(view.LinkTarget);
    private readonly ProjectScope? _project = view.Project.Length > 0 ? new(view.Project) : null;
    private readonly (byte[] First, int Bits)[] _subnets = [.. view.Subnets.Select(IPNetwork.Parse).Select(subnet => (subnet.BaseAddress.GetAddressBytes(), subnet.PrefixLength))];

    public NameTable Table => table;

    public ReadOnlyMemory<byte> Member => view.Member.Memory;

    /// <summary>As <see cref="NameEntry.Labels"/>.</summary>
    public byte[] Name { get; } = NameEntry.Labels(view.Name);

    /// <summary>Whether the name is this network's. Fills the empty list with those of its entries that have an address.</summary>
    public bool FindName(ReadOnlySpan<byte> name, List<byte[]> found)
    {
        if (view.IsHidden && (name.IsEmpty || !name.SequenceEqual(_alias)))
        {
            return false;
        }

        table.Find(NameEntry.Name, view.IsHidden ? _target : name, found);
        var isKnown = view.IsHidden || found.Count > 0;
        found.RemoveAll(LacksAddress);
        return isKnown;
    }

    /// <summary>The same for a name of the viewer's own project.</summary>
    public bool FindOwnName(ReadOnlySpan<byte> name, List<byte[]> found)
    {
        var isOwn = _project?.Find(table, name, found) == true;
        found.RemoveAll(LacksAddress);
        return isOwn;
    }

    /// <summary>The same for an address.</summary>
    public bool FindAddress(ReadOnlySpan<byte> address, List<byte[]> found)
    {
        if (!view.IsHidden)
        {
            table.Find(NameEntry.Address, address, found);
        }

        foreach (var (first, bits) in _subnets)
        {
            var same = address.CommonPrefixLength(first);
            if (first.Length == address.Length && (same == first.Length || (8 * same) + byte.LeadingZeroCount((byte)(first[same] ^ address[same])) >= bits))
            {
                return true;
            }
        }

        return found.Count > 0;
    }

    /// <summary>Whether a container or a VIP has the address here. Those of the ingress network are no neighbours.</summary>
    public bool HasNeighbour(ReadOnlySpan<byte> address)
    {
        List<byte[]> found = [];
        return !view.IsIngress && FindAddress(address, found) && found.Count > 0;
    }

    /// <summary>Writes <c>NAME.NETWORK.</c> of an entry, or <c>NAME.</c> where that is too long; its length.</summary>
    public int Qualify(byte[] entry, Span<byte> wire)
    {
        var name = NameEntry.First(entry, NameEntry.Name);
        name.CopyTo(wire);
        var length = name.Length + (Name.AsSpan().TryCopyTo(wire[name.Length..(Dns.WireName.MaxLength - 1)]) ? Name.Length : 0);
        wire[length] = 0;
        return length + 1;
    }

    private static bool LacksAddress(byte[] entry) => NameEntry.First(entry, NameEntry.Address).IsEmpty;
}
