using System.Buffers;

namespace SwarmNet.Gossip.Wire;

/// <summary>What a node puts around its messages, and the layers that packets and streams have in common.</summary>
internal sealed record Layers(Keyring Keyring, byte[] Label, bool Compresses = true, byte EncryptionVersion = 1, bool VerifyIncoming = true, bool VerifyOutgoing = true)
{
    /// <summary>Of a compress message, before its codes, at most.</summary>
    private const int CompressHeaderBytes = 17;

    /// <summary>A single message of the protocol is shorter, and has too little that repeats to pay for the header.</summary>
    private const int LeastCompressedBytes = 128;

    public bool Encrypts => VerifyOutgoing && Keyring.Count > 0;

    public bool TakesPlain => !VerifyIncoming || Keyring.Count == 0;

    public int LabelBytes => Label.Length == 0 ? 0 : 2 + Label.Length;

    /// <summary>The most that a message grows, also when keys come later.</summary>
    public int OverheadBytes => LabelBytes + PacketCodec.CrcBytes + Keyring.EncryptedLength(0, EncryptionVersion);

    /// <summary>Reads a compress message. The destination is the limit: 20 KB can become 40 MB.</summary>
    public static OperationStatus Decompress(ReadOnlySpan<byte> message, Span<byte> destination, out int length)
    {
        length = 0;
        MsgPackReader reader = new(message[1..]);
        return MessageFields.TryRead(ref reader, out var fields) && fields.Algo == 0 ? Lzw.Decode(fields.Buf, destination, out length) : OperationStatus.InvalidData;
    }

    /// <summary>Writes the message, as a compress message if that is shorter.</summary>
    public int Compress(ReadOnlySpan<byte> message, Span<byte> destination)
    {
        if (Compresses && message.Length >= LeastCompressedBytes && Lzw.TryEncode(message, destination[CompressHeaderBytes..message.Length], out var length))
        {
            return MessageWriter.Compress(destination, destination.Slice(CompressHeaderBytes, length));
        }

        message.CopyTo(destination);
        return message.Length;
    }

    public int WriteLabel(Span<byte> destination)
    {
        if (Label.Length > 0)
        {
            (destination[0], destination[1]) = ((byte)MessageType.Label, (byte)Label.Length);
            Label.CopyTo(destination[2..]);
        }

        return LabelBytes;
    }

    public bool HasLabel(ReadOnlySpan<byte> source) =>
        source is [(byte)MessageType.Label, var length, .. var rest] ? length == Label.Length && rest.StartsWith(Label) : Label.Length == 0;
}
