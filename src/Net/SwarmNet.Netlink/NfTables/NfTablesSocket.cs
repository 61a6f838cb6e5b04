using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using static SwarmNet.Linux.LibCExtras;
using static SwarmNet.Netlink.NfTables.NfConstants;

namespace SwarmNet.Netlink.NfTables;

/// <summary>
/// Tables, chains, rules, sets and objects of one namespace (nft(8)). Changes go through an <see cref="NfTablesBatch"/>; listings are typed
/// records. Thread-safe; calls block until the kernel has answered.
/// </summary>
public sealed class NfTablesSocket : IDisposable
{
    private readonly NetlinkSocket _socket;

    internal NfTablesSocket(NetlinkSocket socket)
    {
        _socket = socket;
        Conntrack = new ConntrackSocket(socket);
    }

    /// <summary>The flows of the same namespace, over the same descriptor: who changes translations must forget flows too. Disposing either closes both.</summary>
    public ConntrackSocket Conntrack { get; }

    internal FileDescriptor Descriptor => _socket.Descriptor;

    /// <summary>Opens a socket in <paramref name="ns"/>, or in the namespace of the process.</summary>
    public static NfTablesSocket Open(NetworkNamespace? ns = null) => new(NetlinkSocket.Open(NETLINK_NETFILTER, ns));

    /// <summary>Has the kernel carry the transaction out. Without changes nothing is sent.</summary>
    /// <exception cref="NetlinkException">The first change that was refused; then none took effect.</exception>
    public void Execute(NfTablesBatch batch)
    {
        if (!batch.IsEmpty)
        {
            _socket.Execute(Prepare(batch));
        }
    }

    /// <summary>As <see cref="Execute"/>; true when all took effect, else none did: see <see cref="NfTablesBatch.Failures"/>.</summary>
    public bool TryExecute(NfTablesBatch batch) => batch.IsEmpty || _socket.TryExecute(Prepare(batch));

    /// <summary>Number that changes with every transaction on the rules of the namespace.</summary>
    public uint GetGeneration()
    {
        NetlinkWriter request = Begin(NFT_MSG_GETGEN, NetlinkFlags.Ack, 0);
        request.EndMessage();
        return _socket.Query<uint>(request, TryParseGeneration, "get generation").FirstOrDefault();
    }

    /// <summary>A table with everything in it, as it was at one moment; transactions of others meanwhile make the reading start over.</summary>
    /// <exception cref="NetlinkException">EAGAIN: the rules of the namespace change all the time.</exception>
    public NfTableSnapshot GetSnapshot(NfTable table) => NfTableSnapshot.Read(this, table, readsElements: true);

    /// <summary>As <see cref="GetSnapshot"/>, but all sets appear empty. Sets that packets fill can take long to read.</summary>
    public NfTableSnapshot GetSnapshotWithoutElements(NfTable table) => NfTableSnapshot.Read(this, table, readsElements: false);

