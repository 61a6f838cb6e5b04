using System.Buffers;
using System.Buffers.Binary;

namespace SwarmNet.Gossip.Wire;

/// <summary>The layers of a TCP message, outermost first: label (of requests only), encryption, compression.</summary>
internal static class StreamCodec
{
    /// <summary>Largest plain message: the state limit of memberlist.</summary>
    public const int MaxBytes = 20 << 20;

    /// <summary>The same with its layers.</summary>
    public const int MaxSealedBytes = MaxBytes + 512;

    private const int EncryptHeaderBytes = 5;

    public static ReadOnlyMemory<byte> Seal(ReadOnlySpan<byte> message, Layers layers, bool isRequest)
    {
        var stream = new byte[message.Length + layers.OverheadBytes + EncryptHeaderBytes];
        var start = isRequest ? layers.WriteLabel(stream) : 0;
        var rest = stream.AsSpan(start);
        if (!layers.Encrypts)
        {
            return stream.AsMemory(0, start + layers.Compress(message, rest));
        }

        var length = layers.Compress(message, rest[(EncryptHeaderBytes + Keyring.HeaderBytes)..]);
        rest[0] = (byte)MessageType.Encrypt;
        BinaryPrimitives.WriteInt32BigEndian(rest[1..], Keyring.EncryptedLength(length, layers.EncryptionVersion));
        length = layers.Keyring.Encrypt(rest[EncryptHeaderBytes..], length, layers.EncryptionVersion, [.. rest[..EncryptHeaderBytes], .. layers.Label]);
        return stream.AsMemory(0, start + EncryptHeaderBytes + length);
    }

    /// <summary>Finds the plain message in the bytes received so far, of which it may be a part.</summary>
    public static WireStatus Open(ReadOnlyMemory<byte> received, Layers layers, bool isRequest, out ReadOnlyMemory<byte> message)
    {
        message = default;
        if (received.IsEmpty || (received.Span is [(byte)MessageType.Label, .. var label] && (label.IsEmpty || label.Length <= label[0] + 1)))
        {
            return WireStatus.NeedsMore;
        }

        if (isRequest && !layers.HasLabel(received.Span))
        {
            return WireStatus.WrongLabel;
        }

        message = received[(isRequest ? layers.LabelBytes : 0)..];
        var source = message.Span;
        if (source[0] != (byte)MessageType.Encrypt)
        {
            return layers.TakesPlain ? Unwrap(ref message) : WireStatus.NotEncrypted;
        }

        var length = source.Length < EncryptHeaderBytes ? 0 : BinaryPrimitives.ReadUInt32BigEndian(source[1..]);
        if (length > MaxSealedBytes || source.Length < EncryptHeaderBytes + length)
        {
            return length > MaxSealedBytes ? WireStatus.Malformed : WireStatus.NeedsMore;
        }

        var plain = new byte[length];
        var decrypted = layers.Keyring.Decrypt(source.Slice(EncryptHeaderBytes, plain.Length), [.. source[..EncryptHeaderBytes], .. layers.Label], plain);
        message = plain.AsMemory(0, Math.Max(0, decrypted));
        return decrypted < 0 ? WireStatus.WrongKey : Unwrap(ref message) == WireStatus.Complete ? WireStatus.Complete : WireStatus.Malformed;
    }

    private static WireStatus Unwrap(ref ReadOnlyMemory<byte> message)
    {
        var status = Measure(message.Span);
        if (status != WireStatus.Complete || message.Span[0] != (byte)MessageType.Compress)
        {
            return status;
        }

        // Nothing says how long it will be.
        for (var size = 6L * message.Length; ; size *= 4)
        {
            var plain = new byte[Math.Min(size, MaxBytes)];
            var outcome = Layers.Decompress(message.Span, plain, out var length);
            if (outcome != OperationStatus.DestinationTooSmall || size >= MaxBytes)
            {
                message = plain.AsMemory(0, length);
                return outcome == OperationStatus.Done && Measure(message.Span) == WireStatus.Complete ? WireStatus.Complete : WireStatus.Malformed;
            }
        }
    }

    /// <summary>Whether a message is all there: only its own fields tell.</summary>
    private static WireStatus Measure(ReadOnlySpan<byte> source)
    {
        if (source.IsEmpty || (MessageType)source[0] is not (MessageType.Ping or MessageType.Ack or MessageType.PushPull or MessageType.User or MessageType.Compress or MessageType.Error))
        {
            return WireStatus.Malformed;
        }

        MsgPackReader reader = new(source[1..]);
        var isRead = MessageFields.TryRead(ref reader, out var fields);
        for (var i = 0; isRead && i < fields.Nodes; i++)
        {
            isRead = reader.TrySkip();
        }

        var length = 1L + reader.Position + fields.UserStateLen + fields.UserMsgLen;
        return length > MaxBytes || !(isRead || reader.NeedsMore) ? WireStatus.Malformed : isRead && source.Length >= length ? WireStatus.Complete : WireStatus.NeedsMore;
    }
}
