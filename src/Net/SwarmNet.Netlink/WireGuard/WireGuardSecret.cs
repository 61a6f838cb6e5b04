using System.Security.Cryptography;

namespace SwarmNet.Netlink.WireGuard;

/// <summary>A private or a preshared key. It does not show in messages; batches and the buffer of the socket that carried it are not wiped.</summary>
public readonly record struct WireGuardSecret
{
    /// <summary>From its 32 bytes.</summary>
    public WireGuardSecret(ReadOnlySpan<byte> bytes) => Bytes = new WireGuardKey(bytes);

    internal WireGuardKey Bytes { get; private init; }

    /// <summary>A new one, good for either purpose. The kernel tells the public key of a private one: <see cref="WireGuardDevice.PublicKey"/>.</summary>
    public static WireGuardSecret Generate()
    {
        Span<byte> bytes = stackalloc byte[WireGuardKey.Length];
        RandomNumberGenerator.Fill(bytes);

        // RFC 7748 §5; the kernel does it to every private key, and would list another.
        bytes[0] &= 248;
        bytes[^1] = (byte)((bytes[^1] & 127) | 64);
        return new WireGuardSecret(bytes);
    }

    /// <inheritdoc cref="WireGuardKey.Parse"/>
    public static WireGuardSecret Parse(string base64) => new() { Bytes = WireGuardKey.Parse(base64) };

    /// <summary>As wg(8) prints it: to be stored.</summary>
    public string ToBase64() => Bytes.ToString();

    /// <summary>Not the key.</summary>
    public override string ToString() => "(hidden)";
}
