using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>The only place where rows change: keeps the indexes, the bounds and the events about others' entries in step, and ends tombstones.</summary>
internal sealed class RowStore(TableContext context) : IScheduled
{
    public const int MaxBytes = 128 << 20;
    public const int MaxBytesOfOne = 4 << 20;
    public const int MaxRows = 500_000;
    public const int MaxTombstones = 20_000;

    public static readonly TimeSpan TombstoneLife = TimeSpan.FromMinutes(30);

    /// <summary>Tombstones that make way for entries are at least this old: gossip is long done with them.</summary>
    private static readonly TimeSpan s_leastLife = TimeSpan.FromMinutes(1);

    private readonly Quota _quota = new(MaxBytes, MaxBytesOfOne);
    private readonly SortedSet<Row> _tombstones = new(Comparer<Row>.Create(static (a, b) => (a.ReapAt, a.Serial).CompareTo((b.ReapAt, b.Serial))));
    private long _serial;

    public event Action<TableEvent>? Changed;

    public int Count { get; private set; }

    public int Tombstones => _tombstones.Count;

    /// <summary>Without tombstones.</summary>
    public int OwnBytes { get; private set; }

    public TimeSpan Due => _tombstones.Min?.ReapAt ?? TimeSpan.MaxValue;

    public void Tick()
    {
        while (Due <= context.Now)
        {
            Remove(_tombstones.Min!);
        }
    }

    public bool MakeRoom(Peer owner, int bytes, bool isNewKey)
    {
        while ((bytes > 0 && !_quota.Fits(owner.Name, bytes)) || (isNewKey && Count >= MaxRows))
        {
            if (Due > context.Now + TombstoneLife - s_leastLife)
            {
                return false;
            }

            Remove(_tombstones.Min!);
        }

        return true;
    }

    public void Put(Row row)
    {
        if (!row.Network.Tables.TryGetValue(row.Table, out var table))
        {
            row.Network.Tables[row.Table] = table = [];
        }

        if (table.Remove(row.Entry.Key, out var old))
        {
            Index(old, -1);
        }

        row.Serial = ++_serial;
        Index(table[row.Entry.Key] = row, 1);
        if (row.IsVisible)
        {
            Tell(old is { IsVisible: true } ? TableEventKind.Update : TableEventKind.Create, row);
        }
        else if (old is { IsVisible: true })
        {
            Tell(TableEventKind.Delete, old);
        }

        if (Tombstones > MaxTombstones)
        {
            Remove(_tombstones.Min!);
        }
    }

    public void Remove(IEnumerable<Row> rows) => rows.ToList().ForEach(Remove);

    public void SetHidden(Peer owner, bool isHidden)
    {
        if (owner.IsHidden != isHidden)
        {
            owner.IsHidden = isHidden;
            foreach (var row in owner.Attachments.Values.SelectMany(attachment => attachment.Rows).Where(row => !row.IsDeleted))
            {
                Tell(isHidden ? TableEventKind.Delete : TableEventKind.Create, row);
            }
        }
    }

    private void Remove(Row row)
    {
        var table = row.Network.Tables[row.Table];
        if (table.Remove(row.Entry.Key) && table.Count == 0)
        {
            row.Network.Tables.Remove(row.Table);
        }

        Index(row, -1);
        if (row.IsVisible)
        {
            Tell(TableEventKind.Delete, row);
        }
    }

    private void Index(Row row, int sign)
    {
        Count += sign;
        _quota.Add(row.Entry.OwnerNode, sign * row.Bytes);
        _ = sign > 0 ? row.Owner.Rows.Add(row) : row.Owner.Rows.Remove(row);
        if (row.IsDeleted)
        {
            _ = sign > 0 ? _tombstones.Add(row) : _tombstones.Remove(row);
        }
        else if (row.Owner.Peer == context.Self)
        {
            OwnBytes += sign * row.Bytes;
        }
    }

    private void Tell(TableEventKind kind, Row row)
    {
        if (row.Owner.Peer != context.Self)
        {
            Changed?.Invoke(new(kind, row.Network.Id, row.Table, row.Entry.Key, row.Entry.Value, row.Entry.OwnerNode));
        }
    }
}