    /// <summary>One table; null when there is none.</summary>
    public NfTableEntry? FindTable(NfTable table)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETTABLE, NFTA_TABLE_NAME, NetlinkFlags.Ack);
        request.EndMessage();
        return _socket.QueryOne<NfTableEntry>(request, NfTableEntry.TryRead, "get table", Errno.ENOENT);
    }

    /// <summary>One chain; null when there is none, or no such table.</summary>
    public NfChainEntry? FindChain(NfTable table, string name)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETCHAIN, NFTA_CHAIN_TABLE, NetlinkFlags.Ack);
        request.PutString(NFTA_CHAIN_NAME, name);
        request.EndMessage();
        return _socket.QueryOne<NfChainEntry>(request, NfChainEntry.TryRead, "get chain", Errno.ENOENT);
    }

    /// <summary>One set or map, without its elements; null when there is none, or no such table.</summary>
    public NfSetEntry? FindSet(NfTable table, string name)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETSET, NFTA_SET_TABLE, NetlinkFlags.Ack);
        request.PutString(NFTA_SET_NAME, name);
        request.EndMessage();
        return _socket.QueryOne<NfSetEntry>(request, NfSetEntry.TryRead, "get set", Errno.ENOENT);
    }

    /// <summary>All tables of a family.</summary>
    public IReadOnlyList<NfTableEntry> GetTables(NfFamily family)
    {
        NetlinkWriter request = Begin(NFT_MSG_GETTABLE, NetlinkFlags.Dump, family);
        request.EndMessage();
        return _socket.Query<NfTableEntry>(request, NfTableEntry.TryRead, "list tables");
    }

    /// <summary>The chains of a table; empty when there is no such table.</summary>
    public IReadOnlyList<NfChainEntry> GetChains(NfTable table)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETCHAIN, NFTA_CHAIN_TABLE);
        request.EndMessage();
        // The kernel ignores the filter on the table, so it is repeated here.
        return Of(_socket.Query<NfChainEntry>(request, NfChainEntry.TryRead, "list chains"), table, entry => entry.Table);
    }

    /// <summary>The rules of a table, or of one of its chains, in order; empty when there is none.</summary>
    public IReadOnlyList<NfRuleEntry> GetRules(NfTable table, string? chain = null)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETRULE, NFTA_RULE_TABLE);
        if (chain is not null)
        {
            request.PutString(NFTA_RULE_CHAIN, chain);
        }

        request.EndMessage();
        return Of(_socket.Query<NfRuleEntry>(request, NfRuleEntry.TryRead, "list rules"), table, entry => entry.Table);
    }

    /// <summary>The sets and maps of a table; empty when there is no such table.</summary>
    public IReadOnlyList<NfSetEntry> GetSets(NfTable table)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETSET, NFTA_SET_TABLE);
        request.EndMessage();
        try
        {
            return Of(_socket.Query<NfSetEntry>(request, NfSetEntry.TryRead, "list sets"), table, entry => entry.Table);
        }
        catch (NetlinkException e) when (e.Errno == Errno.ENOENT)
        {
            return [];
        }
    }

    /// <summary>The flow tables of a table; empty when there is no such table, or the kernel has none.</summary>
    public IReadOnlyList<NfFlowTableEntry> GetFlowTables(NfTable table)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETFLOWTABLE, NFTA_FLOWTABLE_TABLE);
        request.EndMessage();
        return Of(_socket.Query<NfFlowTableEntry>(request, NfFlowTableEntry.TryRead, "list flow tables"), table, entry => entry.Table);
    }

    /// <summary>The named objects of a table; with <paramref name="reset"/> their counters and quotas start again at 0.</summary>
    public IReadOnlyList<NfObjectEntry> GetObjects(NfTable table, bool reset = false)
    {
        NetlinkWriter request = BeginOf(table, reset ? NFT_MSG_GETOBJ_RESET : NFT_MSG_GETOBJ, NFTA_OBJ_TABLE);
        request.EndMessage();
        return Of(_socket.Query<NfObjectEntry>(request, NfObjectEntry.TryRead, "list objects"), table, entry => entry.Table);
    }

    /// <summary>All elements of a set or map, in no order.</summary>
    /// <exception cref="NetlinkException">ENOENT: there is no such table or set.</exception>
    public IReadOnlyList<NfElement> GetElements(NfTable table, string set)
    {
        NetlinkWriter request = ElementsRequest(table, set);
        var all = new List<NfElement>();
        foreach (List<NfElement> part in _socket.Query<List<NfElement>>(request, TryParseElements, "list elements"))
        {
            all.AddRange(part);
        }

        return all;
    }

    /// <summary>The number of elements of a set that was just read. Before Linux 6.16, this lists them.</summary>
    /// <exception cref="NetlinkException">ENOENT: the set was removed.</exception>
    public long CountElements(NfSetEntry entry)
    {
        return entry.ElementCount ?? _socket.Query<long>(ElementsRequest(entry.Table, entry.Set.Name), Count, "count elements").Sum();

        static bool Count(in NetlinkMessage message, out long count)
        {
            count = 0;
            bool hasElements = NfElementReader.TryCreate(message, out NfElementReader reader);
            while (hasElements && reader.TryRead(out _))
            {
                count++;
            }

            return hasElements;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    /// <summary>The elements in one message; false for another kind of message or bad bytes.</summary>
    internal static bool TryParseElements(in NetlinkMessage message, out List<NfElement> elements)
    {
        elements = [];
        if (!NfElementReader.TryCreate(message, out NfElementReader reader))
        {
            return false;
        }

        while (reader.TryRead(out NfElementView element))
        {
            elements.Add(NfElement.From(element));
        }

        return !reader.Malformed;
    }

    internal static bool TryParseGeneration(in NetlinkMessage message, out uint generation)
    {
        generation = 0;
        if (message.Type != MessageType(NFT_MSG_NEWGEN) || !message.Attributes(NfGenMsgLength).TryFind(NFTA_GEN_ID, out NetlinkAttribute id))
        {
            return false;
        }

        generation = id.UInt32BigEndian;
        return true;
    }

    private static NetlinkWriter ElementsRequest(NfTable table, string set)
    {
        NetlinkWriter request = BeginOf(table, NFT_MSG_GETSETELEM, NFTA_SET_ELEM_LIST_TABLE);
        request.PutString(NFTA_SET_ELEM_LIST_SET, set);
        request.EndMessage();
        return request;
    }

    private static List<T> Of<T>(List<T> entries, NfTable table, Func<T, NfTable> tableOf)
    {
        entries.RemoveAll(entry => tableOf(entry) != table);
        return entries;
    }

    private static NetlinkWriter BeginOf(NfTable table, byte message, ushort tableAttribute, NetlinkFlags flags = NetlinkFlags.Dump)
    {
        NetlinkWriter request = Begin(message, flags, table.Family);
        request.PutString(tableAttribute, table.Name);
        return request;
    }

    private static NetlinkWriter Begin(byte message, NetlinkFlags flags, NfFamily family)
    {
        var request = new NetlinkWriter(256);
        request.BeginMessage(MessageType(message), NetlinkFlags.Request | flags, NetlinkSocket.NextSequence());
        request.Reserve(NfGenMsgLength)[0] = (byte)family;
        return request;
    }

    private NfTransaction Prepare(NfTablesBatch batch)
    {
        if (batch.AddsOwnedTable)
        {
            _socket.Descriptor.KeepUntilDisposed();
        }

        return batch.Finished();
    }
}
