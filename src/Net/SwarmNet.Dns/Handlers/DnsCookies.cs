using System.Security.Cryptography;
using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>Server cookies (RFC 7873 §4.2, appendix B.2): 8 bytes of time, then 8 of an HMAC over that, the client's cookie and its address.</summary>
internal sealed class DnsCookies(ReadOnlyMemory<byte> secret)
{
    public const int OptionCode = 10;

    /// <summary>The client's and the server's together.</summary>
    public const int Length = 24;

    // As RFC 9018 §4.3.
    private const int LifeSeconds = 3600;
    private const int AheadSeconds = 300;

    // Most clients send no cookies, and a server of only those need not load a cryptographic library.
    private readonly Lazy<byte[]> _secret = new(() => secret.IsEmpty ? RandomNumberGenerator.GetBytes(32) : secret.ToArray());

    public void Issue(ReadOnlySpan<byte> received, DnsPeer client, long unixSeconds, Span<byte> cookie)
    {
        Span<byte> input = stackalloc byte[32];
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        received[..8].CopyTo(input);
        WriteInt64BigEndian(input[8..], unixSeconds);
        WriteUInt128BigEndian(input[16..], client.Address);
        HMACSHA256.HashData(_secret.Value, input, hash);
        input[..16].CopyTo(cookie);
        hash[..8].CopyTo(cookie[16..]);
    }

    public bool IsValid(ReadOnlySpan<byte> received, DnsPeer client, long unixSeconds)
    {
        var issued = received.Length == Length ? ReadInt64BigEndian(received[8..]) : long.MinValue;
        if (issued < unixSeconds - LifeSeconds || issued > unixSeconds + AheadSeconds)
        {
            return false;
        }

        Span<byte> expected = stackalloc byte[Length];
        Issue(received, client, issued, expected);
        return CryptographicOperations.FixedTimeEquals(expected, received);
    }
}
