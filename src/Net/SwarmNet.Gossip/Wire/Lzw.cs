using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace SwarmNet.Gossip.Wire;

/// <summary>
/// LZW as Go's compress/lzw writes it: least significant bits first, 8-bit literals, codes of 9 to 12 bits, clear 256, end 257. Its tables are on the stack.
/// </summary>
internal static class Lzw
{
    private const int Clear = 256;
    private const int End = 257;
    private const int MaxWidth = 12;
    private const int MaxCode = (1 << MaxWidth) - 1;

    [SkipLocalsInit]
    public static OperationStatus Decode(ReadOnlySpan<byte> source, Span<byte> destination, out int length)
    {
        // A code stands for an earlier expansion and the first byte of the next one, which are in the output already.
        Span<int> starts = stackalloc int[MaxCode + 2];
        var (bits, count, read, written, highest) = (0, 0, 0, 0, End);
        length = 0;
        while (true)
        {
            var width = Width(highest);
            for (; count < width && read < source.Length; count += 8)
            {
                bits |= source[read++] << count;
            }

            var code = bits & ((1 << width) - 1);
            (bits, count) = (bits >> width, count - width);
            if (count < 0 || code > highest)
            {
                return OperationStatus.InvalidData;
            }

            if (code == End)
            {
                length = written;
                return OperationStatus.Done;
            }

            if (code == Clear)
            {
                highest = End;
                continue;
            }

            if (highest <= MaxCode)
            {
                starts[++highest] = written;
            }

            var (first, last) = code < Clear ? (0, 0) : (starts[code], starts[code + 1]);
            if (last - first >= destination.Length - written)
            {
                return OperationStatus.DestinationTooSmall;
            }

            // Byte by byte: the newest code ends with its own first byte.
            for (var i = first; i <= last; i++)
            {
                destination[written++] = code < Clear ? (byte)code : destination[i];
            }
        }
    }

    /// <summary>False when the destination is too short.</summary>
    public static bool TryEncode(ReadOnlySpan<byte> source, Span<byte> destination, out int length)
    {
        // Open addressing, at most half full. A slot has the prefix's code, the literal, and the code of both.
        var order = Math.Min(MaxWidth + 1, BitOperations.Log2((uint)source.Length) + 2);
        Span<uint> table = stackalloc uint[1 << order];
        BitWriter writer = new(destination);
        var highest = End;
        writer.Write(Clear, Width(highest));
        for (var read = 0; read < source.Length;)
        {
            uint code = source[read++];
            for (; read < source.Length; read++)
            {
                var key = (code << 8) | source[read];
                var slot = (int)((key * 0x9E3779B1) >> (32 - order));
                while (table[slot] != 0 && table[slot] >> MaxWidth != key)
                {
                    slot = (slot + 1) & (table.Length - 1);
                }

                if (table[slot] == 0)
                {
                    table[slot] = (key << MaxWidth) | (uint)(highest + 1);
                    break;
                }

                code = table[slot] & MaxCode;
            }

            writer.Write(code, Width(highest));
            if (++highest == MaxCode)
            {
                writer.Write(Clear, MaxWidth);
                table.Clear();
                highest = End;
            }
        }

        // Seven bits more fill the last byte.
        writer.Write(End, Width(highest) + 7);
        length = writer.Length;
        return length <= destination.Length;
    }

    private static int Width(int highest) => Math.Min(MaxWidth, BitOperations.Log2((uint)highest) + 1);

    private ref struct BitWriter(Span<byte> destination)
    {
        private readonly Span<byte> _destination = destination;
        private uint _bits;
        private int _count;

        public int Length { get; private set; }

        public void Write(uint code, int width)
        {
            _bits |= code << _count;
            for (_count += width; _count >= 8; _count -= 8, _bits >>= 8, Length++)
            {
                if (Length < _destination.Length)
                {
                    _destination[Length] = (byte)_bits;
                }
            }
        }
    }
}
