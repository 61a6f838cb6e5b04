using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;

namespace SwarmNet.Floating.Core;

/// <summary>What one host says about one address.</summary>
/// <param name="Host">A digest of its name and the address, which also ranks hosts that are otherwise equal.</param>
/// <param name="Run">Random for each run of its program.</param>
/// <param name="Sequence">Grows with each heartbeat of that run.</param>
/// <param name="Fitness">How well it could serve.</param>
internal readonly record struct Heartbeat(ulong Host, uint Run, uint Sequence, Fitness Fitness)
{
    public const int Length = Signed + 16;

    private const int Signed = 53;
    private const byte Version = 1;

    public bool Holds { get; init; }

    /// <summary>It holds the address, and the network has been told.</summary>
    public bool IsReady { get; init; }

    /// <summary>It hears another host that holds the address.</summary>
    public bool HearsHolder { get; init; }

    /// <summary>How many hosts it has been hearing for a while.</summary>
    public byte Support { get; init; }

    /// <summary>For how long its kernel may keep the address without another heartbeat.</summary>
    public byte LeaseSeconds { get; init; }

    /// <summary>Its own address on the floating one's link, if it holds that.</summary>
    public IPAddress? Neighbour { get; init; }

    /// <summary>False for anything but a heartbeat of this version that was signed with the key.</summary>
    public static bool TryRead(ReadOnlySpan<byte> packet, ReadOnlySpan<byte> key, out IPAddress address, out Heartbeat heartbeat)
    {
        (address, heartbeat) = (IPAddress.None, default);
        Span<byte> signature = stackalloc byte[HMACSHA256.HashSizeInBytes];
        if (packet is not { Length: Length } || packet[0] != Version || packet[1] > (byte)Fitness.Willing
            || !HMACSHA256.TryHashData(key, packet[..Signed], signature, out _)
            || !CryptographicOperations.FixedTimeEquals(signature[..16], packet[Signed..]))
        {
            return false;
        }

        address = ReadAddress(packet[21..]) ?? IPAddress.None;
        heartbeat = new(
            BinaryPrimitives.ReadUInt64BigEndian(packet[5..]), BinaryPrimitives.ReadUInt32BigEndian(packet[13..]),
            BinaryPrimitives.ReadUInt32BigEndian(packet[17..]), (Fitness)packet[1])
        {
            Holds = (packet[2] & 1) != 0,
            IsReady = (packet[2] & 2) != 0,
            HearsHolder = (packet[2] & 4) != 0,
            Support = packet[3],
            LeaseSeconds = packet[4],
            Neighbour = ReadAddress(packet[37..]),
        };
        return true;
    }

    /// <summary>The address that a packet is about, without a check of its signature; null if it is no heartbeat.</summary>
    public static IPAddress? UnverifiedAddress(ReadOnlySpan<byte> packet) =>
        packet.Length == Length && packet[0] == Version ? ReadAddress(packet[21..]) : null;

    public byte[] Write(IPAddress address, ReadOnlySpan<byte> key)
    {
        var packet = new byte[Length];
        (packet[0], packet[1], packet[3], packet[4]) = (Version, (byte)Fitness, Support, LeaseSeconds);
        packet[2] = (byte)((Holds ? 1 : 0) | (IsReady ? 2 : 0) | (HearsHolder ? 4 : 0));
        BinaryPrimitives.WriteUInt64BigEndian(packet.AsSpan(5), Host);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(13), Run);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(17), Sequence);
        address.MapToIPv6().TryWriteBytes(packet.AsSpan(21), out _);
        Neighbour?.MapToIPv6().TryWriteBytes(packet.AsSpan(37), out _);
        HMACSHA256.HashData(key, packet.AsSpan(0, Signed)).AsSpan(0, 16).CopyTo(packet.AsSpan(Signed));
        return packet;
    }

    private static IPAddress? ReadAddress(ReadOnlySpan<byte> bytes) => !bytes[..16].ContainsAnyExcept((byte)0) ? null
        : new IPAddress(bytes[..16]) is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : new IPAddress(bytes[..16]);
}
