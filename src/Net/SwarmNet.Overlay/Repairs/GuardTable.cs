using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using Element = (string Set, SwarmNet.Netlink.NfTables.NfBytes Key);

namespace SwarmNet.Overlay.Repairs;

/// <summary>
/// A <see cref="ManagedNfTable"/> of fixed rules that drop packets by what its sets name. Elements belong to owners, whose key is the first part of theirs. The kernel keeps them:
/// a new object over a table of before goes on with its elements. Not thread-safe; its owner locks.
/// </summary>
internal sealed class GuardTable : IDisposable
{
    private readonly NfTable _name;
    private readonly int _ownerLength;
    private readonly ManagedNfTable _table;
    private readonly Dictionary<NfBytes, HashSet<Element>> _elements = [];
    private bool _isKnown;

    /// <param name="ns">Where the table is; null = the namespace of this process.</param>
    /// <param name="table">The table.</param>
    /// <param name="ownerLength">Bytes of an owner's key.</param>
    /// <param name="define">Appends sets, chains and rules to a transaction that has made the table.</param>
    /// <param name="title">What reports call it; null = its name.</param>
    public GuardTable(NetworkNamespace? ns, NfTable table, int ownerLength, Action<NfTablesBatch> define, string? title = null)
    {
        (_name, _ownerLength) = (table, ownerLength);
        Socket = NfTablesSocket.Open(ns);
        _table = new ManagedNfTable(Socket, table, Define) { Title = title ?? $"table {table.Name}" };

        NfTablesBatch Define()
        {
            NfTablesBatch batch = new NfTablesBatch().ReplaceTable(table);
            define(batch);
            return Append(batch, _elements.Values.SelectMany(static elements => elements), add: true);
        }
    }

    public NfTablesSocket Socket { get; }

    /// <summary>Those of an earlier process are among them from the first change on.</summary>
    public IEnumerable<NfBytes> Owners => _elements.Keys;

    /// <summary>Whether anything is said of this owner; an empty set of elements counts.</summary>
    public bool Has(ReadOnlySpan<byte> owner)
    {
        Adopt();
        return _elements.ContainsKey(new NfBytes(owner));
    }

    /// <summary>These, and only these, are the owner's elements. The same ones again cost no system call.</summary>
    /// <returns>Number of elements that came or went.</returns>
    public int Set(ReadOnlySpan<byte> owner, IEnumerable<(string Set, byte[] Key)> elements)
    {
        Adopt();
        var key = new NfBytes(owner);
        HashSet<Element> wanted = [.. elements.Select(static element => (element.Set, new NfBytes(element.Key)))];
        HashSet<Element> present = _elements.GetValueOrDefault(key) ?? [];
        List<Element> going = [.. present.Where(element => !wanted.Contains(element))], coming = [.. wanted.Where(element => !present.Contains(element))];
        if (going.Count + coming.Count > 0)
        {
            Socket.Execute(Append(Append(new NfTablesBatch(), going, add: false), coming, add: true));
        }

        _elements[key] = wanted;
        return going.Count + coming.Count;
    }

    /// <summary>Removes an owner and its elements; false when there is none. No table is made for that.</summary>
    public bool Remove(ReadOnlySpan<byte> owner)
    {
        if (!(_isKnown || _table.Exists) || !Has(owner))
        {
            return false;
        }

        Set(owner, []);
        return _elements.Remove(new NfBytes(owner));
    }

    /// <summary>Another object has changed the elements: they are read from the kernel again.</summary>
    public void Reload()
    {
        _elements.Clear();
        _isKnown = false;
        Adopt();
    }

    /// <inheritdoc cref="ManagedTable{TDifference}.Repair"/>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => _isKnown ? _table.Repair(inspectOnly) : [];

    /// <inheritdoc cref="ManagedNfTable.Delete"/>
    public void Delete()
    {
        _table.Delete();
        _elements.Clear();
        _isKnown = false;
    }

    /// <summary>Closes the socket; the rules stay in force.</summary>
    public void Dispose() => Socket.Dispose();

    /// <summary>Takes over the elements of an earlier process, where they fit the sets of now; makes the table if there is none, or one with other rules.</summary>
    private void Adopt()
    {
        if (_isKnown)
        {
            return;
        }

        foreach ((string set, NfSetEntry wanted) in _table.Wanted().Sets)
        {
            foreach (NfElement element in Socket.FindSet(_name, set)?.Set.Key.Length == wanted.Set.Key.Length ? Socket.GetElements(_name, set) : [])
            {
                var owner = new NfBytes(element.Key.Span[.._ownerLength]);
                (_elements.TryGetValue(owner, out HashSet<Element>? elements) ? elements : _elements[owner] = []).Add((set, new NfBytes(element.Key.Span)));
            }
        }

        _table.Repair();
        _isKnown = true;
    }

    private NfTablesBatch Append(NfTablesBatch batch, IEnumerable<Element> changes, bool add)
    {
        foreach (IGrouping<string, Element> set in changes.GroupBy(static element => element.Set))
        {
            NfElements elements = add ? batch.AddElements(_name, set.Key) : batch.DeleteElements(_name, set.Key);
            foreach ((_, NfBytes key) in set)
            {
                elements.Key(key.Span);
            }

            elements.End();
        }

        return batch;
    }
}
