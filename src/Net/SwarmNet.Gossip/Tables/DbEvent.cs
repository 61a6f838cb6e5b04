using System.Text.Unicode;

namespace SwarmNet.Gossip.Tables;

/// <summary>networkdb's <c>NodeEvent</c>, <c>NetworkEvent</c> or <c>TableEvent</c>: each has the fields of the one before, and more.</summary>
internal ref struct DbEvent
{
    public const ulong Join = 1;
    public const ulong Leave = 2;
    public const ulong Create = 1;
    public const ulong Update = 2;
    public const ulong Delete = 3;

    /// <summary>Ours, which Docker's engines skip. On a join in a bulk sync: the sender has that node's entries.</summary>
    public const int IsHeardField = 100;

    public ulong Type;
    public ulong Time;
    public ReadOnlySpan<byte> Node;
    public ReadOnlySpan<byte> Network;
    public ReadOnlySpan<byte> Table;
    public ReadOnlySpan<byte> Key;
    public ReadOnlySpan<byte> Value;
    public int ResidualSeconds;
    public bool IsHeard;

    public static bool TryRead(ReadOnlySpan<byte> message, out DbEvent read)
    {
        read = default;
        ProtoReader fields = new(message);
        while (fields.Next())
        {
            switch (fields.Field)
            {
                case 1: read.Type = fields.Number; break;
                case 2: read.Time = fields.Number; break;
                case 3: read.Node = fields.Bytes; break;
                case 4: read.Network = fields.Bytes; break;
                case 5: read.Table = fields.Bytes; break;
                case 6: read.Key = fields.Bytes; break;
                case 7: read.Value = fields.Bytes; break;
                case 8: read.ResidualSeconds = (int)fields.Number; break;
                case IsHeardField: read.IsHeard = fields.Number != 0; break;
            }
        }

        return fields.IsAtEnd && Utf8.IsValid(read.Table) && Utf8.IsValid(read.Key);
    }
}
