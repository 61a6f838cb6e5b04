using System.Numerics;

namespace SwarmNet.Features.Bench.Load;

/// <summary>Counts durations in buckets that are less than 1 % wide, without allocating.</summary>
internal sealed class LatencyHistogram
{
    private const int Bits = 7;

    private readonly long[] _counts = new long[(64 - Bits) << Bits];
    private long _total;

    public void Add(long nanoseconds)
    {
        var shift = Math.Max(0, BitOperations.Log2((ulong)nanoseconds) - Bits);
        _counts[(shift << Bits) + (nanoseconds >> shift)]++;
        _total++;
    }

    /// <summary>The duration, in nanoseconds, that this fraction of all durations does not exceed; 0 when there are none.</summary>
    public double Percentile(double fraction)
    {
        var rank = (long)Math.Ceiling((decimal)fraction * _total);
        var index = 0;
        while ((rank -= _counts[index]) > 0)
        {
            index++;
        }

        var shift = Math.Max(0, (index >> Bits) - 1);
        return ((long)(index - (shift << Bits)) << shift) + (((1L << shift) - 1) / 2.0);
    }
}
