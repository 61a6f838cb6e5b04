using System.Buffers.Binary;
using System.ComponentModel;
using System.Numerics;

namespace SwarmNet.Linux;

/// <summary>
/// CRC-32C (Castagnoli, RFC 3720 §12.1), by the processor's instruction where it has one: the check of records on disk. System.IO.Hashing has CRC-32 of
/// IEEE 802.3 only.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Crc32C
{
    /// <summary>Continues <paramref name="crc"/> (0 at the start) over <paramref name="data"/>.</summary>
    public static uint Append(uint crc, ReadOnlySpan<byte> data)
    {
        crc = ~crc;
        while (data.Length >= sizeof(ulong))
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(data));
            data = data[sizeof(ulong)..];
        }

        foreach (byte b in data)
        {
            crc = BitOperations.Crc32C(crc, b);
        }

        return ~crc;
    }
}
