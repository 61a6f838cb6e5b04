using System.Collections.Concurrent;

namespace SwarmNet.Dns;

/// <summary>The names of a zone, empty non-terminals included. One writer at a time; readers take no lock, and see each name's records whole.</summary>
internal sealed class ZoneNodes
{
    private readonly DnsName _origin;
    private readonly ConcurrentDictionary<DnsName, Node>.AlternateLookup<ReadOnlySpan<byte>> _nodes =
        new ConcurrentDictionary<DnsName, Node>(DnsName.Comparer).GetAlternateLookup<ReadOnlySpan<byte>>();

    public ZoneNodes(DnsName origin) => (_origin, _nodes[origin.Wire]) = (origin, Apex);

    public Node Apex { get; } = new(null);

    public IEnumerable<DnsRecord> Records => _nodes.Dictionary.SelectMany(node => node.Value.Sets).SelectMany(set => set);

    public Node? Find(ReadOnlySpan<byte> name) => _nodes.TryGetValue(name, out var node) ? node : null;

    /// <summary>What answers for a name within the zone (RFC 1034 §4.3.2, RFC 6672 §3.2).</summary>
    /// <returns>
    /// The NS or DNAME set that leads elsewhere, the highest one; or else the name's node or its wildcard's, if there is one.
    /// </returns>
    public (DnsRecord[]? Cut, Node? Node) Lookup(ReadOnlySpan<byte> name, DnsType type)
    {
        var encloser = name;
        Node? closest;
        while ((closest = Find(encloser)) is null)
        {
            encloser = WireName.Parent(encloser);
        }

        // A DNAME redirects only the names below its own, and the DS of a delegation is the parent's (RFC 4035 §3.1.4.1).
        var own = encloser.Length == name.Length ? closest : null;
        DnsRecord[]? cut = null;
        for (var node = closest; node is not null; node = node.Parent)
        {
            var servers = node == Apex || (node == own && type == DnsType.DS) ? null : node[DnsType.NS];
            cut = servers ?? (node == own ? null : node[DnsType.DNAME]) ?? cut;
        }

        return cut is null ? (null, own ?? Wildcard(encloser)) : (cut, null);
    }

    /// <summary>Replaces one RRset of a name within the zone; an empty one removes it, and the names that were there only for it.</summary>
    public void Set(DnsName name, DnsType type, DnsRecord[] set)
    {
        var node = Find(name.Wire);
        if (node is null)
        {
            _ = set.Length > 0 ? Insert(name.Wire, [set]) : null;
            return;
        }

        node.Sets = [.. node.Sets.Where(other => other[0].Type != type).Append(set).Where(one => one.Length > 0)];
        for (var rest = name.Wire; node is { Sets: [], Children: 0, Parent: { } parent }; rest = WireName.Parent(rest), node = parent)
        {
            _nodes.TryRemove(rest, out _);
            parent.Children--;
        }
    }

    public bool Covers(ReadOnlySpan<byte> name) => WireName.IsWithin(name, _origin.Wire);

    private Node? Wildcard(ReadOnlySpan<byte> encloser)
    {
        Span<byte> name = stackalloc byte[encloser.Length + 2];
        "\u0001*"u8.CopyTo(name);
        encloser.CopyTo(name[2..]);
        return Find(name);
    }

    private Node Insert(ReadOnlySpan<byte> name, DnsRecord[][] sets)
    {
        var parent = Find(WireName.Parent(name)) ?? Insert(WireName.Parent(name), []);
        parent.Children++;
        return _nodes[name] = new Node(parent) { Sets = sets };
    }

    internal sealed class Node(Node? parent)
    {
        public Node? Parent => parent;

        /// <summary>None of them empty; replaced, never changed.</summary>
        public DnsRecord[][] Sets { get; set; } = [];

        public int Children { get; set; }

        public DnsRecord[]? this[DnsType type]
        {
            get
            {
                foreach (var set in Sets)
                {
                    // ANY may be answered by one of the types that there are (RFC 8482 §4.1).
                    if (set[0].Type == type || type == DnsType.Any)
                    {
                        return set;
                    }
                }

                return null;
            }
        }
    }
}
