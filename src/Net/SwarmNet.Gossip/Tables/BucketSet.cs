namespace SwarmNet.Gossip.Tables;

/// <summary>A part of a network's tables: one bit for each bucket of <see cref="TableDigests"/>. No bits at all means everything.</summary>
internal readonly struct BucketSet(byte[] bits)
{
    public static BucketSet All => new([]);

    public ReadOnlySpan<byte> Bits => bits;

    public static BucketSet Read(ReadOnlySpan<byte> bits) => bits.Length <= TableDigests.MaxBuckets / 8 ? new(bits.ToArray()) : All;

    /// <param name="place">A row's <see cref="Row.Place"/>, or a member's key.</param>
    public bool Contains(ulong place) =>
        bits.Length == 0 || ((uint)place % (8 * bits.Length) is var bucket && (bits[bucket / 8] & (1 << (int)(bucket % 8))) != 0);
}
