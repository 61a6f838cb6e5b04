using System.Text;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Serf;

/// <summary>Serf's tags and key queries (serf/messages.go and serf/internal_query.go): a type byte, then msgpack.</summary>
internal static class SerfCodec
{
    private const byte Query = 4;
    private const byte QueryResponse = 5;
    private const byte KeyRequest = 7;
    private const byte KeyResponse = 8;
    private const byte TagMagic = 0xFF;

    // For field names, numbers and lengths.
    private const int FixedBytes = 128;

    public static byte[] Tags(IReadOnlyDictionary<string, string> tags)
    {
        GossipOptions.Within(tags.Count, 0, Member.MaxMetaBytes, "The number of Serf tags");
        var buffer = new byte[FixedBytes + tags.Sum(tag => Encoding.UTF8.GetByteCount(tag.Key + tag.Value) + 10)];
        MsgPackWriter writer = new(buffer);
        writer.WriteByte(TagMagic);
        writer.WriteBytes([0xDE, (byte)(tags.Count >> 8), (byte)tags.Count]); // map 16
        foreach (var (name, value) in tags)
        {
            writer.WriteField(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value));
        }

        GossipOptions.Within(writer.Position, 0, Member.MaxMetaBytes, "The length of the Serf tags in bytes");
        return buffer[..writer.Position];
    }

    /// <summary>Null for any other message, and for a malformed one.</summary>
    public static KeyQuery? ReadKeyQuery(ReadOnlySpan<byte> message)
    {
        if (message is not [Query, ..])
        {
            return null;
        }

        MsgPackReader reader = new(message[1..]);
        ulong time = 0, id = 0, port = 0;
        ReadOnlySpan<byte> address = default, name = default, payload = default;
        var isRead = reader.TryReadMapHeader(out var count);
        for (; isRead && count > 0; count--)
        {
            isRead = reader.TryReadRaw(out var field) && Encoding.UTF8.GetString(field) switch
            {
                "LTime" => reader.TryReadUnsigned(out time),
                "ID" => reader.TryReadUnsigned(out id),
                "Port" => reader.TryReadUnsigned(out port),
                "Addr" => reader.TryReadRaw(out address),
                "Name" => reader.TryReadRaw(out name),
                "Payload" => reader.TryReadRaw(out payload),
                _ => reader.TrySkip(),
            };
        }

        return isRead && port <= ushort.MaxValue && MemberAddress.Read(address, (ushort)port) is { } source
            && Encoding.UTF8.GetString(name) is (KeyQuery.Install or KeyQuery.Use or KeyQuery.Remove or KeyQuery.List) and var operation
                ? new(time, id, source, operation, ReadKey(payload))
                : null;
    }

    /// <param name="query">What is answered.</param>
    /// <param name="from">This node's name.</param>
    /// <param name="error">Null for success.</param>
    /// <param name="keys">In base 64, the primary first.</param>
    public static byte[] Answer(KeyQuery query, ReadOnlySpan<byte> from, string? error, IReadOnlyList<string> keys)
    {
        var text = Encoding.UTF8.GetBytes(error ?? "");
        var payload = new byte[FixedBytes + text.Length + keys.Sum(key => 2 * (key.Length + 3))];
        MsgPackWriter writer = new(payload);
        writer.WriteByte(KeyResponse);
        writer.WriteMapHeader(4);
        writer.WriteField("Result"u8, error is null);
        writer.WriteField("Message"u8, text);
        writer.WriteField("PrimaryKey"u8, Encoding.UTF8.GetBytes(keys.Count > 0 ? keys[0] : ""));
        writer.WriteRaw("Keys"u8);
        writer.WriteBytes([0xDC, (byte)(keys.Count >> 8), (byte)keys.Count]); // array 16
        foreach (var key in keys)
        {
            writer.WriteRaw(Encoding.UTF8.GetBytes(key));
        }

        var message = new byte[FixedBytes + from.Length + writer.Position];
        MsgPackWriter outer = new(message);
        outer.WriteByte(QueryResponse);
        outer.WriteMapHeader(4);
        outer.WriteField("LTime"u8, query.Time);
        outer.WriteField("ID"u8, query.Id);
        outer.WriteField("From"u8, from);
        outer.WriteField("Payload"u8, payload.AsSpan(0, writer.Position));
        return message[..outer.Position];
    }

    private static byte[] ReadKey(ReadOnlySpan<byte> payload)
    {
        MsgPackReader reader = new(payload is [KeyRequest, .. var rest] ? rest : []);
        return reader.TryReadMapHeader(out _) && reader.TryReadRaw(out var field) && field.SequenceEqual("Key"u8)
            && reader.TryReadRaw(out var key) ? key.ToArray() : [];
    }
}
