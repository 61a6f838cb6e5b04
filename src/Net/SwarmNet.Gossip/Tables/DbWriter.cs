using System.Numerics;
using System.Text;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tables;

/// <summary>Writes networkdb's protobuf messages into a buffer that grows. As a sink it takes the parts of a compound, up to <see cref="Limit"/>.</summary>
internal sealed class DbWriter : IMessageSink
{
    /// <summary>Around the only part of a packet: the envelope's type, and three tags with lengths.</summary>
    public const int OverheadBytes = 14;

    private readonly Stack<int> _open = [];
    private byte[] _bytes = new byte[256];

    public int Length { get; private set; }

    public int Limit { get; init; } = GossipNode.MaxReliableBytes - 64;

    /// <summary>Opens an envelope.</summary>
    public DbWriter Begin(DbMessage type) => Number(1, (ulong)type).Open(2);

    /// <summary>Opens a field that holds a message.</summary>
    public DbWriter Open(int field)
    {
        Varint(((ulong)field << 3) | 2);
        Take(1);
        _open.Push(Length);
        return this;
    }

    public DbWriter Close()
    {
        // One byte was left for the length.
        var start = _open.Pop();
        var length = Length - start;
        var more = BitOperations.Log2((uint)length) / 7;
        Take(more);
        _bytes.AsSpan(start, length).CopyTo(_bytes.AsSpan(start + more));
        Length = start - 1;
        Varint((ulong)length);
        Length += length;
        return this;
    }

    /// <summary>Closes what is open. Valid until the next message is begun.</summary>
    public ReadOnlySpan<byte> Finish()
    {
        while (_open.Count > 0)
        {
            Close();
        }

        (var length, Length) = (Length, 0);
        return _bytes.AsSpan(0, length);
    }

    public DbWriter Number(int field, ulong value)
    {
        if (value != 0)
        {
            Varint((ulong)field << 3);
            Varint(value);
        }

        return this;
    }

    public DbWriter Flag(int field, bool value) => Number(field, value ? 1u : 0);

    public DbWriter Text(int field, string text)
    {
        Encoding.UTF8.GetBytes(text, Open(field).Take(Encoding.UTF8.GetByteCount(text)));
        return Close();
    }

    public bool TryAdd(scoped ReadOnlySpan<byte> message)
    {
        // The envelope's first four bytes are written already.
        var fits = Length - 4 + OverheadBytes + message.Length <= Limit;
        if (fits)
        {
            Open(1).Bytes(1, message).Close();
        }

        return fits;
    }

    public ReadOnlySpan<byte> NodeEvent(string node, ulong time, bool isLeaving) =>
        Begin(DbMessage.NodeEvent).Number(1, isLeaving ? DbEvent.Leave : DbEvent.Join).Number(2, time).Text(3, node).Finish();

    public ReadOnlySpan<byte> NetworkEvent(Attachment attachment, bool isHeard = false) =>
        Begin(DbMessage.NetworkEvent).Number(1, attachment.IsLeaving ? DbEvent.Leave : DbEvent.Join).Number(2, attachment.Time)
            .Text(3, attachment.Peer.Name).Text(4, attachment.NetworkId).Flag(DbEvent.IsHeardField, isHeard).Finish();

    public ReadOnlySpan<byte> TableEvent(Row row, TimeSpan now, bool isUpdate = false) =>
        Begin(DbMessage.TableEvent).Number(1, row.IsDeleted ? DbEvent.Delete : isUpdate ? DbEvent.Update : DbEvent.Create).Number(2, row.Entry.LamportTime)
            .Text(3, row.Entry.OwnerNode).Text(4, row.Network.Id).Text(5, row.Table).Text(6, row.Entry.Key).Bytes(7, row.Entry.Value.Span)
            .Number(8, row.ReapAt is { } end ? (ulong)Math.Max(1, (end - now).TotalSeconds) : 0).Finish();

    public ReadOnlySpan<byte> ReceiptRequest(Row row, ulong serial) =>
        Begin(DbMessage.ReceiptRequest).Number(1, serial).Number(2, row.Entry.LamportTime).Text(3, row.Entry.OwnerNode).Text(4, row.Network.Id).Text(5, row.Table).Text(6, row.Entry.Key).Finish();

    public ReadOnlySpan<byte> Receipt(string node, ulong serial) => Begin(DbMessage.Receipt).Number(1, serial).Text(3, node).Finish();

    public DbWriter Bytes(int field, scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Open(field).Take(bytes.Length));
        return Close();
    }

    private void Varint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            Take(1)[0] = (byte)(value | 0x80);
        }

        Take(1)[0] = (byte)value;
    }

    private Span<byte> Take(int count)
    {
        if (Length + count > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(Length + count, 2 * _bytes.Length));
        }

        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }
}
