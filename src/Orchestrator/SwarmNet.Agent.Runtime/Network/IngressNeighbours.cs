using System.Buffers.Binary;
using System.Net;
using System.Numerics;

namespace SwarmNet.Agent.Network;

/// <summary>
/// The routes that a task has on the ingress network: to the addresses that tasks and services use there. The rest of its subnets is left
/// to real hosts, such as a cloud's resolver at 10.0.0.2. Pure.
/// </summary>
internal static class IngressNeighbours
{
    private const int BlockLength = 24;

    /// <summary>
    /// Prefixes that cover the addresses, in order. They are exact within the first 256 addresses of the first subnet. Elsewhere one
    /// address stands for its whole /24, so that thousands of tasks need few routes, which seldom change.
    /// </summary>
    public static List<IPNetwork> Cover(IEnumerable<IPAddress> addresses, OverlayParameters ingress)
    {
        var starts = new SortedDictionary<ulong, ulong>();
        foreach (var address in addresses)
        {
            if (BlockOf(address, ingress) is var (start, size))
            {
                starts[start] = size;
            }
        }

        var prefixes = new List<IPNetwork>();
        var (from, to) = (0ul, 0ul);
        foreach (var (start, size) in starts)
        {
            if (start != to)
            {
                Split(from, to, prefixes);
                from = start;
            }

            to = start + size;
        }

        Split(from, to, prefixes);
        return prefixes;
    }

    /// <summary>The first address of the block that <see cref="Cover"/> routes for an address; null outside the network.</summary>
    public static IPAddress? StartOfBlock(IPAddress address, OverlayParameters ingress) =>
        BlockOf(address, ingress) is var (start, _) ? AddressOf(start) : null;

    private static (ulong Start, ulong Size)? BlockOf(IPAddress address, OverlayParameters ingress)
    {
        if (ingress.AddressRanges.Where(range => range.Subnet.Contains(address)).MinBy(range => range.Subnet.Length) is not { } range)
        {
            return null;
        }

        var number = Number(address);
        var isInFirst = number >> (32 - BlockLength) == Number(ingress.Subnets[0].Subnet.Network) >> (32 - BlockLength);
        var size = isInFirst ? 1 : 1ul << (32 - Math.Max(BlockLength, range.Subnet.Length));
        return (number & ~(size - 1), size);
    }

    private static IPAddress AddressOf(ulong number)
    {
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, (uint)number);
        return new IPAddress(bytes);
    }

    private static ulong Number(IPAddress address)
    {
        Span<byte> bytes = stackalloc byte[4];
        address.TryWriteBytes(bytes, out _);
        return BinaryPrimitives.ReadUInt32BigEndian(bytes);
    }

    /// <summary>
    /// Adds the fewest prefixes that cover the addresses from <paramref name="from"/> up to, and without, <paramref name="to"/>.
    /// </summary>
    private static void Split(ulong from, ulong to, List<IPNetwork> prefixes)
    {
        while (from < to)
        {
            var bits = Math.Min(BitOperations.TrailingZeroCount(from), BitOperations.Log2(to - from));
            prefixes.Add(new IPNetwork(AddressOf(from), 32 - bits));
            from += 1ul << bits;
        }
    }
}
