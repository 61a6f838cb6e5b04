using System.Buffers.Binary;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard.Paths;

/// <summary>
/// A datagram between two WireGuard ports, outside the tunnel. It opens the sender's NAT, and its answer shows that a direct path works
/// before traffic is moved there. WireGuard ignores it. It is only a hint: a forged answer can misdirect ciphertext for some seconds.
/// </summary>
/// <remarks>Magic 4, flag 1, sender 2, receiver 8, nonce 8.</remarks>
/// <param name="IsAnswer">It answers a knock.</param>
/// <param name="Sender">The sender's number.</param>
/// <param name="Receiver">The fingerprint of the receiver's key. Hosts of different LANs may have the same address.</param>
/// <param name="Nonce">Chosen for the knock, and repeated by its answer.</param>
internal readonly record struct Knock(bool IsAnswer, ushort Sender, ulong Receiver, ulong Nonce)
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
            bytes[4] == 1,
            BinaryPrimitives.ReadUInt16BigEndian(bytes[5..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[7..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[15..]))
        : null;

    public void WriteTo(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Magic);
        bytes[4] = IsAnswer ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt16BigEndian(bytes[5..], Sender);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[7..], Receiver);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[15..], Nonce);
    }
}
