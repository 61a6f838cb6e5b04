using System.Buffers.Binary;
using System.IO.Hashing;

namespace SwarmNet.Gossip.Wire;

/// <summary>The layers of a UDP packet, outermost first: label, encryption, CRC, compression.</summary>
internal static class PacketCodec
{
    /// <summary>Of a packet, and of its plain message: senders compress what would have fitted anyway.</summary>
    public const int MaxBytes = 64 << 10;

    public const int CrcBytes = 5;

    /// <summary>The packet needs <see cref="Layers.OverheadBytes"/> more than the message; returns its length.</summary>
    public static int Seal(ReadOnlySpan<byte> message, Layers layers, bool hasCrc, Span<byte> packet)
    {
        var rest = packet[layers.WriteLabel(packet)..];
        var plain = rest[(layers.Encrypts ? Keyring.HeaderBytes : 0)..];
        var length = layers.Compress(message, plain[(hasCrc ? CrcBytes : 0)..]);
        if (hasCrc)
        {
            plain[0] = (byte)MessageType.Crc;
            BinaryPrimitives.WriteUInt32BigEndian(plain[1..], Crc32.HashToUInt32(plain.Slice(CrcBytes, length)));
            length += CrcBytes;
        }

        return layers.LabelBytes + (layers.Encrypts ? layers.Keyring.Encrypt(rest, length, layers.EncryptionVersion, layers.Label) : length);
    }

    /// <summary>The scratch has twice <see cref="MaxBytes"/>; the message is a part of it, or of the packet.</summary>
    public static WireStatus Open(ReadOnlySpan<byte> packet, Layers layers, Span<byte> scratch, out ReadOnlySpan<byte> message)
    {
        message = default;
        if (!layers.HasLabel(packet))
        {
            return WireStatus.WrongLabel;
        }

        message = packet[layers.LabelBytes..];
        if (layers.Keyring.Count > 0 && layers.Keyring.Decrypt(message, layers.Label, scratch) is >= 0 and var decrypted)
        {
            message = scratch[..decrypted];
        }
        else if (!layers.TakesPlain)
        {
            // A plain ping starts as ciphertext does.
            return WireStatus.WrongKey;
        }

        if (message is [(byte)MessageType.Crc, _, _, _, _, .. var covered])
        {
            if (BinaryPrimitives.ReadUInt32BigEndian(message[1..]) != Crc32.HashToUInt32(covered))
            {
                return WireStatus.WrongChecksum;
            }

            message = covered;
        }

        // Only here, where senders put it. Further inside, each one would multiply the work that a packet makes.
        if (message is [(byte)MessageType.Compress, ..])
        {
            message = Layers.Decompress(message, scratch[MaxBytes..], out var length) == System.Buffers.OperationStatus.Done ? scratch.Slice(MaxBytes, length) : default;
        }

        return message.IsEmpty ? WireStatus.Malformed : WireStatus.Complete;
    }
}
