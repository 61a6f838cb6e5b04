namespace SwarmNet.Gossip.Wire;

/// <summary>
/// Writes memberlist's messages, type byte first, map keys in ASCII order; those of packets into a buffer of <see cref="MaxBytes"/>. What readers can do without is left out:
/// an empty payload, and the source of a ping, which the packet has.
/// </summary>
internal static class MessageWriter
{
    /// <summary>Of any message beside its names and data.</summary>
    public const int FixedBytes = 96;

    public const int MaxBytes = FixedBytes + Member.MaxNameBytes + Member.MaxMetaBytes;

    public static ReadOnlySpan<byte> Ping(Span<byte> buffer, uint seqNo, scoped ReadOnlySpan<byte> node)
    {
        var writer = Start(buffer, MessageType.Ping, 2);
        writer.WriteField("Node"u8, node);
        writer.WriteField("SeqNo"u8, seqNo);
        return buffer[..writer.Position];
    }

    public static ReadOnlySpan<byte> IndirectPing(Span<byte> buffer, uint seqNo, Member target, bool wantsNack)
    {
        var writer = Start(buffer, MessageType.IndirectPing, 5);
        writer.WriteField("Nack"u8, wantsNack);
        writer.WriteField("Node"u8, target.Utf8Name);
        writer.WriteField("Port"u8, target.Address.Port);
        writer.WriteField("SeqNo"u8, seqNo);
        writer.WriteField("Target"u8, target.Address.Write(stackalloc byte[16]));
        return buffer[..writer.Position];
    }

    public static ReadOnlySpan<byte> Ack(Span<byte> buffer, uint seqNo, uint digest = 0, scoped ReadOnlySpan<byte> payload = default)
    {
        var writer = Start(buffer, MessageType.Ack, 1 + (digest == 0 ? 0 : 1) + (payload.IsEmpty ? 0 : 1));
        if (digest != 0)
        {
            writer.WriteField("D"u8, digest);
        }

        if (!payload.IsEmpty)
        {
            writer.WriteField("Payload"u8, payload);
        }

        writer.WriteField("SeqNo"u8, seqNo);
        return buffer[..writer.Position];
    }

    public static ReadOnlySpan<byte> Nack(Span<byte> buffer, uint seqNo)
    {
        var writer = Start(buffer, MessageType.Nack, 1);
        writer.WriteField("SeqNo"u8, seqNo);
        return buffer[..writer.Position];
    }

    /// <summary>A suspect or dead message.</summary>
    public static ReadOnlySpan<byte> Accusation(Span<byte> buffer, MessageType type, Member member, scoped ReadOnlySpan<byte> from)
    {
        var writer = Start(buffer, type, 3);
        writer.WriteField("From"u8, from);
        writer.WriteField("Incarnation"u8, member.Incarnation);
        writer.WriteField("Node"u8, member.Utf8Name);
        return buffer[..writer.Position];
    }

    public static ReadOnlySpan<byte> Alive(Span<byte> buffer, Member member)
    {
        var writer = Start(buffer, MessageType.Alive, 6);
        Describe(ref writer, member, isState: false);
        return buffer[..writer.Position];
    }

    public static ReadOnlyMemory<byte> PushPull(IReadOnlyList<Member> members, ReadOnlySpan<byte> userState, bool isJoin)
    {
        var buffer = new byte[FixedBytes + members.Sum(member => FixedBytes + member.Utf8Name.Length + member.Meta.Length) + userState.Length];
        var writer = Start(buffer, MessageType.PushPull, 3);
        writer.WriteField("Join"u8, isJoin);
        writer.WriteField("Nodes"u8, (ulong)members.Count);
        writer.WriteField("UserStateLen"u8, (ulong)userState.Length);
        foreach (var member in members)
        {
            writer.WriteMapHeader(7);
            Describe(ref writer, member, isState: true);
        }

        writer.WriteBytes(userState);
        return buffer.AsMemory(0, writer.Position);
    }

    /// <summary>The TCP form of a user message: header map, then the bytes.</summary>
    public static ReadOnlyMemory<byte> UserStream(ReadOnlySpan<byte> message)
    {
        var buffer = new byte[FixedBytes + message.Length];
        var writer = Start(buffer, MessageType.User, 1);
        writer.WriteField("UserMsgLen"u8, (ulong)message.Length);
        writer.WriteBytes(message);
        return buffer.AsMemory(0, writer.Position);
    }

    public static ReadOnlyMemory<byte> Error(string error)
    {
        var text = System.Text.Encoding.UTF8.GetBytes(error);
        var buffer = new byte[FixedBytes + text.Length];
        var writer = Start(buffer, MessageType.Error, 1);
        writer.WriteField("Error"u8, text);
        return buffer.AsMemory(0, writer.Position);
    }

    /// <summary>The codes may stand in the buffer, behind room for the header.</summary>
    public static int Compress(Span<byte> buffer, ReadOnlySpan<byte> codes)
    {
        var writer = Start(buffer, MessageType.Compress, 2);
        writer.WriteField("Algo"u8, 0ul);
        writer.WriteField("Buf"u8, codes);
        return writer.Position;
    }

    private static MsgPackWriter Start(Span<byte> buffer, MessageType type, int fields)
    {
        MsgPackWriter writer = new(buffer);
        writer.WriteByte((byte)type);
        writer.WriteMapHeader(fields);
        return writer;
    }

    private static void Describe(ref MsgPackWriter writer, Member member, bool isState)
    {
        writer.WriteField("Addr"u8, member.Address.Write(stackalloc byte[16]));
        writer.WriteField("Incarnation"u8, member.Incarnation);
        writer.WriteField("Meta"u8, member.Meta.Span);
        writer.WriteField(isState ? "Name"u8 : "Node"u8, member.Utf8Name);
        writer.WriteField("Port"u8, member.Address.Port);
        if (isState)
        {
            writer.WriteField("State"u8, (ulong)member.State);
        }

        var (protocol, program) = (member.ProtocolVersion, member.DelegateVersion);
        writer.WriteField("Vsn"u8, [protocol.Min, protocol.Max, protocol.Current, program.Min, program.Max, program.Current]);
    }
}
