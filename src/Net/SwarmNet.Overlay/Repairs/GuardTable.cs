using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Repairs;

/// <summary>
/// An nf_tables table of fixed rules that drop what its sets do not name. Elements belong to owners, whose key is the first part of theirs. The kernel keeps them:
/// a new object over a table of before goes on with its elements. Not thread-safe; its owner locks.
/// </summary>
/// <param name="ns">Where the table is; null = the namespace of this process.</param>
/// <param name="table">The table.</param>
/// <param name="sets">Names of its sets.</param>
/// <param name="ownerLength">Bytes of an owner's key.</param>
/// <param name="define">Appends sets, chains and rules to a transaction that has made the table.</param>
internal sealed class GuardTable(NetworkNamespace? ns, NfTable table, IReadOnlyList<string> sets, int ownerLength, Action<NfTablesBatch> define) : IDisposable
{
    private readonly NfTablesSocket _socket = NfTablesSocket.Open(ns);
    private readonly TableRepair _repair = new(table, static _ => false);
    private readonly Dictionary<NfBytes, HashSet<(string Set, NfBytes Key)>> _elements = [];
    private bool _isKnown;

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
        HashSet<(string Set, NfBytes Key)> wanted = [.. elements.Select(static element => (element.Set, new NfBytes(element.Key)))];
        HashSet<(string Set, NfBytes Key)> present = _elements.GetValueOrDefault(key) ?? [];
        if (!present.SetEquals(wanted))
        {
            var batch = new NfTablesBatch();
            Append(batch, [.. present.Except(wanted)], add: false);
            Append(batch, [.. wanted.Except(present)], add: true);
            _socket.Execute(batch);
        }

        _elements[key] = wanted;
        return present.Except(wanted).Count() + wanted.Except(present).Count();
    }

    /// <summary>Removes an owner and its elements; nothing when there is none.</summary>
    public void Remove(ReadOnlySpan<byte> owner)
    {
        if (Has(owner))
        {
            Set(owner, []);
            _elements.Remove(new NfBytes(owner));
        }
    }

    /// <summary>Compares the kernel's table with what is wanted, and puts right what differs, within one transaction.</summary>
    /// <param name="inspectOnly">Leave it as it is.</param>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => _isKnown ? _repair.Run(_socket, Define(), inspectOnly) : [];

    /// <summary>Removes the table. Absence is not an error.</summary>
    public void Delete()
    {
        _socket.Execute(new NfTablesBatch().AddTable(table).DeleteTable(table));
        _elements.Clear();
        _isKnown = false;
    }

    /// <summary>Closes the socket; the rules stay in force.</summary>
    public void Dispose() => _socket.Dispose();

    /// <summary>Takes over the elements of an earlier process; makes the table if there is none, or one with other rules.</summary>
    private void Adopt()
    {
        if (_isKnown)
        {
            return;
        }

        foreach (string set in _socket.GetSets(table).Select(static entry => entry.Set.Name).Intersect(sets))
        {
            foreach (NfElement element in _socket.GetElements(table, set).Where(element => element.Key.Length >= ownerLength))
            {
                var owner = new NfBytes(element.Key.Span[..ownerLength]);
                (_elements.TryGetValue(owner, out HashSet<(string, NfBytes)>? elements) ? elements : _elements[owner] = []).Add((set, new NfBytes(element.Key.Span)));
            }
        }

        _repair.Run(_socket, Define(), inspectOnly: false);
        _isKnown = true;
    }

    /// <summary>The whole table in one transaction: there is no moment without it.</summary>
    private NfTablesBatch Define()
    {
        var batch = new NfTablesBatch();
        batch.ReplaceTable(table);
        define(batch);
        Append(batch, [.. _elements.Values.SelectMany(static elements => elements)], add: true);
        return batch;
    }

    private void Append(NfTablesBatch batch, List<(string Set, NfBytes Key)> changes, bool add)
    {
        foreach (string set in sets)
        {
            NfElements elements = add ? batch.AddElements(table, set) : batch.DeleteElements(table, set);
            foreach ((_, NfBytes key) in changes.Where(change => change.Set == set))
            {
                elements.Key(key.Span);
            }

            elements.End();
        }
    }
}
