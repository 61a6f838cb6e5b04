using System.Runtime.InteropServices;
using static SwarmNet.Netlink.WireGuard.WireGuardConstants;

namespace SwarmNet.Netlink.WireGuard;

/// <summary>The public key of a device or a peer: 32 bytes of Curve25519, written in Base64.</summary>
public readonly record struct WireGuardKey
{
    /// <summary>Bytes of every key.</summary>
    public const int Length = WG_KEY_LEN;

    private readonly UInt128 _first;
    private readonly UInt128 _second;

    /// <summary>From its 32 bytes.</summary>
    public WireGuardKey(ReadOnlySpan<byte> bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(bytes.Length, Length);
        _first = MemoryMarshal.Read<UInt128>(bytes);
        _second = MemoryMarshal.Read<UInt128>(bytes[(Length / 2)..]);
    }

    /// <summary>From the 44 characters that wg(8) prints.</summary>
    /// <exception cref="FormatException">They are something else; the message does not repeat them.</exception>
    public static WireGuardKey Parse(string base64)
    {
        Span<byte> bytes = stackalloc byte[Length];
        return Convert.TryFromBase64String(base64, bytes, out int length) && length == Length
            ? new WireGuardKey(bytes)
            : throw new FormatException("A WireGuard key is 32 bytes in Base64: 44 characters, the last of them '='.");
    }

    /// <summary>Writes its 32 bytes.</summary>
    public void WriteTo(Span<byte> destination)
    {
        MemoryMarshal.Write(destination, _first);
        MemoryMarshal.Write(destination[(Length / 2)..], _second);
    }

    /// <summary>As wg(8) prints it.</summary>
    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[Length];
        WriteTo(bytes);
        return Convert.ToBase64String(bytes);
    }
}
