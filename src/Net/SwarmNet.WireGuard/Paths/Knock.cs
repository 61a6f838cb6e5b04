using System.Buffers.Binary;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Paths;

/// <summary>
/// A datagram between two WireGuard ports, outside the tunnel. It opens the sender's NAT, and its answer shows that a direct path works
/// before traffic is moved there. WireGuard ignores it. It is only a hint: a forged answer can misdirect ciphertext for some seconds.
/// </summary>
/// <remarks>Magic 4, kind 1, sender 2, receiver 8, nonce 8.</remarks>
/// <param name="Kind">Its purpose.</param>
/// <param name="Sender">The sender's number.</param>
/// <param name="Receiver">The fingerprint of the receiver's key. Hosts of different LANs may have the same address.</param>
/// <param name="Nonce">Chosen for a request, and repeated by its answer; in a key change, the receiver's token.</param>
internal readonly record struct Knock(KnockKind Kind, ushort Sender, ulong Receiver, ulong Nonce)
{
    public const uint Magic = 0x73776b31;
    public const int Length = 23;

    public static ulong FingerprintOf(WireGuardKey key)
    {
        Span<byte> bytes = stackalloc byte[WireGuardKey.Length];
        key.WriteTo(bytes);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes);
    }

    public static Knock? Parse(ReadOnlySpan<byte> bytes) => bytes.Length == Length && BinaryPrimitives.ReadUInt32BigEndian(bytes) == Magic
        ? new Knock(
            (KnockKind)bytes[4],
            BinaryPrimitives.ReadUInt16BigEndian(bytes[5..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[7..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[15..]))
        : null;

    public void WriteTo(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Magic);
        bytes[4] = (byte)Kind;
        BinaryPrimitives.WriteUInt16BigEndian(bytes[5..], Sender);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[7..], Receiver);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[15..], Nonce);
    }
}

/// <summary>The purpose of a <see cref="Knock"/>.</summary>
internal enum KnockKind : byte
{
    Request,
    Answer,

    /// <summary>The sender's device has its next key.</summary>
    KeyChanged,

    /// <summary>All that the sender's device had queued before that has left it.</summary>
    UseNewKey,
}
