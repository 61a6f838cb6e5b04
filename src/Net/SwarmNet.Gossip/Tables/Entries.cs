using System.Text;

namespace SwarmNet.Gossip.Tables;

/// <summary>The rules for entries: this node's changes, and which of others' are taken and passed on. What is no news allocates nothing.</summary>
internal sealed class Entries(TableContext context, RowStore rows, TableGossip gossip, Pushes pushes, SyncQuestions questions)
{
    /// <summary>Tags, lengths and numbers of an entry in a bulk sync.</summary>
    private const int FixedBytes = 48;

    public void Create(string networkId, string table, string key, ReadOnlySpan<byte> value)
    {
        if (Attached(networkId).Find(table, key) is { IsDeleted: false } row)
        {
            throw new GossipException($"The table {table} of network {networkId} has an entry {key} of node {row.Entry.OwnerNode} already.");
        }

        Write(Attached(networkId), table, key, value.ToArray(), DbEvent.Create, 0);
    }

    public void Update(string networkId, string table, string key, ReadOnlySpan<byte> value) =>
        Write(Attached(networkId), table, key, value.ToArray(), DbEvent.Update, Owned(networkId, table, key).Bytes);

    public void Delete(string networkId, string table, string key) => Rewrite(Owned(networkId, table, key), DbEvent.Delete);

    /// <summary>With <paramref name="provesOwner"/>, the sender is taken to have all entries of this one's owner.</summary>
    public void Hear(in DbEvent change, Source source, bool provesOwner)
    {
        var time = context.TableClock.Witness(change.Time);
        if (change.Type is < DbEvent.Create or > DbEvent.Delete || context.Networks.Find(change.Network) is not { } network)
        {
            return;
        }

        if (context.Find(change.Node)?.Attachments.GetValueOrDefault(network.Id) is not { IsLeaving: false, Peer.IsDropped: false } owner)
        {
            network.Refused |= Network.BitOf(change.Node);
            return;
        }

        if (provesOwner)
        {
            network.HearOf(owner);
        }

        var old = network.Tables.Find(change.Table)?.Find(change.Key);
        if (old is not null && old.Owner != owner)
        {
            (owner.Rival, old.Owner.Rival) = (old.Owner, owner);
        }

        if (time < old?.Entry.LamportTime || (time == old?.Entry.LamportTime && !BreaksTie(change, owner, old)))
        {
            return;
        }

        var bytes = FixedBytes + change.Node.Length + change.Network.Length + change.Table.Length + change.Key.Length + change.Value.Length;
        if (owner == network.Own && old?.Owner == owner)
        {
            // Not from us: what we say later overrules it. An update would do, but Docker's engines take one of a peer for its removal.
            context.TableClock.Overtake(change.Time);
            Rewrite(old, old.IsDeleted ? DbEvent.Delete : DbEvent.Create);
        }
        else if (!rows.MakeRoom(owner.Peer, bytes - (old?.Owner == owner ? old.Bytes : 0), isNewKey: old is null))
        {
            GossipTelemetry.Dropped("TablesFull");
            context.OverflowedAt = change.Type == DbEvent.Delete && old is null ? context.OverflowedAt : context.Now;
        }
        else if (owner != network.Own)
        {
            var life = TimeSpan.FromSeconds(change.ResidualSeconds) is { Ticks: > 0 } said && said < RowStore.TombstoneLife ? said : RowStore.TombstoneLife;
            TableEntry entry = new(old?.Entry.Key ?? Encoding.UTF8.GetString(change.Key), change.Value.ToArray(), owner.Peer.Name, time);
            Row row = new(network, owner, old?.Table ?? Encoding.UTF8.GetString(change.Table), entry, bytes, change.Type == DbEvent.Delete ? context.Now + life : null);
            rows.Put(row);
            TableTelemetry.Changes.Add(1, new KeyValuePair<string, object?>("source", Enum.GetName(source)));

            // Nodes forget tombstones at different times, and must not keep telling each other of them.
            if (!row.IsDeleted || old is not null || (source != Source.Gossip && life > RowStore.TombstoneLife / 6 && rows.Tombstones < RowStore.MaxTombstones))
            {
                PassOn(row, source, change.Type == DbEvent.Update);
            }
        }
        else if (old is null && change.Type != DbEvent.Delete)
        {
            // The sender has missed that this node left the network for a while, or a tombstone that is gone.
            Write(network, Encoding.UTF8.GetString(change.Table), Encoding.UTF8.GetString(change.Key), change.Value.ToArray(), DbEvent.Delete, bytes);
        }
    }

    /// <summary>Of two owners the larger name wins. Another value in this node's name is from before it was restarted.</summary>
    private static bool BreaksTie(in DbEvent change, Attachment owner, Row old) => owner != old.Owner
        ? string.CompareOrdinal(owner.Peer.Name, old.Entry.OwnerNode) > 0
        : owner == old.Network.Own && change.Type != DbEvent.Delete && (old.IsDeleted || !change.Value.SequenceEqual(old.Entry.Value.Span));

    private void PassOn(Row row, Source source, bool isUpdate)
    {
        // What a newcomer fetches is news to nobody else.
        var isNews = source is Source.Gossip or Source.Offer || (source == Source.Answer && row.Network.IsSettled);
        if (isNews && !gossip.TryAdd(row, isUpdate) && source != Source.Gossip && !row.IsDeleted && !row.Network.Backlog.IsActive)
        {
            questions.Sync(row.Network, context.Profile.GossipNodes);
        }
    }

    private Network Attached(string id) => context.Networks.GetValueOrDefault(id) ?? throw new GossipException($"This node is not attached to network {id}; join it first.");

    public Row Owned(string networkId, string table, string key) => Attached(networkId).Find(table, key) is { IsDeleted: false } row && row.Owner.Peer == context.Self
        ? row : throw new GossipException($"The table {table} of network {networkId} has no entry {key} of this node.");

    private void Rewrite(Row row, ulong type) => Write(row.Network, row.Table, row.Entry.Key, row.Entry.Value, type, row.Bytes);

    private void Write(Network network, string table, string key, ReadOnlyMemory<byte> value, ulong type, int freedBytes)
    {
        var bytes = FixedBytes + Encoding.UTF8.GetByteCount(context.Self.Name + network.Id + table + key) + value.Length;
        if ((long)rows.OwnBytes + bytes - freedBytes > RowStore.MaxBytesOfOne)
        {
            throw new GossipException($"The entry {key} of {bytes} bytes does not fit: a node's entries may take {RowStore.MaxBytesOfOne} bytes, and this one's take {rows.OwnBytes}.");
        }

        // Stored even without room: others cannot crowd out this node's own.
        rows.MakeRoom(context.Self, bytes - freedBytes, isNewKey: freedBytes == 0);
        TableEntry entry = new(key, value, context.Self.Name, context.TableClock.Next());
        Row row = new(network, network.Own, table, entry, bytes, type == DbEvent.Delete ? context.Now + RowStore.TombstoneLife : null)
        {
            IsUpdate = type == DbEvent.Update,
        };
        rows.Put(row);
        if (!gossip.TryAddOwn(row, row.IsUpdate))
        {
            pushes.Add(row);
        }
    }
}
