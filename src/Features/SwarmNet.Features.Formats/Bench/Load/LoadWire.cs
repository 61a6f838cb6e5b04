using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Features.Bench.Load;

/// <summary>
/// The load protocol. Every connection and datagram starts with a message that has the key's digest and a mode. The server never sends
/// more than it received on a connection, and never answers a datagram.
/// </summary>
internal static class LoadWire
{
    /// <summary>The smallest message, and the default.</summary>
    public const int MessageSize = 64;
    public const int KeySize = 16;
    public const int BulkSize = 128 << 10;

    /// <summary>The server discards what follows, and sends the number of bytes when the client has closed its half.</summary>
    public const byte Discard = 1;

    /// <summary>The server returns this message and each later one.</summary>
    public const byte Echo = 2;

    /// <summary>The server answers with a <c>ServerStatus</c>.</summary>
    public const byte Status = 3;

    private const int SizeOffset = KeySize + 1;

    public static byte[] Hello(string key, byte mode, int size = MessageSize)
    {
        // Links that compress would flatter zeros.
        var message = new byte[size];
        Random.Shared.NextBytes(message.AsSpan(MessageSize));
        SHA256.HashData(Encoding.UTF8.GetBytes("swarm-bench/1 " + key)).AsSpan(0, KeySize).CopyTo(message);
        message[KeySize] = mode;
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(SizeOffset), (ushort)size);
        return message;
    }

    /// <summary>The size of each message of the connection that starts with this one. Clients of revision 0 leave it at 0.</summary>
    public static int SizeOf(ReadOnlySpan<byte> hello) =>
        Math.Max(MessageSize, (int)BinaryPrimitives.ReadUInt16BigEndian(hello[SizeOffset..]));
}
