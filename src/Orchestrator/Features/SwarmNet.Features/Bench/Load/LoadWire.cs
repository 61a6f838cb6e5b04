using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Features.Bench.Load;

/// <summary>
/// The load protocol. Every connection and datagram starts with a message that has the key's digest and a mode. The server never sends
/// more than it received on a connection, and never answers a datagram.
/// </summary>
internal static class LoadWire
{
    public const int MessageSize = 64;
    public const int KeySize = 16;
    public const int BulkSize = 128 << 10;

    /// <summary>The server discards what follows, and sends the number of bytes when the client has closed its half.</summary>
    public const byte Discard = 1;

    /// <summary>The server returns this message and each later one.</summary>
    public const byte Echo = 2;

    /// <summary>The server answers with a <see cref="ServerStatus"/>.</summary>
    public const byte Status = 3;

    public static byte[] Hello(string key, byte mode)
    {
        var message = new byte[MessageSize];
        SHA256.HashData(Encoding.UTF8.GetBytes("swarm-bench/1 " + key)).AsSpan(0, KeySize).CopyTo(message);
        message[KeySize] = mode;
        return message;
    }
}
